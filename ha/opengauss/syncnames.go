// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
)

const (
	guardName  = engine.GuardName
	guardNames = engine.GuardNames
)

// formatSync formats a synchronous set for synchronous_standby_names, such as ANY 1 ("m2","m3"), or
// "" if K is zero. If K exceeds the number of members, the list is padded with the guard name,
// which no standby uses. Commits then block.
func formatSync(s ha.SyncSet) (string, error) {
	if s.K == 0 {
		return "", nil
	}
	const most = 256 // a larger K is a mistake, and would make the list too long for the server
	if s.K < 0 || s.K > most {
		return "", fmt.Errorf("synchronous set: k is %d, want 0 to %d", s.K, most)
	}
	for _, m := range s.Members {
		if err := m.Validate(); err != nil {
			return "", fmt.Errorf("synchronous set: member %w", err)
		}
	}
	names := listedNames(s.Members)
	for i := len(names); i < s.K; i++ { // the server rejects a k above the number of names
		names = append(names, fmt.Sprintf(`"%s%d"`, guardName, i))
	}
	return fmt.Sprintf("ANY %d (%s)", s.K, strings.Join(names, ",")), nil
}

// ParseSyncNames parses a value of synchronous_standby_names as a synchronous set. It accepts a
// plain list (meaning FIRST 1), k (list), FIRST k (list) and ANY k (list). FIRST guarantees at
// least what ANY does, so both yield the same set. A synchronous set cannot represent "*", multiple
// groups or invalid member names, so for these the function returns an error that wraps
// [ErrFormat]. Source: syncrep_gram.y, syncrep_scanner.l.
func ParseSyncNames(value string) (ha.SyncSet, error) {
	var members []ha.MemberID
	guards := 0
	k, err := engine.SyncGrammar{}.Parse(value, func(name string) error {
		if strings.HasPrefix(name, guardName) {
			guards++
			return nil
		}
		m := memberNamed(name)
		if m == "" {
			return fmt.Errorf("%q is not the application_name of a member", name)
		}
		members = append(members, m)
		return m.Validate()
	})
	slices.Sort(members)
	if n := len(members); err == nil && len(slices.Compact(members)) != n {
		err = errors.New("a name appears twice")
	}
	if n := len(members) + guards; err == nil && k > n {
		err = fmt.Errorf("cannot require %d synchronous standbys from a list of %d", k, n)
	}
	if err != nil {
		return ha.SyncSet{}, fmt.Errorf("%w: synchronous_standby_names %q: %w", ErrFormat, value, err)
	}
	return ha.SyncSet{K: k, Members: members}, nil
}
