// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/memory"
)

// led returns the records of an n-member cluster in which m1 is primary and all others stream.
func led(n int, changes ...func(*ha.Cluster)) *ha.Cluster {
	c := records(n, member("m1", func(m *ha.Member) {
		m.SessionRev, m.Session.Instance = 20, "run1"
		m.Status.Writable = true
	}))
	c.GrantRev, c.Grant = 30, ha.Grant{Holder: "m1", Term: 7, Instance: "run1"}
	for i := range c.Members[1:] {
		s := &c.Members[i+1].Status
		s.State, s.Final, s.Streaming, s.Upstream = ha.StateStandby, 0, true, "m1"
	}
	for _, change := range changes {
		change(c)
	}
	return c
}

func noGrant(c *ha.Cluster) { c.GrantRev, c.Grant = 0, ha.Grant{} }

func paused(c *ha.Cluster) { c.PauseRev, c.Pause = 40, ha.Pause{Reason: "moving racks", By: "ann"} }

func asked(c *ha.Cluster) {
	c.RequestRev, c.Request = 50, ha.Request{ID: "r1", Kind: ha.RequestSwitchover, Term: 7, By: "ann"}
}

func failoverPending(c *ha.Cluster) {
	asked(c)
	c.Request.Kind = ha.RequestFailover
}

