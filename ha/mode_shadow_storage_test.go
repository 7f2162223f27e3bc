// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/hatest"
)

// poolUnderCM returns the input of a member in shadow mode. m1 is the primary, and m3 has the master dssserver.
func poolUnderCM(name ha.MemberID) *ha.Input {
	c := led(3)
	c.Grant, c.GrantRev, c.Reign, c.ReignRev, c.Identity, c.IdentityRev = ha.Grant{}, 0, ha.Reign{}, 0, ha.Identity{}, 0
	c.Settings, c.SettingsRev = ha.Settings{Arbitration: ha.ArbitrationStorage}, 1
	c.Rules, c.RulesRev = nil, 0
	for i := range c.Members {
		m := &c.Members[i]
		m.Status.Instance = m.Session.Instance
		m.Status.State = ha.StateShadow
		m.Status.Running = true
		m.Status.Role = ha.RoleStandby
		m.ShadowRev = 50
		m.Shadow = ha.ShadowRecord{Instance: m.Session.Instance, Saw: "t1", Joined: true, Storage: &ha.Attachment{Instance: i, Together: 3, Master: i == 2}}
	}
	c.Member("m1").Status.Role = ha.RolePrimary
	in := quiet(name, ha.StateShadow, c)
	in.Self.Shadow = true
	in.Self.CanShare = true
	in.View.Obs.Storage = c.Member(name).Shadow.Storage
	return in
}

// takingOverPool returns the input of the primary's manager once all members have seen a take-over request.
func takingOverPool() *ha.Input {
	in := poolUnderCM("m1")
	in.Machine.State = ha.StateStarting
	c := in.View.Cluster
	c.TakeOverRev, c.TakeOver = 60, ha.TakeOver{ID: "t1", Primary: "m1", Manager: "cm", Wall: in.View.Wall}
	c.DSSRev, c.DMSRev = 61, 62
	c.DMS.Reserved = ha.LockReformer
	return in
}

// valueWritten returns the value that a decision writes to the key with the given suffix, or "".
func valueWritten(d ha.Decision, suffix string) string {
	for _, a := range d.Actions {
		for _, op := range a.Txn.Then {
			if strings.HasSuffix(op.Key, suffix) {
				return string(op.Value)
			}
		}
	}
	return ""
}

func decideChecked(t *testing.T, in *ha.Input) ha.Decision {
	t.Helper()
	d := ha.Decide(in)
	if err := hatest.CheckDecision(in, &d); err != nil {
		t.Fatal(err)
	}
	return d
}

func TestTakeOverOfSharedStorageKeepsTheLocks(t *testing.T) {
	d := decideChecked(t, takingOverPool())
	for resource, want := range map[string]ha.ResourceLock{
		ha.ResourceDSS: {Name: ha.LockDSS, Owner: 2},
		ha.ResourceDMS: {Name: ha.LockReformer, Owner: ha.DMSOffset},
	} {
		var r ha.Resource
		if err := json.Unmarshal([]byte(valueWritten(d, "/resources/"+resource)), &r); err != nil {
			t.Fatalf("%s: %v in %+v", resource, err, d.Actions)
		}
		if len(r.Instances) != 3 || !slices.Equal(r.Locks, []ha.ResourceLock{want}) || r.Version <= 1<<30 {
			t.Errorf("%s is %+v, want three instances, the lock %v and a version above CM's", resource, r, want)
		}
	}
	if valueWritten(d, "/state/reign") == "" {
		t.Error("the lists were written without the first term")
	}
}

func TestTakeOverOfSharedStorageIsRefused(t *testing.T) {
	record := func(in *ha.Input, name ha.MemberID) *ha.ShadowRecord { return &in.View.Cluster.Member(name).Shadow }
	for want, change := range map[string]func(*ha.Input){
		"CM is still connected to the server of m2": func(in *ha.Input) { record(in, "m2").OtherManager = "CM" },
		"the server of m2 has not joined":           func(in *ha.Input) { record(in, "m2").Joined = false },
		"m2 is not configured for shared storage":   func(in *ha.Input) { record(in, "m2").Storage = nil },
		"both have the instance number 0":           func(in *ha.Input) { record(in, "m2").Storage.Instance = 0 },
		"invalid instance number 64":                func(in *ha.Input) { record(in, "m2").Storage.Instance = 64 },
		"2 of the running members report":           func(in *ha.Input) { record(in, "m2").Storage.Master = true },
		"0 of the running members report":           func(in *ha.Input) { record(in, "m3").Storage.Master = false },
		"4 servers share the storage":               func(in *ha.Input) { in.View.Obs.Storage.Together = 4 },
		"cannot read from pg_control":               func(in *ha.Input) { in.View.Obs.Storage.Together = 0 },
		"m1 has no access":                          func(in *ha.Input) { in.View.Obs.Storage.Fenced = true },
		"cannot change Arbitration":                 func(in *ha.Input) { in.View.Cluster.TakeOver.Settings = &ha.Settings{} },
		"but the managers observe 2": func(in *ha.Input) { // the operator is wrong about the server of m2
			in.View.Cluster.Member("m2").SessionRev = 0
			in.View.Cluster.TakeOver.Without = []ha.MemberID{"m2"}
		},
	} {
		in := takingOverPool()
		change(in)
		d := decideChecked(t, in)
		answered := slices.ContainsFunc(d.Actions, func(a ha.Action) bool {
			var text []byte
			for _, op := range a.Txn.Then {
				text = append(text, op.Value...)
			}
			return a.Kind == ha.ActAnswer && strings.Contains(string(text), want)
		})
		if !answered || valueWritten(d, "/resources/"+ha.ResourceDMS) != "" {
			t.Errorf("want only the refusal %q, got %+v", want, d.Actions)
		}
	}
}

func TestTakeOverOfSharedStorageWaitsForEachMember(t *testing.T) {
	in := takingOverPool()
	in.View.Cluster.Member("m3").Shadow.Saw = ""
	if d := decideChecked(t, in); valueWritten(d, "/state/reign") != "" || d.To != ha.StateStarting {
		t.Errorf("the manager did not wait for m3: %v, %+v", d.To, d.Actions)
	}
}

func TestShadowOnSharedStoragePredictsTheFailover(t *testing.T) {
	for name, tt := range map[string]struct {
		member ha.MemberID
		change func(*ha.Input)
		want   ha.WouldKind
	}{
		"the best standby": {"m2", func(*ha.Input) {}, ha.WouldPromote},
		"another standby":  {"m3", func(*ha.Input) {}, ha.WouldNothing},
		"a priority":       {"m3", func(in *ha.Input) { in.View.Cluster.Member("m3").Status.Tags.Priority = 5 }, ha.WouldPromote},
		"no fence":         {"m2", func(in *ha.Input) { in.View.Obs.Storage.CannotFence = true }, ha.WouldWait},
		"a stopped server": {"m2", func(in *ha.Input) { in.View.Obs.Running = false }, ha.WouldStart},
	} {
		in := poolUnderCM(tt.member)
		in.Machine = decideChecked(t, in).Machine
		if w := in.Machine.Shadow.Record.Would; w.Kind != ha.WouldNothing {
			t.Errorf("%s: beside a healthy primary, it would %v", name, w)
		}
		in.Now = in.Now.Add(10 * time.Millisecond)
		in.View.Cluster.Member("m1").SessionRev = 0
		tt.change(in)
		if w := decideChecked(t, in).Machine.Shadow.Record.Would; w.Kind != tt.want {
			t.Errorf("%s: it would %v, want %v", name, w, tt.want)
		}
	}
}
