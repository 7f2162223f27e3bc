// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

// databaseCatalog is pg_database.
func databaseCatalog() view {
	return view{fieldsOf("oid:oid datname datallowconn:bool datconnlimit:int4"), 0, one(func(*Server) []any {
		return []any{int64(15000), "postgres", true, int64(-1)}
	})}
}

// classCatalog is pg_class. It is empty, because the simulator's tables have no pages to check.
func classCatalog() view {
	return view{fieldsOf("oid:oid relname relkind relpersistence relisshared:bool relpages:int4"), 0, func(*env, []any) ([][]any, error) { return nil, nil }}
}