func TestMakePlanForEachRequest(t *testing.T) {
	cascade := func(c *ha.Cluster) {
		c.Members[1].Status.Streaming = false
		c.Members[1].Status.Data = ha.DataNone
		dead(&c.Members[2])
	}
	for _, c := range []struct {
		name    string
		records *ha.Cluster
		order   ha.Order
		target  ha.MemberID
		refused string // expected substring of Plan.Refused; empty if the plan can be applied
		step    string // expected substring of one of the plan's steps
		risk    string
	}{
		{name: "switchover to the best", records: led(3, of("m3", at(0x5001))), order: ha.Order{Kind: ha.OrderSwitchover}, target: "m3", step: "m3 acquires the leader lock for term 8"},
		{name: "switchover to a named one", records: led(3), order: ha.Order{Kind: ha.OrderSwitchover, To: "m3"}, target: "m3", step: "m1 shuts its server down"},
		{name: "switchover to the primary", records: led(3), order: ha.Order{Kind: ha.OrderSwitchover, To: "m1"}, target: "m1", refused: "m1 is the primary"},
		{name: "switchover to nobody", records: led(3), order: ha.Order{Kind: ha.OrderSwitchover, To: "m9"}, target: "m9", refused: "there is no member m9"},
		{name: "switchover alone", records: led(1), order: ha.Order{Kind: ha.OrderSwitchover}, refused: "there is no other member"},
		{name: "switchover to a tagged one", records: led(3, of("m2", func(s *ha.MemberStatus) { s.Tags.NeverPromote = true })),
			order: ha.Order{Kind: ha.OrderSwitchover, To: "m2"}, target: "m2", refused: "tagged never to be promoted"},
		{name: "switchover with all others tagged", records: led(2, of("m2", func(s *ha.MemberStatus) { s.Tags.NeverPromote = true })),
			order: ha.Order{Kind: ha.OrderSwitchover}, refused: "no other member can take over: tagged never"},
		{name: "switchover to a dead one", records: led(3, member("m2", dead)), order: ha.Order{Kind: ha.OrderSwitchover, To: "m2"}, target: "m2", refused: "m2: its manager is not running"},
		{name: "switchover to a foreign one", records: led(3, of("m2", func(s *ha.MemberStatus) { s.State = ha.StateFenced })),
			order: ha.Order{Kind: ha.OrderSwitchover, To: "m2"}, target: "m2", refused: "m2: its data directory holds a different"},
		{name: "switchover to one that lags", records: led(3, of("m1", at(0x5000+ha.LSN(2*ha.MiB)))), order: ha.Order{Kind: ha.OrderSwitchover, To: "m2"}, target: "m2", step: "m1 waits up to 30s for this condition to clear: m2: too far behind"},
		{name: "switchover to one that is being filled", records: led(3, cascade), order: ha.Order{Kind: ha.OrderSwitchover}, step: "no other member can take over: it has no complete database"},
		{name: "switchover to one that does not stream", records: led(3, of("m2", func(s *ha.MemberStatus) { s.Streaming = false })),
			order: ha.Order{Kind: ha.OrderSwitchover, To: "m2"}, target: "m2", step: "does not stream"},
		{name: "switchover without a primary", records: led(3, noGrant), order: ha.Order{Kind: ha.OrderSwitchover}, refused: "there is no primary"},
		{name: "switchover twice", records: led(3, asked), order: ha.Order{Kind: ha.OrderSwitchover}, target: "m2", refused: "a switchover requested by ann is already in progress"},

		{name: "failover twice", records: led(3, failoverPending), order: ha.Order{Kind: ha.OrderFailover}, target: "m2", refused: "a failover requested by ann is already in progress", risk: "may be lost"},
		{name: "forced failover after a switchover that lost its primary", records: records(3, failoverPending, func(c *ha.Cluster) { c.Request.Kind = ha.RequestSwitchover }),
			order: ha.Order{Kind: ha.OrderFailover, To: "m2", Force: true}, target: "m2", risk: "may be lost"},
		{name: "forced failover after one that waits", records: led(3, failoverPending), order: ha.Order{Kind: ha.OrderFailover, Force: true}, target: "m2", risk: "may be lost"},
		{name: "forced failover after one that has begun a term", records: led(3, failoverPending, func(c *ha.Cluster) { c.Request.Term-- }),
			order: ha.Order{Kind: ha.OrderFailover, Force: true}, target: "m2", refused: "already in progress", risk: "may be lost"},
		{name: "failover to the best", records: led(3), order: ha.Order{Kind: ha.OrderFailover}, target: "m2", step: "m1 stops its server immediately", risk: "may be lost, at least 0 B"},
		{name: "failover without a primary", records: led(3, noGrant, member("m1", dead), of("m1", at(0x6000))), order: ha.Order{Kind: ha.OrderFailover}, target: "m2", step: "m2 acquires the leader lock for term 8", risk: "after 0/5000 may be lost, at least 4 KiB"},
		{name: "failover in synchronous replication", records: led(3, rule("m1", 1, "m2", "m3")), order: ha.Order{Kind: ha.OrderFailover, To: "m3"}, target: "m3", step: "m3 acquires"},
		{name: "forced failover in synchronous replication", records: led(3, rule("m1", 1, "m2", "m3"), of("m1", at(0x5400))), order: ha.Order{Kind: ha.OrderFailover, To: "m3", Force: true}, target: "m3", risk: "at least 1 KiB"},
		{name: "failover to a tagged one", records: led(2, of("m2", func(s *ha.MemberStatus) { s.Tags.NeverPromote = true })), order: ha.Order{Kind: ha.OrderFailover, To: "m2"}, target: "m2", refused: "tagged"},
		{name: "forced failover to a tagged one", records: led(2, of("m2", func(s *ha.MemberStatus) { s.Tags.NeverPromote = true })), order: ha.Order{Kind: ha.OrderFailover, To: "m2", Force: true}, target: "m2", risk: "may be lost"},
		{name: "failover to one without data", records: led(2, of("m2", func(s *ha.MemberStatus) { s.Data = ha.DataNone })), order: ha.Order{Kind: ha.OrderFailover, To: "m2"}, target: "m2", refused: "no complete database"},
		{name: "failover during a switchover", records: led(3, asked), order: ha.Order{Kind: ha.OrderFailover}, target: "m2", refused: "in progress", risk: "may be lost"},

		{name: "pause", records: led(3), order: ha.Order{Kind: ha.OrderPause, Reason: "moving racks"}, step: "stop all automatic role changes"},
		{name: "pause without a reason", records: led(3), order: ha.Order{Kind: ha.OrderPause}, refused: "needs a reason"},
		{name: "pause twice", records: led(3, paused), order: ha.Order{Kind: ha.OrderPause, Reason: "x"}, refused: "already paused by ann: moving racks"},
		{name: "resume", records: led(3, paused), order: ha.Order{Kind: ha.OrderResume}, step: "allow automatic role changes"},
		{name: "resume what is not paused", records: led(3), order: ha.Order{Kind: ha.OrderResume}, refused: "the cluster is not paused"},

		{name: "config", records: led(3), order: ha.Order{Kind: ha.OrderConfig, Settings: &ha.Settings{TTL: 10 * time.Second}}, step: "ttl: 5s -> 10s"},
		{name: "config, a default that follows", records: led(3), order: ha.Order{Kind: ha.OrderConfig, Settings: &ha.Settings{TTL: 10 * time.Second}}, step: "margin: 1s -> 2s"},
		{name: "config, lag", records: led(3), order: ha.Order{Kind: ha.OrderConfig, Settings: &ha.Settings{MaxLag: ha.MiB}}, step: "maxLag: 16 MiB -> 1 MiB"},
		{name: "config, fewer copies", records: led(3, func(c *ha.Cluster) { c.Settings.Durability.K = 1 }), order: ha.Order{Kind: ha.OrderConfig, Settings: &ha.Settings{}}, step: "durability.k: 1 -> 0", risk: "fewer copies"},
		{name: "config that breaks rules", records: led(3), order: ha.Order{Kind: ha.OrderConfig, Settings: &ha.Settings{TTL: time.Millisecond}}, refused: "TTL 1ms: below 500ms"},
		{name: "config of nothing", records: led(3), order: ha.Order{Kind: ha.OrderConfig}, refused: "the request contains no settings"},
		{name: "no order", records: led(3), order: ha.Order{}, refused: "OrderKind(0) is not a valid request"},
	} {
		t.Run(c.name, func(t *testing.T) {
			before, _ := json.Marshal(c.records)
			p := ha.MakePlan("c1", c.records, c.order, nil)
			if after, _ := json.Marshal(c.records); string(after) != string(before) {
				t.Error("planning has changed the records")
			}
			if (c.refused == "") != (p.Refused == "") || !strings.Contains(p.Refused, c.refused) {
				t.Errorf("refused: %q, want %q", p.Refused, c.refused)
			}
			if !strings.Contains(strings.Join(p.Steps, "\n"), c.step) || c.refused == "" && len(p.Steps) == 0 {
				t.Errorf("steps: %q, want %q", p.Steps, c.step)
			}
			if (c.risk == "") != (p.Risk == "") || !strings.Contains(p.Risk, c.risk) {
				t.Errorf("risk: %q, want %q", p.Risk, c.risk)
			}
			if p.Target != c.target || p.Cluster != "c1" || p.Term != 7 || p.State == "" {
				t.Errorf("plan = %+v, want the target %q in term 7 of c1, with a state", p, c.target)
			}
			if o := c.order.Kind; (o == ha.OrderSwitchover || o == ha.OrderFailover) && c.records.GrantRev != 0 && len(p.Verdicts) != len(c.records.Members) {
				t.Errorf("%d verdicts, want one for each of %d members", len(p.Verdicts), len(c.records.Members))
			}
			text, err := json.Marshal(p)
			if err != nil {
				t.Fatal(err)
			}
			var back ha.Plan
			if err := json.Unmarshal(text, &back); err != nil || !reflect.DeepEqual(p, back) {
				t.Errorf("after a round trip through JSON: %v\n%+v\n%+v", err, back, p)
			}
		})
	}
}

