// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// TestPrimaryInCrashRecovery covers a primary that does not accept connections yet. As with a
// stopped primary, it is replaced only if another member can take over. Otherwise, stopping it
// would just make its recovery start over. An unresponsive primary is always replaced.
func TestPrimaryInCrashRecovery(t *testing.T) {
	for _, x := range []struct {
		recovers, others bool
		want             ha.State
	}{
		{true, false, ha.StatePrimary}, {true, true, ha.StateDemoting},
		{false, false, ha.StateDemoting}, {false, true, ha.StateDemoting},
	} {
		in := idlePrimary()
		c, o := in.View.Cluster, &in.View.Obs
		set := c.Settings.WithDefaults()
		for i := range c.Members {
			if m := &c.Members[i]; m.Name != "m1" {
				m.Status.Tags.NeverPromote = !x.others
			}
		}
		o.Answers, o.Writable, o.Recovering, o.Role = false, false, x.recovers, ha.RolePrimary
		for i := range 60 {
			in.Now = in.Now.Add(set.RestartLimit / 10)
			in.View.ObsBegan, in.View.ObsKnown = in.Now-ha.Instant(time.Millisecond), true
			in.Outcomes, in.Machine.Flights, in.Machine.ObsAfter, in.Machine.LeaseSent = nil, ha.Machine{}.Flights, 0, in.Now
			d := ha.Decide(in)
			if in.Machine = d.Machine; d.To != ha.StatePrimary {
				if i < 9 {
					t.Errorf("%+v: given up after %d tenths of the limit", x, i+1)
				}
				break
			}
		}
		if in.Machine.State != x.want {
			t.Errorf("%+v: state = %v, want %v", x, in.Machine.State, x.want)
		}
	}
}
