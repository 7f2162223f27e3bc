// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"testing"

	"github.com/gausskit/gausskit/ha"
)

func TestNameClash(t *testing.T) {
	sender := func(name, host string) Downstream {
		return Downstream{Name: name, Sender: Sender{State: SenderStreaming, SyncPriority: 1, Channel: Channel{Remote: Endpoint{Host: host}}}}
	}
	set := ha.SyncSet{K: 1, Members: []ha.MemberID{"m2", "m3"}}
	for name, x := range map[string]struct {
		other Downstream
		clash bool
	}{
		"another host":           {sender("M2", "10.0.0.9"), true},
		"a reconnect":            {sender("m2", "10.0.0.2"), false},
		"another member":         {sender("m3", "10.0.0.3"), false},
		"a name outside the set": {sender("m4", "10.0.0.9"), false},
	} {
		if got := nameClash([]Downstream{sender("m2", "10.0.0.2"), x.other}, set); (got != "") != x.clash {
			t.Errorf("%s: nameClash = %q, want a clash: %v", name, got, x.clash)
		}
	}
}
