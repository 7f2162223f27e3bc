// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package pagetest

import (
	"fmt"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// TestFailoverAndBlockedWrites verifies that the page never shows two primaries while the failed
// primary's lease is still valid, and that it turns red when the last standby also fails.
func TestFailoverAndBlockedWrites(t *testing.T) {
	c := newClusterWith(t, ha.Settings{TTL: time.Minute, Heartbeat: 2 * time.Second, StoreLimit: 3 * time.Second, SuspectAfter: 3 * time.Second})
	b := open(t, serve(t, c))
	b.shows(".now.ok", "There are no alarms")
	old := c.Status.Get().Primary
	if err := c.Member(old).Crash(); err != nil {
		t.Fatal(err)
	}
	card := fmt.Sprintf(`article[aria-label="member %s"]`, old)
	b.shows(card, "former primary")
	b.shows(card, "cannot commit, last heard")
	b.shows("h1", "accepts writes")
	if n := value[int](b, `document.querySelectorAll(".member.primary").length`); n != 1 {
		t.Errorf("%d members are shown as primary", n)
	}
	b.picture("failover")

	primary := c.Status.Get().Primary
	for _, name := range []ha.MemberID{"m1", "m2", "m3"} {
		if name != old && name != primary {
			if err := c.Member(name).Crash(); err != nil {
				t.Fatal(err)
			}
		}
	}
	b.shows(".now.bad h1", "Writes are blocked on "+string(primary))
	b.shows(".alarms li.bad:first-child", "0 of 1 required synchronous standbys are streaming")
	b.shows(".alarms", "no member could take over")
	b.picture("blocked")
}