// readOnly is a store that rejects all changes.
type readOnly struct{ dcs.Store }

var errReadOnly = errors.New("read only")

func (readOnly) Commit(context.Context, dcs.Txn) (dcs.Revision, error) { return 0, errReadOnly }
func (readOnly) Grant(context.Context, time.Duration) (dcs.LeaseID, error) {
	return 0, errReadOnly
}
func (readOnly) KeepAlive(context.Context, dcs.LeaseID) error { return errReadOnly }
func (readOnly) Revoke(context.Context, dcs.LeaseID) error    { return errReadOnly }

// stored puts records into a store.
func stored(t *testing.T, c *ha.Cluster) *memory.Store {
	t.Helper()
	s := memory.New()
	if _, err := s.Commit(t.Context(), c.Txn(ha.KeysOf("c1"))); err != nil {
		t.Fatal(err)
	}
	return s
}

// TestPlanningChangesNothing checks that a dry run needs no write permission.
func TestPlanningChangesNothing(t *testing.T) {
	admin := ha.NewAdmin(readOnly{stored(t, led(3))}, "c1", "ann")
	for _, o := range []ha.Order{
		{Kind: ha.OrderSwitchover}, {Kind: ha.OrderFailover, To: "m3"}, {Kind: ha.OrderPause, Reason: "x"},
		{Kind: ha.OrderConfig, Settings: &ha.Settings{MaxLag: 1}},
	} {
		p, err := admin.Plan(t.Context(), o)
		if err != nil || p.Refused != "" {
			t.Errorf("plan of %v: %v, refused: %q; want neither", o.Kind, err, p.Refused)
		}
		if _, err := admin.Apply(t.Context(), p); !errors.Is(err, errReadOnly) {
			t.Errorf("Apply of %v on a read-only store = %v, want the store's error", o.Kind, err)
		}
	}
	if _, err := admin.Status(t.Context()); err != nil {
		t.Error(err)
	}
	if _, err := admin.History(t.Context()); err != nil {
		t.Error(err)
	}
}

