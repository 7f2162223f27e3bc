// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package metrics_test

import (
	"context"
	"fmt"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/ha/metrics"
)

// This example scrapes the metrics of a primary.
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

	response := httptest.NewRecorder() // a real program would pass the handler to http.Handle
	metrics.Handler(node).ServeHTTP(response, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	for line := range strings.Lines(response.Body.String()) {
		if strings.HasPrefix(line, "gausskit_takes_writes") {
			fmt.Print(line)
		}
	}
	// Output: gausskit_takes_writes{cluster="orders",member="m1"} 1
}
