// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

func TestBeginRecovery(t *testing.T) {
	k := KeysOf("/prefix/orders")
	// begin returns the records after the changes, which all get the given revision.
	begin := func(s dcs.Snapshot, revision dcs.Revision) (dcs.Snapshot, *Cluster) {
		t.Helper()
		ops, err := k.BeginRecovery(s, "m2", time.Unix(7, 0))
		if err != nil {
			t.Fatal(err)
		}
		after := dcs.Snapshot{Revision: revision}
		for _, op := range ops {
			if op.Key == "/prefix/other/state/grant" {
				t.Errorf("BeginRecovery changes %s, which belongs to another cluster", op.Key)
			}
			if !op.Delete {
				after.Entries = append(after.Entries, dcs.Entry{Key: op.Key, Value: op.Value, Modified: revision})
			}
		}
		c, err := k.Decode(after)
		if err != nil {
			t.Fatal(err)
		}
		return after, c
	}
	marked, c := begin(dcs.Snapshot{Revision: 20, Entries: []dcs.Entry{
		{Key: k.identity(), Value: encode(Identity{SystemID: "7"}), Modified: 2},
		{Key: k.reign(), Value: encode(Reign{Term: 3, Holder: "m1", Promoted: true, Timeline: 4}), Modified: 3},
		{Key: k.grant(), Value: []byte("{}"), Modified: 3},
		{Key: k.pause(), Value: []byte("{}"), Modified: 4},
		{Key: k.request(), Value: []byte("{}"), Modified: 5},
		{Key: k.member("m1"), Value: encode(MemberStatus{Timeline: 4, LSN: 900}), Modified: 6},
		{Key: k.session("m1"), Value: []byte("{}"), Modified: 7, Lease: 1},
		{Key: k.order("m1"), Value: []byte("{}"), Modified: 8},
		{Key: "/prefix/other/state/grant", Value: []byte("{}"), Modified: 9},
	}}, 1000)
	if !c.unproven() || c.Recovery.Revision != 20 || c.Reign.Last != 900 {
		t.Errorf("recovery = %+v, reign = %+v; want a recovery from revision 20 that waits for m1 at position 900", c.Recovery, c.Reign)
	}
	if m := c.Member("m1"); c.GrantRev+c.RequestRev+m.SessionRev+m.OrderRev != 0 {
		t.Errorf("records = %+v, want no grant, request or session", c)
	}
	if c.PauseRev != c.RecoveryRev {
		t.Errorf("the pause has revision %d, want that of the recovery, %d", c.PauseRev, c.RecoveryRev)
	}
	if _, again := begin(marked, 2000); again.Recovery != c.Recovery {
		t.Errorf("a second recovery changed the record to %+v, want %+v", again.Recovery, c.Recovery)
	}
	if ops, err := k.BeginRecovery(dcs.Snapshot{Revision: 1}, "m2", time.Time{}); len(ops) != 0 || err != nil {
		t.Errorf("BeginRecovery(no records) = %v, %v; want no change", ops, err)
	}
}