// TestStalePlanIsRefused checks that a plan applies only to the state for which it was created.
func TestStalePlanIsRefused(t *testing.T) {
	keys := ha.KeysOf("c1")
	status := led(3).Member("m2").Status
	set := func(key string, v any) dcs.Op {
		text, _ := json.Marshal(v)
		return dcs.Op{Key: key, Value: text}
	}
	streams := status
	streams.Streaming = false
	moved := status
	moved.LSN++
	for _, c := range []struct {
		name  string
		op    dcs.Op
		stale bool
	}{
		{"the primary is another one", set(keys.GrantKey(), ha.Grant{Holder: "m2", Term: 8}), true},
		{"the primary is gone", dcs.Op{Key: keys.GrantKey(), Delete: true}, true},
		{"a member left", dcs.Op{Key: keys.SessionKey("m3"), Delete: true}, true},
		{"a member came", set(keys.SessionKey("m4"), ha.Session{Instance: "run4"}), true},
		{"a member stopped to stream", set(keys.MemberKey("m2"), streams), true},
		{"only a position moved", set(keys.MemberKey("m2"), moved), false},
	} {
		t.Run(c.name, func(t *testing.T) {
			store := stored(t, led(3))
			admin := ha.NewAdmin(store, "c1", "ann")
			plan, err := admin.Plan(t.Context(), ha.Order{Kind: ha.OrderPause, Reason: "x"})
			if err != nil {
				t.Fatal(err)
			}
			if _, err := store.Commit(t.Context(), dcs.Txn{Then: []dcs.Op{c.op}}); err != nil {
				t.Fatal(err)
			}
			_, err = admin.Apply(t.Context(), plan)
			if errors.Is(err, ha.ErrPlanStale) != c.stale || err != nil && !c.stale {
				t.Errorf("Apply = %v, want ErrPlanStale: %v", err, c.stale)
			}
			s, err := admin.Status(t.Context())
			if err != nil || (s.Pause == nil) != c.stale {
				t.Errorf("pause = %+v, %v; want one only if the plan was current", s.Pause, err)
			}
		})
	}
}

// racing is a store that injects a concurrent change after Admin.Apply has read the records and
// before it commits.
type racing struct {
	dcs.Store
	between dcs.Txn
}

func (r *racing) Commit(ctx context.Context, txn dcs.Txn) (dcs.Revision, error) {
	if _, err := r.Store.Commit(ctx, r.between); err != nil {
		return 0, err
	}
	return r.Store.Commit(ctx, txn)
}

// TestPlanLosesARace checks that the transaction itself catches changes after the last read.
func TestPlanLosesARace(t *testing.T) {
	store := stored(t, led(3))
	keys := ha.KeysOf("c1")
	race := &racing{store, dcs.Txn{Then: []dcs.Op{{Key: keys.GrantKey(), Delete: true}}}}
	admin := ha.NewAdmin(race, "c1", "ann")
	plan, err := admin.Plan(t.Context(), ha.Order{Kind: ha.OrderPause, Reason: "x"})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := admin.Apply(t.Context(), plan); !errors.Is(err, ha.ErrPlanStale) {
		t.Errorf("paused over a lost race: %v", err)
	}
	if s, err := admin.Status(t.Context()); err != nil || s.Pause != nil || s.Primary != "" {
		t.Errorf("status = %+v, %v; want no pause and no primary", s, err)
	}
	// Pause creates its own plan, so it plans again after the conflict. The retry succeeds because
	// the test deletes the grant only once.
	if err := admin.Pause(t.Context(), "x"); err != nil {
		t.Errorf("pause without a plan of its own: %v", err)
	}
	if s, err := admin.Status(t.Context()); err != nil || s.Pause == nil {
		t.Errorf("status = %+v, %v; want a pause", s, err)
	}
}

