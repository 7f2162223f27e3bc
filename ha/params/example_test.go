// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package params_test

import (
	"context"
	"fmt"

	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/params"
)

func ExampleEditor() {
	ctx, store := context.Background(), memory.New() // use the store of a running cluster instead
	defer store.Close()

	editor := params.NewEditor(store, "orders", "deploy")
	plan, err := editor.Plan(ctx, params.Request{Restart: true, Edit: func(s *params.Set) error {
		s.Parameters["shared_buffers"] = "8GB"
		return nil
	}})
	if err == nil {
		_, err = editor.Apply(ctx, plan, nil)
	}
	fmt.Println(err)
	// Output: params: the store has no cluster "orders"
}

func ExampleDiff() {
	after, err := params.Parse("server.yaml", []byte(`
parameters: {shared_preload_libraries: [pg_stat_statements, auto_explain]}
access: [host all app samenet scram-sha-256]`))
	if err != nil {
		fmt.Println(err)
	}
	for _, line := range params.Diff(params.Set{Parameters: map[string]string{"work_mem": "8MB"}}, after) {
		fmt.Println(line)
	}
	// Output:
	// shared_preload_libraries: (not set) -> pg_stat_statements,auto_explain
	// work_mem: 8MB -> (not set)
	// add rule 1: host all app samenet scram-sha-256
}
