// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package monitorapi_test

import (
	"fmt"
	"log"
	"net/http"
	"net/http/httptest"

	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/httpapi"
	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/monitor"
	"github.com/gausskit/gausskit/ha/topology/monitorapi"
	"github.com/gausskit/gausskit/ha/topology/postgres"
)

// This example serves a monitor, and requests its status without and with a token.
func Example() {
	driver := postgres.New(postgres.Config{})
	defer driver.Close()
	m, err := monitor.New(monitor.Config{Store: memory.New(), Drivers: []topology.Driver{driver}})
	if err != nil {
		log.Fatal(err)
	}
	const token = "read-this-token-from-a-protected-file"
	api, err := monitorapi.New(monitorapi.Config{Monitor: m, Clients: []httpapi.Client{{Name: "dashboard", Token: token, ReadOnly: true}}})
	if err != nil {
		log.Fatal(err)
	}

	// A real program would call m.Run and api.Serve.
	for _, authorization := range []string{"", "Bearer " + token} {
		request, response := httptest.NewRequest(http.MethodGet, "http://localhost/api/v1/monitor", nil), httptest.NewRecorder()
		request.Header.Set("Authorization", authorization)
		api.ServeHTTP(response, request)
		fmt.Println(response.Code)
	}
	// Output:
	// 401
	// 200
}
