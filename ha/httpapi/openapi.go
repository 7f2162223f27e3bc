// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi

import (
	_ "embed"
	"net/http"
)

// openAPI describes all paths. A test compares it with the handlers, and with their types.
//
//go:embed openapi.json
var openAPI string // read-only

func serveOpenAPI(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	_, _ = w.Write([]byte(openAPI)) // fails only if the client has disconnected
}
