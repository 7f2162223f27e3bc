// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

func TestCoolDownsAffectTheElection(t *testing.T) {
	now := election().View.Wall
	long := func(s *ha.Settings) { s.CrashCoolDown = 2 * time.Hour }
	crash, hang, promote := ha.FailureCrash, ha.FailureHang, ha.FailurePromotion
	for _, c := range []struct {
		name   string
		change []func(*ha.Cluster)
		chosen ha.MemberID
		m2     ha.Reason
	}{
		{"nothing", nil, "m2", ha.ReasonChosen},
		{"one crash is bad luck", []func(*ha.Cluster){failed(now, "m2", crash, time.Minute)}, "m2", ha.ReasonChosen},
		{"two crashes", []func(*ha.Cluster){failed(now, "m2", crash, 30*time.Minute), failed(now, "m2", crash, time.Minute)}, "m3", ha.ReasonCoolDown},
		{"two crashes, cooled down", []func(*ha.Cluster){failed(now, "m2", crash, 30*time.Minute), failed(now, "m2", crash, 11*time.Minute)}, "m2", ha.ReasonChosen},
		{"two crashes, a longer cool-down", []func(*ha.Cluster){setting(long), failed(now, "m2", crash, 110*time.Minute), failed(now, "m2", crash, 100*time.Minute)}, "m3", ha.ReasonCoolDown},
		{"two crashes of the other", []func(*ha.Cluster){failed(now, "m3", crash, 2*time.Minute), failed(now, "m3", crash, time.Minute)}, "m2", ha.ReasonChosen},
		{"a crash and a hang", []func(*ha.Cluster){failed(now, "m2", crash, 2*time.Minute), failed(now, "m2", hang, time.Minute)}, "m2", ha.ReasonChosen},
		{"two hangs", []func(*ha.Cluster){failed(now, "m2", hang, 2*time.Minute), failed(now, "m2", hang, time.Minute)}, "m3", ha.ReasonCoolDown},
		{"a failed promotion", []func(*ha.Cluster){failed(now, "m2", promote, time.Minute)}, "m3", ha.ReasonCoolDown},
		{"a failed promotion long ago", []func(*ha.Cluster){failed(now, "m2", promote, 3*time.Minute)}, "m2", ha.ReasonChosen},
		{"its node was lost twice", []func(*ha.Cluster){failed(now, "m2", ha.FailureNode, 2*time.Minute), failed(now, "m2", ha.FailureNode, time.Minute)}, "m2", ha.ReasonChosen},
		{"both cool down", []func(*ha.Cluster){failed(now, "m2", promote, time.Minute), failed(now, "m3", promote, time.Minute)}, "m2", ha.ReasonChosen},
		{"alone", []func(*ha.Cluster){failed(now, "m2", promote, time.Minute), member("m3", dead)}, "m2", ha.ReasonChosen},
		{"in downtime", []func(*ha.Cluster){inDowntime("m2", 0)}, "m3", ha.ReasonDowntime},
		{"the crash just now is the second", []func(*ha.Cluster){failed(now, "m2", crash, time.Minute), reign(func(r *ha.Reign) { r.Holder, r.Released, r.Failure = "m2", true, crash })}, "m3", ha.ReasonCoolDown},
	} {
		t.Run(c.name, func(t *testing.T) {
			in := election()
			in.View.Cluster.Member("m3").Status.Tags.NeverPromote = false
			for _, change := range c.change {
				change(in.View.Cluster)
			}
			in.Machine.FreeSince = in.Now.Add(-10 * time.Millisecond) // so early in the election, only the best candidate may take the lock
			d := ha.Decide(in)
			if d.Election == nil || d.Election.Chosen != c.chosen {
				t.Fatalf("election = %+v, want %s chosen", d.Election, c.chosen)
			}
			if got := d.Election.Verdicts[1].Reason; got != c.m2 {
				t.Errorf("m2: %v, want %v", got, c.m2)
			}
		})
	}
}

// TestStandbyRestartBlocksNothing checks that failures of standbys are not recorded as failovers.
func TestStandbyRestartBlocksNothing(t *testing.T) {
	in := election()
	in.View.Cluster.Member("m3").Status.Running = false
	in.View.Cluster.Member("m3").Status.Final = 0
	if d := ha.Decide(in); acts(&d) != "acquire" {
		t.Errorf("actions = %q after the election %+v, want acquire", acts(&d), d.Election)
	}
}

// TestFailoverLogKeepsEntriesForLimits checks that requested failovers do not push other entries out of the
// failover log. Automatic failovers must still count towards the limit, and a member's crashes must
// still count towards its cool-down.
func TestFailoverLogKeepsEntriesForLimits(t *testing.T) {
	in := election()
	c, now := in.View.Cluster, in.View.Wall
	failedOver(now, 2)(c)
	failed(now, "m4", ha.FailureCrash, time.Minute)(c)
	failed(now, "m4", ha.FailureCrash, time.Minute)(c)
	c.RequestRev, c.Request = 50, ha.Request{ID: "r1", Kind: ha.RequestFailover, Term: 7, By: "ann"}
	in.Machine.FreeMark = c.RequestRev
	for range 3 * ha.KeptFailovers {
		c.Reign.Released, c.Reign.Failed = true, true
		d := ha.Decide(in)
		var all []ha.Failover
		if err := json.Unmarshal([]byte(written(&d, "/failovers")), &all); err != nil {
			t.Fatal(err)
		}
		c.Failovers = all
	}
	automatic, crashes := 0, 0
	for _, f := range c.Failovers {
		if f.Automatic {
			automatic++
		}
		if f.Failure == ha.FailureCrash {
			crashes++
		}
	}
	if automatic != 2 || crashes != 2 || len(c.Failovers) != 2+ha.KeptFailovers {
		t.Errorf("%d automatic failovers and %d crashes on record, want 2 and 2: %+v", automatic, crashes, c.Failovers)
	}
}
