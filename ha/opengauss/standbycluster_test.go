// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
)

// TestNameForAnotherCluster verifies that the name used with another cluster is a valid slot name
// and cannot collide with a member name.
func TestNameForAnotherCluster(t *testing.T) {
	slot := regexp.MustCompile(`^[a-z0-9_?.-]{1,61}$`) // slot.cpp: ReplicationSlotValidateName
	seen := map[string]bool{}
	for _, as := range []string{"south/m-1", "south/m-2", strings.Repeat("s", 63) + "/m-1", strings.Repeat("s", 63) + "/m-2"} {
		name := opengauss.KnownAs("m-1", ha.Upstream{Address: "10.0.0.9:5432", As: as})
		if !slot.MatchString(name) || name == opengauss.KnownAs(ha.MemberID(name), ha.Upstream{}) || seen[name] {
			t.Errorf("KnownAs for %s = %q, want a valid slot name that differs from all others, including local ones", as, name)
		}
		seen[name] = true
	}
	if name := opengauss.KnownAs("m-1", ha.Upstream{Member: "m-2", Address: "10.0.0.2:5432"}); name != "m-1" {
		t.Errorf("among members: %q; want \"m-1\"", name)
	}
}
