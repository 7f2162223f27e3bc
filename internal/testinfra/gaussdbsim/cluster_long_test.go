// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package gaussdbsim_test

import "context"

// number runs a query as the initial user and returns its single numeric result.
func (n *node) number(query string) int {
	n.t.Helper()
	conn := n.admin()
	defer conn.Close(context.Background())
	var v int
	if err := conn.QueryRow(n.t.Context(), query).Scan(&v); err != nil {
		n.t.Fatalf("%s: query %q failed: %v", n.name, query, err)
	}
	return v
}
