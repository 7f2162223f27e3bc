// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// TestMainStandbyMayRestartToFollow verifies that a member keeps the main standby role while its
// server restarts slowly, but gives up the role if the server has failed.
func TestMainStandbyMayRestartToFollow(t *testing.T) {
	for name, tt := range map[string]struct {
		answered bool // whether the server has responded since the Follow call
		silent   time.Duration
		release  bool
	}{
		"slow start":         {false, 40 * time.Second, false},
		"start never ends":   {false, 2 * time.Minute, true},
		"hang after a start": {true, 40 * time.Second, true},
	} {
		t.Run(name, func(t *testing.T) {
			in := idlePrimary()
			c, o, m := in.View.Cluster, &in.View.Obs, &in.Machine
			c.FollowingRev, c.Following = 65, ha.Following{Source: ha.Source{Cluster: "far", Addresses: []string{"s1:5432"}}}
			c.Reign.Main, c.Reign.Promoted = true, false
			in.Self.CanSeek, o.Role, o.Writable = true, ha.RoleStandby, false
			m.State, m.Since = ha.StateMainStandby, in.Now
			m.Source = ha.SourceMemory{LookedAt: in.Now, Best: ha.Peer{Address: "s1:5432", SystemID: c.Identity.SystemID}}
			orders := func(after time.Duration, kind ha.ActionKind) bool {
				in.Now = in.Now.Add(after)
				m.LeaseSent, in.View.ObsBegan = in.Now, in.Now
				d := ha.Decide(in)
				m.Source, m.SilentSince = d.Machine.Source, d.Machine.SilentSince
				return slices.ContainsFunc(d.Actions, func(a ha.Action) bool { return a.Kind == kind })
			}
			if !orders(0, ha.ActFollow) {
				t.Fatal("the decision has no ActFollow")
			}
			o.Address, o.Upstream = "s1:5432", ""
			for _, o.Answers = range []bool{tt.answered, false} {
				orders(time.Second, ha.ActRelease)
			}
			if got := orders(tt.silent, ha.ActRelease); got != tt.release {
				t.Errorf("releases the role: %t, want %t", got, tt.release)
			}
		})
	}
}