// TestPlanSurvivesJSON checks that another Admin can apply a plan after a JSON round trip.
func TestPlanSurvivesJSON(t *testing.T) {
	store := stored(t, led(3))
	plan, err := ha.NewAdmin(store, "c1", "ann").Plan(t.Context(), ha.Order{Kind: ha.OrderConfig, Settings: &ha.Settings{TTL: 8 * time.Second, MaxLag: ha.MiB}})
	if err != nil {
		t.Fatal(err)
	}
	text, err := json.Marshal(plan)
	if err != nil {
		t.Fatal(err)
	}
	var back ha.Plan
	if err := json.Unmarshal(text, &back); err != nil {
		t.Fatal(err)
	}
	bob := ha.NewAdmin(store, "c1", "bob")
	if _, err := bob.Apply(t.Context(), back); err != nil {
		t.Fatal(err)
	}
	s, err := bob.Status(t.Context())
	if err != nil || s.Settings.TTL != 8*time.Second || s.Settings.MaxLag != ha.MiB {
		t.Errorf("settings = %+v, %v; want a TTL of 8s and a MaxLag of 1 MiB", s.Settings, err)
	}
	if _, err := bob.Apply(t.Context(), back); !errors.Is(err, ha.ErrPlanStale) {
		t.Errorf("second Apply = %v, want ErrPlanStale", err)
	}
	other := ha.NewAdmin(store, "c2", "bob")
	var refused *ha.RefusedError
	if _, err := other.Apply(t.Context(), back); !errors.As(err, &refused) || !strings.Contains(err.Error(), "cluster c1, not c2") {
		t.Errorf("applied to another cluster: %v", err)
	}
}

// TestRefusedPlanIsNotApplied checks that applying a refused plan returns an error with the reason
// and the verdict on each candidate.
func TestRefusedPlanIsNotApplied(t *testing.T) {
	admin := ha.NewAdmin(readOnly{stored(t, led(3, member("m2", dead)))}, "c1", "ann")
	_, err := admin.Switchover(t.Context(), "m2")
	var refused *ha.RefusedError
	if !errors.Is(err, ha.ErrRefused) || errors.Is(err, ha.ErrFailed) || !errors.As(err, &refused) {
		t.Fatalf("error = %v, want a RefusedError that matches only ErrRefused", err)
	}
	if refused.Order != ha.OrderSwitchover || len(refused.Verdicts) != 3 || err.Error() != "ha: switchover refused: m2: its manager is not running, or cannot reach the store" {
		t.Errorf("error = %v (%+v), want a refused switchover with three verdicts", err, refused)
	}
}

// TestRequestWithoutAnAnswer covers a request that no manager executes.
func TestRequestWithoutAnAnswer(t *testing.T) {
	store := stored(t, led(3))
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	go func() { // cancels once the request is stored
		for s := range ha.NewAdmin(store, "c1", "bob").Watch(ctx) {
			if s.Request != nil {
				cancel()
			}
		}
	}()
	_, err := ha.NewAdmin(store, "c1", "ann").Switchover(ctx, "m2")
	if !errors.Is(err, context.Canceled) || !ha.Uncertain(err) || !strings.Contains(err.Error(), "may still be executed") {
		t.Errorf("error = %v, want an uncertain cancellation", err)
	}
	s, err := ha.NewAdmin(store, "c1", "ann").Status(t.Context())
	if err != nil || s.Request == nil || s.Request.By != "ann" || s.Request.To != "m2" {
		t.Errorf("the request must still be there: %+v, %v", s.Request, err)
	}
}

