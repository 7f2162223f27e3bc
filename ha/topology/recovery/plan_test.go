// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package recovery_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/recovery"
	"github.com/gausskit/gausskit/ha/wal"
)

// sqlOnly is a stub operator that reports support for every operation that works without host
// access. It implements only Supports, which is all that the planner calls.
type sqlOnly struct{ topology.Operator }

func (sqlOnly) Supports(topology.Operation, topology.Member) bool { return true }

// world holds the actual state of a cluster. The planner sees that state only through polls. Server
// 0 is the primary, and a position is the number of transactions that a server has.
type world struct {
	gtids   bool
	sync    topology.Sync
	servers []server
	acked   int
	cluster recovery.Cluster
}

type server struct {
	parent, has, starts int
	down                bool
	edit                func(*topology.Member)
}

func newWorld(gtids bool, required int, parents ...int) *world {
	w := &world{gtids: gtids, sync: topology.Sync{Required: required}, servers: []server{{has: 1}}}
	for _, parent := range parents {
		w.servers = append(w.servers, server{parent: parent, has: 1})
	}
	w.cluster.Operator, w.cluster.Traits = sqlOnly{}, map[string]recovery.Traits{}
	w.poll()
	w.poll()
	return w
}

func name(i int) string    { return fmt.Sprint("s", i) }
func address(i int) string { return name(i) + ":1" }

func gtids(text string) topology.Position {
	set, _ := topology.ParseGTIDSet(text)
	return topology.Position{GTIDs: &set}
}

const primaryUUID = "11111111-1111-1111-1111-111111111111"

func (w *world) position(has int) topology.Position {
	if w.gtids {
		return gtids(fmt.Sprintf("%s:1-%d", primaryUUID, has))
	}
	return topology.Position{LSN: wal.LSN(has), Timeline: 1}
}

func (w *world) acknowledges(i int) bool {
	return i > 0 && w.servers[i].parent == 0 && (len(w.sync.Names) == 0 || slices.Contains(w.sync.Names, name(i)))
}

// confirm acknowledges the transactions that enough replicas have received.
func (w *world) confirm() {
	var have []int
	for i, s := range w.servers {
		if w.acknowledges(i) && !s.down {
			have = append(have, s.has)
		}
	}
	slices.Sort(have)
	if !w.sync.Strict() {
		w.acked = w.servers[0].has
	} else if len(have) >= w.sync.Required {
		w.acked = max(w.acked, have[len(have)-w.sync.Required])
	}
}

func (w *world) poll() {
	c := &w.cluster
	before := c.Snapshot
	now := topology.Snapshot{Taken: before.Taken.Add(time.Second), Kind: topology.PostgreSQL}
	for i, s := range w.servers {
		if s.down {
			m := before.Members[i]
			m.Failure = topology.Refused
			now.Members = append(now.Members, m)
			continue
		}
		m := topology.Member{
			Address: address(i), Name: name(i), Seen: now.Taken, Started: time.Unix(int64(s.starts+1), 0), Role: topology.Replica,
			Received: w.position(s.has), Applied: w.position(s.has), Parent: address(s.parent), Version: "8.4.2",
			Upstream: &topology.Upstream{State: topology.Streaming, Applying: true, Acknowledges: true},
		}
		if w.gtids {
			m.Binlog = &topology.Binlog{Enabled: true, LogsApplied: true, UsesGTID: true}
		}
		if w.servers[s.parent].down {
			m.Upstream.State = topology.Connecting
		}
		if i == 0 {
			m.Role, m.Parent, m.Upstream, m.Writable, m.Sync = topology.Primary, "", nil, true, w.sync
		}
		if s.edit != nil {
			s.edit(&m)
		}
		now.Members = append(now.Members, m)
	}
	c.Snapshot, c.State = now, c.State.Track(now)
	c.Evidence = c.Evidence.Observe(c.State.Primary, before, now)
}

func (w *world) kill(servers ...int) *world {
	for _, i := range servers {
		w.servers[i].down = true
	}
	w.poll()
	return w
}

// step applies a random event.
func (w *world) step(random *rand.Rand) {
	i := 1 + random.IntN(len(w.servers)-1)
	s := &w.servers[i]
	switch event := random.IntN(40); {
	case event < 8:
		w.servers[0].has += 1 + random.IntN(3)
	case event < 30 && !s.down && !w.servers[s.parent].down:
		s.has = max(s.has, w.servers[s.parent].has-random.IntN(2))
	case event == 30:
		s.down = true
	case event == 31 && w.gtids: // a restart drops relay logs
		s.down, s.starts, s.has = false, s.starts+1, max(1, s.has-random.IntN(4))
		w.poll() // the test assumes that the restart is observed before the primary dies
	case event == 32:
		s.down = false
	case event == 33: // replication falls back to asynchronous mode between two polls
		w.acked = w.servers[0].has
		w.sync.Unacknowledged++
		w.poll()
	case event == 34 && s.parent == 0 && i > 1 && w.servers[1].has >= s.has:
		s.parent = 1
		w.poll()
	case event > 34:
		w.poll()
	}
	w.confirm()
}

