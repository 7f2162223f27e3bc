// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
)

// See package engine. With the guard, a promoted server makes commits wait even before it has
// loaded the real synchronous set.
const (
	guardName  = engine.GuardName
	guardNames = engine.GuardNames
)

// formatSync formats a synchronous set for synchronous_standby_names, for example ANY 1
// ("m2","m3"), or as "" if K is zero. If K exceeds the number of members, which blocks writes, the
// guard is added to the list.
func formatSync(s ha.SyncSet) (string, error) {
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
	names := listedNames(s)
	if s.K > len(names) {
		names = append(names, `"`+guardName+`"`) // an empty list would disable waiting
	}
	return fmt.Sprintf("ANY %d (%s)", s.K, strings.Join(names, ",")), nil
}

// parseSync parses every form of synchronous_standby_names in the server's grammar
// (src/backend/replication/syncrep_gram.y). FIRST guarantees at least as much as ANY, so both yield
// the same set. "*" cannot be represented and is an error, as is an invalid member name.
func parseSync(value string) (ha.SyncSet, error) {
	var members, qualified []ha.MemberID
	k, err := engine.SyncGrammar{AnyCase: true, Doubled: true}.Parse(value, func(name string) error {
		m, isQualified := splitName(name)
		if isQualified {
			qualified = append(qualified, m)
		}
		if err := m.Validate(); err != nil && name != guardName {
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
	if rest := slices.DeleteFunc(slices.Clone(members), func(m ha.MemberID) bool { return m == guardName }); k > len(rest) {
		members = rest // k exceeds the member count, so the guard adds no information
	}
	slices.Sort(qualified)
	return ha.SyncSet{K: k, Members: members, Qualified: slices.Compact(qualified)}, nil
}
