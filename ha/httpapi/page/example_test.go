// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package page_test

import (
	"fmt"
	"log"
	"net/http"
	"net/http/httptest"

	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/httpapi"
	"github.com/gausskit/gausskit/ha/httpapi/page"
)

// This example serves the page for all clusters in a store.
func Example() {
	api, err := httpapi.New(httpapi.Config{Store: memory.New(), Page: page.Handler(), OpenRead: true})
	if err != nil {
		log.Fatal(err)
	}
	defer api.Close()

	response := httptest.NewRecorder() // a real program would call api.Serve
	request := httptest.NewRequest(http.MethodGet, "http://localhost/", nil)
	request.Header.Set("Accept", "text/html") // as a browser does; other clients get the health check
	api.ServeHTTP(response, request)
	fmt.Println(response.Code, response.Header().Get("Content-Type"))
	// Output: 200 text/html; charset=utf-8
}