func randomWorld(random *rand.Rand) *world {
	parents := []int{0}
	for i := range random.IntN(5) {
		parents = append(parents, random.IntN(i+2)*random.IntN(2))
	}
	w := newWorld(random.IntN(2) == 0, random.IntN(3), parents...)
	for i := range w.servers {
		if !w.gtids && random.IntN(4) > 0 {
			w.sync.Names = append(w.sync.Names, name(i))
		}
		w.cluster.Traits[address(i)] = recovery.Traits{Promotion: []recovery.Promotion{"", "", "", recovery.Prefer, recovery.Avoid, recovery.Never}[random.IntN(6)]}
	}
	if random.IntN(8) == 0 {
		w.sync.Gaps = []string{"a timeout"}
	}
	if random.IntN(4) == 0 {
		w.cluster.Policy.Hooks = []recovery.Moment{recovery.FenceHost}
	}
	w.poll()
	for range random.IntN(80) {
		w.step(random)
	}
	w.servers[0].down = true
	for i := range w.servers[1:] {
		if s := &w.servers[i+1]; random.IntN(8) == 0 {
			s.down = true
		} else if w.gtids && !s.down && random.IntN(8) == 0 {
			s.starts, s.has = s.starts+1, max(1, s.has-random.IntN(4))
		}
	}
	w.poll()
	return w
}

func stepOf(p recovery.Plan, action recovery.Action) int {
	return slices.IndexFunc(p.Steps, func(s recovery.Step) bool { return s.Action == action })
}

// check compares an accepted failover plan with the actual state of the cluster.
func (w *world) check(p recovery.Plan) error {
	elect, promote, fence := stepOf(p, recovery.ActElect), stepOf(p, recovery.ActPromote), stepOf(p, recovery.ActFenceHost)
	attached := 0
	for i := range w.servers {
		detached := slices.ContainsFunc(p.Steps[:elect], func(s recovery.Step) bool { return s.Action == recovery.ActDetach && s.Member == address(i) })
		if w.acknowledges(i) && !detached {
			attached++
		}
		if detached && !p.Request.Force && !p.Steps[promote].Position.Contains(w.position(w.servers[i].has)) {
			return fmt.Errorf("%s has more than the new primary", address(i))
		}
	}
	outvoted := w.sync.Strict() && attached < w.sync.Required
	switch {
	case p.NoLoss && !p.Steps[promote].Position.Contains(w.position(max(w.acked, 1))):
		return fmt.Errorf("the plan says no loss, and transaction %d was acknowledged", w.acked)
	case !p.NoLoss && len(p.Risks) == 0:
		return fmt.Errorf("the plan has neither a proof nor a risk")
	case w.cluster.Traits[p.Target].Promotion == recovery.Never:
		return fmt.Errorf("the target must never be promoted")
	case p.Request.Force:
		return nil
	case !outvoted && (fence < 0 || fence > promote):
		return fmt.Errorf("the old primary could still acknowledge commits")
	case w.sync.Strict() && !p.NoLoss:
		return fmt.Errorf("a synchronous cluster may lose commits without force")
	}
	return nil
}

func TestFailoverPlansAreSafe(t *testing.T) {
	outcomes := map[string]int{}
	for seed := range uint64(2000) {
		w := randomWorld(rand.New(rand.NewPCG(seed, 28)))
		for _, force := range []bool{false, true} {
			p := w.cluster.Plan(recovery.Request{Operation: recovery.Failover, Force: force})
			outcomes[fmt.Sprintf("force=%v refused=%v noLoss=%v", force, p.Refusal != "", p.NoLoss)]++
			if p.Refusal != "" {
				if force && p.Forcible {
					t.Fatalf("seed %d: a forced plan suggests force: %s", seed, p.Refusal)
				}
				continue
			}
			if err := w.check(p); err != nil {
				t.Fatalf("seed %d: %v\n%+v\n%+v", seed, err, w.servers, p)
			}
		}
	}
	for _, want := range []string{"force=false refused=false noLoss=true", "force=false refused=false noLoss=false", "force=false refused=true noLoss=false"} {
		if outcomes[want] < 100 {
			t.Errorf("too few cases with %s: %v", want, outcomes)
		}
	}
}