// This example prints a plan, which shows what a request would do and what data could be lost.
func ExampleMakePlan() {
	member := func(name ha.MemberID, s ha.MemberStatus) ha.Member {
		s.Data, s.Timeline = ha.DataPresent, 1
		return ha.Member{Name: name, Known: true, SessionRev: 1, Status: s}
	}
	cluster := &ha.Cluster{
		GrantRev: 5, Grant: ha.Grant{Holder: "m1", Term: 1}, ReignRev: 5, Reign: ha.Reign{Term: 1, Holder: "m1", Promoted: true, Timeline: 1},
		Members: []ha.Member{
			member("m1", ha.MemberStatus{State: ha.StatePrimary, LSN: 0x3000400}),
			member("m2", ha.MemberStatus{State: ha.StateStandby, Streaming: true, LSN: 0x3000000}),
		},
	}
	plan := ha.MakePlan("orders", cluster, ha.Order{Kind: ha.OrderFailover}, nil)
	for _, step := range plan.Steps {
		fmt.Println("-", step)
	}
	fmt.Println("risk:", plan.Risk)
	for _, v := range plan.Verdicts {
		fmt.Printf("%s: %s\n", v.Member, v.Reason)
	}
	// Output:
	// - m1 stops its server immediately if its manager is running; otherwise its lease must expire first
	// - m2 acquires the leader lock for term 2 and is promoted
	// - the other members follow it; those that have diverged are rewound or copied
	// risk: acknowledged writes after 0/3000000 may be lost, at least 1 KiB of WAL
	// m1: is the primary
	// m2: chosen
}

func TestRefusalCodes(t *testing.T) {
	stopped := led(3)
	stopped.Pause, stopped.PauseRev = ha.Pause{Stopped: true}, 1
	for _, c := range []struct {
		records *ha.Cluster
		order   ha.Order
		want    ha.RefusalCode
	}{
		{led(3), ha.Order{Kind: ha.OrderSwitchover, To: "m9"}, ha.RefusalNoMember},
		{led(3), ha.Order{Kind: ha.OrderFailover, To: "m9"}, ha.RefusalNoMember},
		{led(3), ha.Order{Kind: ha.OrderRestart, Member: "m9"}, ha.RefusalNoMember},
		{led(3), ha.Order{Kind: ha.OrderRemove, Member: "m9"}, ha.RefusalNoMember},
		{led(3), ha.Order{Kind: ha.OrderDowntime, Member: "m9"}, ha.RefusalNoMember},
		{led(3), ha.Order{Kind: ha.OrderDowntime, Member: "m2"}, ha.RefusalNoReason},
		{led(3), ha.Order{Kind: ha.OrderPause}, ha.RefusalNoReason},
		{led(3), ha.Order{Kind: ha.OrderRemove}, ""},
		{led(3), ha.Order{Kind: ha.OrderSwitchover, To: "m1"}, ""},
		{stopped, ha.Order{Kind: ha.OrderSwitchover, To: "m9"}, ""},
	} {
		if p := ha.MakePlan("orders", c.records, c.order, nil); p.Refused == "" || p.Code != c.want {
			t.Errorf("%s: refused with %q and code %q, want a refusal with code %q", c.order.Kind, p.Refused, p.Code, c.want)
		}
	}
}

func TestPlanNamesTheIneligibleMember(t *testing.T) {
	dead, stopped := led(3), led(3)
	dead.Member("m2").SessionRev = 0
	stopped.Pause, stopped.PauseRev = ha.Pause{Stopped: true}, 1
	for name, c := range map[string]struct {
		records *ha.Cluster
		order   ha.Order
		want    ha.MemberID
	}{
		"dead target":     {dead, ha.Order{Kind: ha.OrderSwitchover, To: "m2"}, "m2"},
		"invalid request": {dead, ha.Order{Kind: ha.OrderSwitchover, To: "m3", Member: "m3"}, ""},
		"stopped cluster": {stopped, ha.Order{Kind: ha.OrderSwitchover, To: "m1"}, ""},
	} {
		if p := ha.MakePlan("orders", c.records, c.order, nil); p.Refused == "" || p.Ineligible != c.want {
			t.Errorf("%s: refused with %q because of member %q, want a refusal because of %q", name, p.Refused, p.Ineligible, c.want)
		}
	}
}

// An emptied store has no pause until the members have refilled it.
func TestResumeSaysThatTheStoreIsEmpty(t *testing.T) {
	const want = "the store has no cluster"
	if p := ha.MakePlan("c1", &ha.Cluster{}, ha.Order{Kind: ha.OrderResume}, nil); !strings.Contains(p.Refused, want) {
		t.Errorf("resume is refused with %q, want %q", p.Refused, want)
	}
}
