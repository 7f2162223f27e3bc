// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package sql

import (
	"fmt"
)

// Run runs a query or a statement that modifies rows. The types argument holds the parameter types.
func Run(env Env, s Stmt, params []any, types []uint32) (Result, error) {
	r := &run{env: env, params: params, types: types}
	switch s := s.(type) {
	case *Select:
		rel, err := r.selectRows(s)
		return Result{rel, fmt.Sprintf("SELECT %d", len(rel.Rows))}, err
	case *Insert:
		return r.insert(s)
	case *Update:
		return r.update(s)
	case *Delete:
		return r.delete(s)
	}
	return Result{}, Errorf(CodeUnsupported, "this statement is not supported by the simulated server")
}
