// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"cmp"
	"hash/crc32"
	"maps"
	"slices"

	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/sql"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/table"
)

// oidOf returns the OID of a role or a database.
func oidOf(name string) int64 { return int64(crc32.ChecksumIEEE([]byte(name))) }

// databaseCatalog is pg_database.
func databaseCatalog() view {
	return view{fieldsOf("oid:oid datname datallowconn:bool datconnlimit:int4 datdba:oid"), 0, func(e *env, _ []any) ([][]any, error) {
		out, all := [][]any{{int64(15000), "postgres", true, int64(-1), int64(10)}}, e.c.s.db.Databases()
		for _, name := range slices.Sorted(maps.Keys(all)) {
			out = append(out, []any{oidOf(name), name, true, int64(-1), oidOf(all[name].Owner)})
		}
		return out, nil
	}}
}

// memberships is pg_auth_members.
func memberships(e *env, _ []any) (out [][]any, _ error) {
	for _, r := range e.c.s.db.Roles() {
		for _, group := range r.MemberOf {
			out = append(out, []any{oidOf(group), oidOf(r.Name)})
		}
	}
	return out, nil
}

// extensions is pg_extension. Extensions have no effect, and those of database postgres are not recorded.
func extensions(e *env, _ []any) (out [][]any, _ error) {
	for _, name := range e.c.s.db.Databases()[e.c.database].Extensions {
		out = append(out, []any{name})
	}
	return out, nil
}

func (c *session) alterDatabase(st sql.AlterDatabase) (string, []table.Op, error) {
	name := cmp.Or(st.Name, c.database)
	d, exists := c.s.db.Databases()[name]
	tag := "ALTER DATABASE"
	switch _, ownerExists := c.s.db.Role(st.Owner); {
	case st.Extension != "" && (!exists || slices.Contains(d.Extensions, st.Extension)):
		return "CREATE EXTENSION", nil, nil
	case st.Extension != "":
		tag, d.Extensions = "CREATE EXTENSION", append(slices.Clone(d.Extensions), st.Extension)
	case !exists:
		return "", nil, sql.Errorf("3D000", "database %q does not exist", name)
	case !ownerExists:
		return "", nil, sql.Errorf(sql.CodeNoObject, "role %q does not exist", st.Owner)
	default:
		d.Owner = st.Owner
	}
	return tag, []table.Op{{Kind: "alterdatabase", Name: name, Database: d}}, nil
}

// classCatalog is pg_class. It is empty, because the simulator's tables have no pages to check.
func classCatalog() view {
	return view{fieldsOf("oid:oid relname relkind relpersistence relisshared:bool relpages:int4"), 0, func(*env, []any) ([][]any, error) { return nil, nil }}
}
