// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mysql

import (
	"context"
	"slices"
	"strings"
)

// readPrivileges reads the global privileges of the account and its active roles.
func (f *slowFacts) readPrivileges(ctx context.Context, s *session) error {
	grants, err := s.query(ctx, "SHOW GRANTS")
	if s.broken {
		return err
	}
	f.privileges = nil
	for _, grant := range grants {
		for _, text := range grant { // the only column is named after the account
			f.privileges = append(f.privileges, globalPrivileges(text)...)
		}
	}
	return nil
}

// globalPrivileges returns the privileges that a GRANT statement gives on *.*.
func globalPrivileges(statement string) []string {
	names, _, global := strings.Cut(statement, " ON *.* TO ")
	names, grants := strings.CutPrefix(names, "GRANT ")
	if !global || !grants {
		return nil
	}
	return strings.Split(strings.ReplaceAll(names, ", ", ","), ",")
}

// holds reports whether the account has any of the given privileges.
func (f *slowFacts) holds(names ...string) bool {
	return slices.ContainsFunc(f.privileges, func(held string) bool { return held == "ALL PRIVILEGES" || slices.Contains(names, held) })
}

// missingForRecovery returns the privileges without which a failover fails.
func (r *reading) missingForRecovery() []string {
	needed := []string{"SUPER"}
	switch {
	case r.facts.privileges == nil:
		return nil
	case r.facts.holds("SUPER"): // it includes the finer privileges of later releases
		needed = nil
	case r.mariaDB:
		needed = []string{"REPLICATION SLAVE ADMIN", "CONNECTION ADMIN", "READ_ONLY ADMIN"}
	case r.mysqlSince(80000):
		needed = []string{"REPLICATION_SLAVE_ADMIN", "SYSTEM_VARIABLES_ADMIN", "CONNECTION_ADMIN"}
	}
	return slices.DeleteFunc(append(needed, "RELOAD"), func(name string) bool { return r.facts.holds(name) })
}
