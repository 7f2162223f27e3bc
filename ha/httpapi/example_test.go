// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi_test

import (
	"context"
	"fmt"
	"log"
	"net/http"
	"net/http/httptest"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/ha/httpapi"
)

// A load balancer finds the primary with the health checks, which need no token.
func Example() {
	ctx := context.Background()
	server, store := hatest.NewServers().Server("m1"), memory.New() // a real program would use a database and etcd
	node, err := ha.Start(ctx, ha.Config{Cluster: "orders", Name: "m1", Address: server.Address(), Engine: server, Store: store})
	if err != nil {
		log.Fatal(err)
	}
	defer node.Close(ctx)
	if _, err := ha.NewAdmin(store, "orders", "example").AwaitPrimary(ctx); err != nil {
		log.Fatal(err)
	}

	api, err := httpapi.New(httpapi.Config{Node: node})
	if err != nil {
		log.Fatal(err)
	}
	defer api.Close()
	for _, path := range []string{"/primary", "/replica"} {
		response := httptest.NewRecorder() // a real program would call api.Serve
		api.ServeHTTP(response, httptest.NewRequest(http.MethodGet, "http://localhost"+path, nil))
		fmt.Println(path, response.Code)
	}
	// Output:
	// /primary 200
	// /replica 503
}