// A resumed job elects the new primary from the stored cluster state, so storing that state must
// not change the plan.
func TestStoredClusterGivesTheSamePlan(t *testing.T) {
	for seed := range uint64(200) {
		w := randomWorld(rand.New(rand.NewPCG(seed, 29)))
		text, err := json.Marshal(w.cluster)
		stored := recovery.Cluster{Operator: sqlOnly{}}
		if err != nil || json.Unmarshal(text, &stored) != nil {
			t.Fatal(err)
		}
		request := recovery.Request{Operation: recovery.Failover}
		if got, want := stored.Plan(request), w.cluster.Plan(request); !reflect.DeepEqual(got, want) {
			t.Fatalf("seed %d:\n%+v\nwant\n%+v", seed, got, want)
		}
	}
}

func cascadeStandby(m *topology.Member) { m.Kind, m.Upstream.Acknowledges = topology.OpenGauss, false }

func TestPlanForEachRequest(t *testing.T) {
	failover := recovery.Request{Operation: recovery.Failover}
	edit := func(w *world, i int, change func(*topology.Member)) {
		w.servers[i].edit = change
		w.poll()
		w.poll()
	}
	for _, c := range []struct {
		name    string
		request recovery.Request
		prepare func(w *world) // modifies the initial cluster: a primary, two synchronous replicas, and a replica of s1
		want    string         // text expected in the refusal, or in the steps if there is no refusal
	}{
		{"furthest replica", failover, func(w *world) { w.servers[0].has, w.servers[2].has = 4096, 4096; w.servers[1].has = 0x5c8; w.kill(0) }, "promote s2:1"},
		{"preferred replica catches up first", failover, func(w *world) {
			w.cluster.Traits["s1:1"], w.servers[2].has = recovery.Traits{Promotion: recovery.Prefer}, 9
			w.kill(0)
		}, "make s1:1 follow s2:1; wait until s1:1 has applied what s2:1 has received; detach s1:1 from s2:1 and read its final position; promote s1:1"},
		{"same zone breaks a tie", failover, func(w *world) { w.cluster.Traits["s1:1"] = recovery.Traits{Zone: "far"}; w.kill(0) }, "promote s2:1"},
		{"other zones are forbidden", failover, func(w *world) {
			w.cluster.Traits["s0:1"], w.cluster.Policy.SameZone = recovery.Traits{Zone: "east"}, true
			w.kill(0)
		}, "s2:1: it is in another zone"},
		{"running primary", failover, func(*world) {}, "is running; a switchover"},
		{"wrong password", failover, func(w *world) { w.cluster.Snapshot.Members[0].Failure = topology.Denied }, "may be running"},
		{"replicas disagree", failover, func(w *world) { w.cluster.Snapshot.Members[0].Failure = topology.Unreachable }, "its replicas have not lost it"},
		{"stopped replicas are no witnesses", failover, func(w *world) {
			stop := func(m *topology.Member) { m.Upstream.State = topology.Stopped }
			w.servers[1].edit, w.servers[2].edit = stop, stop
			w.kill(0)
		}, "its replicas have not lost it"},
		{"synchronous replica is down", failover, func(w *world) { w.kill(0, 2) }, "cannot detach s2:1"},
		{"unknown name in the synchronous set", failover, func(w *world) { w.sync.Names = []string{"s1", "S2", "gone"}; w.poll(); w.kill(0) }, `the unknown standby "gone"`},
		{"unidentified replica", failover, func(w *world) {
			edit(w, 0, func(m *topology.Member) { m.Sync.Connected, m.Downstreams = 1, []topology.Downstream{{Name: "backup"}} })
			w.kill(0)
		}, "an unidentified replica backup"},
		{"asynchronous", failover, func(w *world) { w.sync.Required = 0; w.poll(); w.kill(0) }, "cannot be fenced"},
		{"asynchronous and allowed", failover, func(w *world) { w.sync.Required, w.cluster.Policy.AllowUnfenced = 0, true; w.poll(); w.kill(0) }, "promote s1:1"},
		{"monitor started too late", failover, func(w *world) { w.cluster.Evidence = recovery.Evidence{}; w.kill(0) }, "has not seen it as a running primary"},
		{"primary ran unobserved", failover, func(w *world) {
			for w.kill(0); w.servers[1].has < 100; w.servers[1].has++ {
				w.poll()
			}
		}, "after its last successful probe"},
		{"relay log lost in a restart", failover, func(w *world) { w.servers[2].starts++; w.kill(0) }, "can discard relay logs"},
		{"errant replica", failover, func(w *world) {
			edit(w, 1, func(m *topology.Member) {
				m.Received = gtids(primaryUUID + ":1,22222222-2222-2222-2222-222222222222:1")
			})
			w.kill(0)
		}, "promote s2:1; allow writes"},
		{"newer release", failover, func(w *world) { edit(w, 1, func(m *topology.Member) { m.Version = "10.1.0" }); w.kill(0) }, "promote s2:1"},
		{"second primary", failover, func(w *world) {
			edit(w, 2, func(m *topology.Member) { m.Role, m.Parent, m.Upstream, m.Writable = topology.Primary, "", nil, true })
			w.kill(0)
		}, "s2:1 is also a primary"},
		{"promotion with unknown outcome", failover, func(w *world) { w.kill(0); w.cluster.State.Promoting = "s2:1" }, "may have promoted s2:1"},
		{"another manager", recovery.Request{Operation: recovery.Failover, Force: true}, func(w *world) { w.kill(0); w.cluster.Snapshot.Manager = topology.Patroni }, "managed by patroni"},
		{"group", recovery.Request{Operation: recovery.Switchover, Force: true}, func(w *world) {
			edit(w, 0, func(m *topology.Member) { m.Group = &topology.Group{Kind: topology.Galera} })
		}, "chooses its own primary"},
		{"switchover checks after the fence", recovery.Request{Operation: recovery.Switchover, To: "s2:1"}, func(*world) {},
			"fence s0:1, so that it acknowledges no commit; wait until s2:1 has caught up with s0:1"},
		{"switchover to a cascade", recovery.Request{Operation: recovery.Switchover, To: "s3:1"}, func(*world) {}, "does not follow the primary directly"},
		{"cascade standby of the last standby", failover, func(w *world) {
			w.sync.Names = []string{"s1"}
			edit(w, 3, cascadeStandby)
			w.kill(0, 2)
		}, "promote s1:1; make s3:1 follow s1:1"},
		{"move under a cascade standby", recovery.Request{Operation: recovery.Move, Member: "s2:1", To: "s3:1"}, func(w *world) { edit(w, 3, cascadeStandby) }, "cannot have replicas"},
		{"move into a cycle", recovery.Request{Operation: recovery.Move, Member: "s1:1", To: "s3:1"}, func(*world) {}, "cycle"},
		{"move of the last synchronous replica", recovery.Request{Operation: recovery.Move, Member: "s2:1", To: "s1:1"}, func(w *world) { w.sync.Required = 2; w.poll() }, "commits need 2"},
		{"unknown member", recovery.Request{Operation: recovery.Stop, Member: "s9:1"}, func(*world) {}, "the members are s0:1, s1:1"},
		{"dead intermediate", recovery.Request{Operation: recovery.Repair}, func(w *world) { w.kill(1) }, "make s3:1 follow s0:1"},
		{"intermediate in downtime", recovery.Request{Operation: recovery.Repair}, func(w *world) { w.cluster.Traits["s1:1"] = recovery.Traits{Downtime: true}; w.kill(1) }, "no replica has lost"},
		{"restarted read-only primary", recovery.Request{Operation: recovery.Repair}, func(w *world) {
			w.servers[0].starts++
			edit(w, 0, func(m *topology.Member) { m.Writable, m.Sync = false, topology.Sync{} })
		}, "restore the synchronous replication of s0:1; allow writes on s0:1"},
		{"rejoin would discard commits", recovery.Request{Operation: recovery.Rejoin, Member: "s2:1"}, func(w *world) {
			edit(w, 2, func(m *topology.Member) { m.Role, m.Parent, m.Upstream, m.Writable = topology.Primary, "", nil, true })
		}, "may have acknowledged commits"},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newWorld(true, 1, 0, 0, 1)
			c.prepare(w)
			p := w.cluster.Plan(c.request)
			var steps []string
			for _, s := range p.Steps {
				steps = append(steps, s.Text)
			}
			if got := p.Refusal + strings.Join(steps, "; "); !strings.Contains(got, c.want) {
				t.Errorf("got %q, want %q in it", got, c.want)
			}
		})
	}
}

func TestUnlistedReplicaTakesOverAcknowledgements(t *testing.T) {
	w := newWorld(false, 1, 0, 0)
	w.sync.Names = []string{"s1"}
	w.poll()
	if p := w.cluster.Rehearse(); p.Target != "s1:1" || !p.NoLoss || len(p.Risks) > 0 {
		t.Errorf("Rehearse() = %+v, want target s1:1 without loss or risks", p)
	}
}

// If an operator promotes a replica for testing, that replica must not be accepted as the new
// primary during a brief outage of the real one. Otherwise the real primary would be fenced when it
// returns.
func TestStrayIsNotAdopted(t *testing.T) {
	w := newWorld(false, 0, 0)
	w.servers[1].edit = func(m *topology.Member) { m.Role, m.Parent, m.Upstream, m.Writable = topology.Primary, "", nil, true }
	w.poll()
	if w.kill(0); w.cluster.State.Primary != "s0:1" || len(w.cluster.Needs()) > 0 {
		t.Errorf("state = %+v with needs %+v, want primary s0:1 and no needs", w.cluster.State, w.cluster.Needs())
	}
}
