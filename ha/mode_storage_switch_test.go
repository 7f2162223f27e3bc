// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/hatest"
)

// TestSharedStorageFollowsForNewManagersOnly covers managers of the first release. Such a manager
// cannot tell that its cluster follows another, and would start its server as part of a primary
// cluster.
func TestSharedStorageFollowsForNewManagersOnly(t *testing.T) {
	c := hatest.NewCluster(hatest.Options{Seed: 3, Members: 2, Storage: true, Source: true, Settings: ha.Settings{Arbitration: ha.ArbitrationStorage}})
	c.Settle(5 * 60e9)
	if why := c.Order(ha.Order{Kind: ha.OrderFollowCluster, Source: &ha.Source{Cluster: "far", Addresses: []string{"s1:5432"}}}); why != "" {
		t.Fatalf("the request to follow was refused: %s", why)
	}
	c.Run(30e9)
	f := c.Records().Following
	if c.Records().FollowingRev == 0 || f.Barrier == "" || f.Wall == 0 || f.End == 0 {
		t.Fatalf("following record = %+v, want a barrier, a time and an end position", f)
	}
	text, err := json.Marshal(f)
	if err != nil {
		t.Fatal(err)
	}
	var released struct { // the format that the first release uses
		ha.Source
		End  ha.LSN `json:"end,omitempty"`
		Wall int64  `json:"wall,omitempty"`
	}
	if err := json.Unmarshal(text, &released); err == nil {
		t.Errorf("the first release reads %s", text)
	}
	if s := ha.StatusOf("", c.Records()).Source; s == nil || s.Barrier != "" {
		t.Errorf("source status = %+v, want one without the barrier", s)
	}
}

// TestSharedStorageFollowsWithAllMembers checks that a cluster cannot follow another cluster if any
// member's manager is either stopped or unable to run a standby cluster's server.
func TestSharedStorageFollowsWithAllMembers(t *testing.T) {
	order := ha.Order{Kind: ha.OrderFollowCluster, Source: &ha.Source{Cluster: "far", Addresses: []string{"far:1"}}}
	member := func(name ha.MemberID, session, follows bool) ha.Member {
		m := ha.Member{Name: name, Known: true, Status: ha.MemberStatus{CanFollow: follows}}
		if session {
			m.SessionRev = 7
		}
		return m
	}
	for _, test := range []struct {
		name         string
		lives, can   bool
		want, wanted string
	}{
		{"all can", true, true, "", ""},
		{"one is of an older release", true, false, "the manager of m2", "older release"},
		{"one is lost", false, true, "the manager of m2", "is not running"},
	} {
		c := &ha.Cluster{Settings: ha.Settings{Arbitration: ha.ArbitrationStorage}, SettingsRev: 1, GrantRev: 2, Grant: ha.Grant{Holder: "m1"}}
		c.Members = []ha.Member{member("m1", true, true), member("m2", test.lives, test.can)}
		p := ha.MakePlan("c", c, order, nil)
		if (p.Refused == "") != (test.want == "") || !strings.Contains(p.Refused, test.want) || !strings.Contains(p.Refused, test.wanted) {
			t.Errorf("%s: refusal = %q, want %q and %q in it", test.name, p.Refused, test.want, test.wanted)
		}
	}
}
