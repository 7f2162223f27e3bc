// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgconf

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
)

// These constants are documented in package engine. The guard value makes commits wait on a
// promoted server even before the server has loaded the real synchronous set.
const (
	GuardName  = engine.GuardName
	GuardNames = engine.GuardNames
)

// PostgreSQL counts every replication connection whose application_name is in
// synchronous_standby_names, in any letter case. Another standby, pg_receivewal or a
// subscription may well be called m2, so members call themselves m2@gausskit.
//
// A copy of a member's data directory would inherit that name from primary_conninfo. So the engine
// passes the name as cluster_name on the server's command line, which the WAL receiver uses when
// primary_conninfo has no application_name. The name is written to the file only for a server that
// was started without that argument, or whose cluster_name the user has set.

// Qualifier is appended to a member's name to distinguish it from other replication clients.
const Qualifier = "@gausskit"

// QualifiedName returns the member's name. If qualified is true, it appends Qualifier.
func QualifiedName(m ha.MemberID, qualified bool) string {
	if qualified {
		return string(m) + Qualifier
	}
	return string(m)
}

// SplitName is the inverse of QualifiedName. Like the server, it ignores letter case.
func SplitName(name string) (m ha.MemberID, qualified bool) {
	name, qualified = strings.CutSuffix(strings.ToLower(name), Qualifier)
	return ha.MemberID(name), qualified
}

// ListedNames returns the members of a set as synchronous_standby_names lists them.
func ListedNames(set ha.SyncSet) []string {
	names := make([]string, len(set.Members))
	for i, m := range set.Members {
		names[i] = `"` + QualifiedName(m, slices.Contains(set.Qualified, m)) + `"`
	}
	return names
}

// IndexIn returns the index of the member that matches a connection's application name, or -1 if no
// member matches.
func IndexIn(set ha.SyncSet, name string) int {
	m, qualified := SplitName(name)
	if set.K == 0 || qualified != slices.Contains(set.Qualified, m) {
		return -1
	}
	return slices.Index(set.Members, m)
}

// FormatSync formats a synchronous set for synchronous_standby_names, for example ANY 1
// ("m2","m3"), or as "" if K is zero. If K exceeds the number of members, writes must block, and
// the placeholder GuardName is added to the list.
func FormatSync(s ha.SyncSet) (string, error) {
	if s.K == 0 {
		return "", nil
	}
	if s.K < 0 {
		return "", fmt.Errorf("synchronous set %v: k is negative", s)
	}
	for _, m := range s.Members {
		if err := m.Validate(); err != nil {
			return "", fmt.Errorf("synchronous set: member %w", err)
		}
	}
	names := ListedNames(s)
	if s.K > len(names) {
		names = append(names, `"`+GuardName+`"`) // an empty list would disable waiting
	}
	return fmt.Sprintf("ANY %d (%s)", s.K, strings.Join(names, ",")), nil
}

// ParseSync parses every form of synchronous_standby_names in the server's grammar
// (src/backend/replication/syncrep_gram.y). FIRST guarantees at least as much as ANY, so both yield
// the same set. "*" cannot be represented and is an error, as is an invalid member name.
func ParseSync(value string) (ha.SyncSet, error) {
	var members, qualified []ha.MemberID
	k, err := engine.SyncGrammar{Doubled: true}.Parse(value, func(name string) error {
		m, isQualified := SplitName(name)
		if isQualified {
			qualified = append(qualified, m)
		}
		if err := m.Validate(); err != nil && name != GuardName {
			return err
		}
		members = append(members, m)
		return nil
	})
	if err != nil {
		return ha.SyncSet{}, fmt.Errorf("synchronous_standby_names %q: %w", value, err)
	}
	slices.Sort(members)
	members = slices.Compact(members)
	if rest := slices.DeleteFunc(slices.Clone(members), func(m ha.MemberID) bool { return m == GuardName }); k > len(rest) {
		members = rest // k exceeds the member count, so the guard adds no information
	}
	slices.Sort(qualified)
	return ha.SyncSet{K: k, Members: members, Qualified: slices.Compact(qualified)}, nil
}
