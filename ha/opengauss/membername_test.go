// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

func TestDottedMemberNames(t *testing.T) {
	set := ha.SyncSet{K: 1, Members: []ha.MemberID{"a.b", "a_b", "southern.m1"}}
	text, _ := formatSync(set)
	if got, err := ParseSyncNames(text); err != nil || !slices.Equal(got.Members, set.Members) {
		t.Errorf("ParseSyncNames(%q) = %v, %v; want members %v", text, got, err, set.Members)
	}
	own, partners := knownAs("southern.m1", ha.Upstream{}), knownAs("m1", ha.Upstream{As: "southern/m1"})
	if slotCluster(own) == slotCluster(partners) || memberNamed(partners).Validate() == nil || memberNamed("_member_m1") == "m1" {
		t.Errorf("%s and %s are confused", own, partners)
	}
	if name := serverName("a.b"); strings.Contains(name[:7], ".") {
		t.Errorf("%s breaks the names of temporary schemas", name)
	}
}
