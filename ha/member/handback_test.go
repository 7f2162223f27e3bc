// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/memory"
)

func TestHandBackOrder(t *testing.T) {
	const primary, standby = "db-1.x", "db-2.x"
	gone := func(c *ha.Cluster) { c.Members[1].SessionRev = 0 }
	for name, tt := range map[string]struct {
		member             ha.MemberID
		change             func(*ha.Cluster)
		confirmed, refusal string
	}{
		"a standby first":          {member: standby},
		"the primary first":        {member: primary, refusal: "first run the command on " + standby},
		"the primary last":         {member: primary, change: gone, confirmed: "run"},
		"a standby is only down":   {member: primary, change: gone, refusal: "handed back last"},
		"a standby has rejoined":   {member: primary, change: gone, confirmed: "earlier run", refusal: "handed back last"},
		"no manager":               {member: standby, change: gone, refusal: "not running"},
		"no pause":                 {member: standby, change: func(c *ha.Cluster) { c.PauseRev = 0 }, refusal: "paused"},
		"a pause that ends":        {member: standby, change: func(c *ha.Cluster) { c.Pause.Until = 1 }, refusal: "paused"},
		"a standby without stream": {member: standby, change: func(c *ha.Cluster) { c.Members[1].Status.Streaming = false }, refusal: "not streaming"},
	} {
		c := &Config{Cluster: "orders", Name: tt.member}
		cluster := &ha.Cluster{PauseRev: 1, Reign: ha.Reign{Term: 1, Holder: primary}, Members: []ha.Member{
			{Name: primary, SessionRev: 1}, {Name: standby, SessionRev: 1, Status: ha.MemberStatus{Instance: "run", Streaming: true}},
		}}
		if tt.change != nil {
			tt.change(cluster)
		}
		p := c.planHandBack(cluster, dcs.Snapshot{Entries: []dcs.Entry{{Key: c.handBackKey(standby), Value: []byte(tt.confirmed)}}}, false)
		if !strings.Contains(p.Refused, tt.refusal) || (p.Refused == "") != (tt.refusal == "") || p.last != (tt.confirmed == "run") {
			t.Errorf("%s: plan = %+v, want refusal %q and last %v", name, p, tt.refusal, tt.confirmed == "run")
		}
		if p.last && !slices.Equal(p.marker, []string{"db_2_x"}) {
			t.Errorf("%s: slots %q; want only db_2_x", name, p.marker)
		}
	}
}

func TestHandBackToCM(t *testing.T) {
	for name, tt := range map[string]struct {
		change          func(*ha.Cluster)
		marker, refusal string
	}{
		"synchronous":       {change: func(*ha.Cluster) {}, marker: "1 dn_6001 dn_6003"},
		"asynchronous":      {change: func(c *ha.Cluster) { c.Settings.Durability.K = 0 }, marker: "0 dn_6001 dn_6003"},
		"a cascade standby": {change: func(c *ha.Cluster) { c.Members[2].Status.Tags.Cascade = true }, marker: "1 dn_6001"},
		"another name":      {change: func(c *ha.Cluster) { c.Members[2].Name = "m3" }, refusal: "would not recognize the member m3"},
		"DCF":               {change: func(c *ha.Cluster) { c.Settings.Arbitration = ha.ArbitrationDCF }, refusal: "streaming replication"},
		"a standby cluster": {change: func(c *ha.Cluster) { c.FollowingRev, c.Following.Cluster = 1, "north" }, refusal: "standby cluster"},
	} {
		c := &Config{Cluster: "orders", Name: "dn_6002", Engine: OpenGauss}
		cluster := &ha.Cluster{PauseRev: 1, Reign: ha.Reign{Term: 1, Holder: "dn_6001"}, Members: []ha.Member{
			{Name: "dn_6001", SessionRev: 1}, {Name: "dn_6002", SessionRev: 1, Status: ha.MemberStatus{Streaming: true}}, {Name: "dn_6003"},
		}}
		cluster.Settings.Durability.K = 1
		tt.change(cluster)
		p := c.planHandBack(cluster, dcs.Snapshot{}, false)
		if !strings.Contains(p.Refused, tt.refusal) || (p.Refused == "") != (tt.refusal == "") {
			t.Errorf("%s: refusal = %q, want %q", name, p.Refused, tt.refusal)
		}
		if got := strings.Join(p.marker, " "); tt.refusal == "" && got != tt.marker {
			t.Errorf("%s: marker = %q, want %q", name, got, tt.marker)
		}
	}
}

func TestShadowMemberRunsNoProbeOrHook(t *testing.T) {
	m, checks := &Member{takenOver: make(chan struct{})}, 0
	m.cfg.Store(&Config{Shadow: true})
	m.notifier = newNotifier(m.Config, zap.NewNop())
	probes := []ha.Probe{{Check: func(context.Context) (ha.ProbeVerdict, string) { checks++; return ha.ProbeHealthy, "" }}}
	m.suspendProbes(probes)
	for _, state := range []ha.State{ha.StateShadow, ha.StateStopped, ha.StateStarting, ha.StatePrimary} {
		m.stateChanged(ha.StateChange{To: state})
		probes[0].Check(t.Context())
		err, active := m.notifier.wait(t.Context()), state == ha.StatePrimary
		if err != nil || (checks > 0) != active || (m.notifier.notified != "") != active {
			t.Errorf("%v: %d checks, hook for %q, %v", state, checks, m.notifier.notified, err)
		}
	}
}

func TestDottedNameNeedsCurrentManagers(t *testing.T) {
	for status, want := range map[string]error{`{}`: ErrConfig, `{"saves":true}`: nil} {
		store := memory.New()
		if _, err := store.Commit(t.Context(), dcs.Txn{Then: []dcs.Op{{Key: "orders/state/members/m1", Value: []byte(status)}}}); err != nil {
			t.Fatal(err)
		}
		if err := checkDottedName(t.Context(), &Config{Cluster: "orders", Name: "db.example"}, store); !errors.Is(err, want) {
			t.Errorf("next to %s: %v; want %v", status, err, want)
		}
	}
}
