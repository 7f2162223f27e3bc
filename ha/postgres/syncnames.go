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

// See package engine. The server knows at each promotion that commits wait before it
// learns for whom.
const (
	guardName  = engine.GuardName
	guardNames = engine.GuardNames
)

// formatSync writes a synchronous set as synchronous_standby_names has it:
// ANY 1 ("m2","m3"), and nothing for K of zero. A K above the number of members, for
// which writes wait, has the guard as one more.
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
		names = append(names, `"`+guardName+`"`) // an empty list would mean that nobody is waited for
	}
	return fmt.Sprintf("ANY %d (%s)", s.K, strings.Join(names, ",")), nil
}

// parseSync reads a value of synchronous_standby_names, in all forms of the
// server's grammar (src/backend/replication/syncrep_gram.y). FIRST promises at
// least what ANY promises, so both become the same set. "*" has no equal here
// and is an error, as is a name that is no member's.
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
		members = rest // more than there are: the guard says nothing more
	}
	slices.Sort(qualified)
	return ha.SyncSet{K: k, Members: members, Qualified: slices.Compact(qualified)}, nil
}
