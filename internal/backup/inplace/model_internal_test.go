// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package inplace

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/internal/message/cause"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

const orders keys = "orders"

const (
	original = "original"
	// historyLength makes the records need more than one transaction.
	historyLength = atOnce + 5
)

var (
	errCrash      = errors.New("the manager has crashed")
	errServerRuns = errors.New("a server is running")
)

// model runs real agents one step at a time, with a model of their files and nodes. A database is a text.
type model struct {
	*testing.T
	store *memory.Store
	hosts []*host

	effects, crashAt int  // the manager that causes effect number crashAt crashes
	crashAfter       bool // that effect takes place
	failing          bool // a restore fails
}

// host implements Files and the agent's view of the store.
type host struct {
	dcs.Store
	m       *model
	name    ha.MemberID
	agent   *Agent
	crashed bool
	off     bool
	// serverRuns is true if the server outlives its node.
	serverRuns bool

	journal  Journal
	data     string
	aside    map[string]string // by the ID of a finished or interrupted plan
	moving   *Move             // the journal of package setaside
	finished map[string]bool
	plans    int
}

func newModel(t *testing.T) *model {
	m := &model{T: t, store: memory.New()}
	t.Cleanup(func() { testkit.Must(t, m.store.Close()) })
	m.put("state/config", ha.Settings{Durability: ha.Durability{K: 1}})
	m.found(original, "m2")
	for term := range historyLength {
		m.put(fmt.Sprint("history/", term), term)
	}
	for _, name := range []ha.MemberID{"m1", "m2", "m3"} {
		h := &host{Store: m.store, m: m, name: name, data: original, aside: map[string]string{}, finished: map[string]bool{}}
		m.hosts = append(m.hosts, h)
		h.boot()
	}
	m.settle()
	return m
}

func (m *model) put(name string, value any) {
	op := dcs.Op{Key: orders.all() + name, Value: encode(value), Delete: value == nil}
	if op.Delete {
		op.Value = nil
	}
	_, err := m.store.Commit(m.Context(), dcs.Txn{Then: []dcs.Op{op}})
	testkit.Must(m, err)
}

// found records a database. As with openGauss, all have the same system identifier.
func (m *model) found(data string, by ha.MemberID) {
	m.put("state/identity", ha.Identity{SystemID: "7", By: by})
	m.put("state/reign", ha.Reign{Term: 1, Holder: by, Promoted: true, Why: data})
}

func (m *model) load() *state {
	s, err := orders.load(m.Context(), m.store)
	testkit.Must(m, err)
	return s
}

func (m *model) count(prefix string) int {
	s, err := m.store.Load(m.Context(), prefix)
	testkit.Must(m, err)
	return len(s.Entries)
}

// effect does f, unless the manager crashes before it.
func (h *host) effect(f func() error) error {
	if h.crashed {
		return errCrash
	}
	h.m.effects++
	h.crashed = h.m.effects == h.m.crashAt
	if h.crashed && !h.m.crashAfter {
		return errCrash
	}
	if err := f(); err != nil || !h.crashed {
		return err
	}
	return errCrash
}

func (h *host) Commit(ctx context.Context, txn dcs.Txn) (rev dcs.Revision, err error) {
	if len(txn.Then) > 128 {
		h.m.Fatalf("a transaction has %d changes, which etcd rejects", len(txn.Then))
	}
	err = h.effect(func() (err error) {
		rev, err = h.Store.Commit(ctx, txn)
		return err
	})
	return rev, err
}

func (h *host) SaveJournal(j Journal) error {
	return h.effect(func() error {
		h.journal = j
		return nil
	})
}

func (h *host) CheckStopped() error {
	if h.serverRuns {
		return errServerRuns
	}
	return nil
}

func (h *host) IsFinished(id string) bool { return h.finished[id] }

func (h *host) Discard(id string) error {
	return h.effect(func() error {
		delete(h.aside, id)
		return nil
	})
}

func (h *host) Move(_ context.Context, undo string, begin func(string) error) error {
	if h.agent.me.nodeRuns || h.serverRuns {
		h.m.Fatalf("%s moves its files while its node or its server runs", h.name)
	}
	plan := h.moving
	if plan == nil && h.data+undo == "" {
		return nil
	} else if plan == nil {
		h.plans++
		plan = &Move{ID: fmt.Sprint(h.plans), Undoes: undo}
	}
	if err := begin(plan.ID); err != nil {
		return err
	}
	err := h.effect(func() error {
		if h.moving == nil {
			h.moving = plan
			h.aside[plan.ID], h.data = h.data, ""
		}
		return nil
	})
	if err != nil {
		return err
	}
	return h.effect(func() error {
		h.data = h.aside[plan.Undoes]
		delete(h.aside, plan.Undoes)
		h.finished[plan.ID], h.moving = true, nil
		return nil
	})
}

// boot starts a manager as package member does.
func (h *host) boot() {
	h.endNode()
	h.crashed, h.off = false, false
	h.agent = &Agent{Store: h, Cluster: string(orders), Member: h.name, Files: h, Journal: h.journal, Log: zap.NewNop()}
	h.agent.Check = func(context.Context, Question, string, []Aside) (Reply, error) { return h.reply(), nil }
	h.agent.me = situation{name: h.name, nodeRuns: !h.journal.Parked && h.journal.Target == nil, leftovers: h.journal.Target != nil}
}

func (h *host) reply() Reply {
	r := Reply{Done: true, Round: h.journal.Round, Choice: Choice{Archive: "7", Backup: "full", Size: 100}, Aside: map[string][]string{}}
	for _, a := range h.journal.Aside {
		r.Aside[a.ID] = []string{a.ID}
	}
	return r
}

func (h *host) endNode() {
	h.m.put("state/sessions/"+string(h.name), nil)
	if h.m.load().cluster.Grant.Holder == h.name {
		h.m.put("state/grant", nil)
	}
}

func (h *host) powerOff() {
	h.endNode()
	h.off = true
}

// runNode does what a node would, and checks that it never meets another database than the one in the store.
func (h *host) runNode() {
	m, c := h.m, h.m.load().cluster
	status := ha.MemberStatus{CanHalt: true, State: ha.StateStandby, Running: !c.Pause.Stopped}
	switch target := h.journal.Target; {
	case h.moving != nil || (h.data != "" && h.data != c.Reign.Why):
		m.Fatalf("the node of %s has the database %q, but the store describes %q", h.name, h.data, c.Reign.Why)
	case c.Identity.SystemID == "" && target != nil && m.failing:
		status.ProblemCode, status.Problem = cause.ActionFailed, "the backup is damaged"
	case c.Identity.SystemID == "" && target != nil:
		h.data = restoredTo(target.Time)
		m.found(h.data, h.name)
	case c.Pause.Stopped:
		h.endNode()
	case c.Reign.Holder == h.name:
		status.State, status.Writable = ha.StatePrimary, true
		status.Backups.Restored.LSN = 1
		m.put("state/grant", ha.Grant{Holder: h.name})
		m.put("state/pause", nil)
	case c.GrantRev != 0:
		h.data, status.Streaming = c.Reign.Why, true
	}
	m.put("state/sessions/"+string(h.name), ha.Session{})
	m.put("state/members/"+string(h.name), status)
}

func restoredTo(t time.Time) string { return fmt.Sprint("restored to ", t.Unix()) }

// tick runs one step of a manager. An absent member's agent is assumed to be faster than its node.
func (h *host) tick() {
	if h.off {
		return
	}
	_, done, err := h.agent.step(h.m.Context())
	switch me := &h.agent.me; {
	case h.crashed:
		h.boot()
	case err != nil && done != stepLost && !errors.Is(err, errServerRuns):
		h.m.Fatalf("step %d of %s failed: %v", done, h.name, err)
	case done == stepLeave:
		h.endNode()
		me.nodeRuns = false
	case done == stepNone && !me.nodeRuns:
		*me = situation{name: h.name, nodeRuns: true}
	case me.nodeRuns:
		h.runNode()
	}
}

// ticks runs a number of steps, of each manager in turn.
func (m *model) ticks(n int) {
	for i := range n {
		m.hosts[i%len(m.hosts)].tick()
	}
}

// settle runs the managers until the round is done or has failed, or long enough for that.
func (m *model) settle() (ticks int) {
	for ; ticks < 200; ticks += len(m.hosts) {
		if s := m.load(); !s.active() || s.advance(time.Time{}).failure != "" {
			break
		}
		m.ticks(len(m.hosts))
	}
	m.ticks(8 * len(m.hosts))
	return ticks
}

func (m *model) client() Client { return Client{Store: m.store, Cluster: string(orders), Actor: "ann"} }

// request is like Client.Plan and Client.Begin, but has the replies at once.
func (m *model) request(q Request) (err error) {
	s := m.load()
	p := Plan{request: q, seen: s.Record, resumes: s.resumes(q), replies: map[ha.MemberID]Reply{}}
	for _, h := range m.hosts {
		if !h.off {
			p.replies[h.name] = h.reply()
		}
	}
	if p.next, err = s.recordFor(&p); err != nil {
		return err
	}
	s.explain(&p)
	return m.client().Begin(m.Context(), p)
}

func restoreTo(second int64, without ...ha.MemberID) Request {
	return Request{Action: Restore, Target: Target{Time: time.Unix(second, 0)}, Without: without}
}

// run carries out a request, as the command does.
func (m *model) run(q Request) {
	m.Helper()
	testkit.Must(m, m.request(q))
	m.settle()
	if s := m.load(); s.Phase == Done {
		testkit.Must(m, m.client().MarkReported(m.Context(), s.Round))
	}
}

// wantServing checks that the members that are on serve a database, with the cluster's settings.
func (m *model) wantServing(data string) {
	m.Helper()
	s := m.load()
	if s.Phase != Done || s.cluster.GrantRev == 0 || s.cluster.Paused() || s.cluster.Settings.Durability.K != 1 {
		m.Fatalf("got the record %+v, which waits with %+v, and the cluster %+v, want a finished round", s.Record, s.advance(time.Time{}), s.cluster)
	}
	for _, h := range m.hosts {
		if !h.off && (h.data != data || h.journal.Parked || h.journal.Restoring) {
			m.Fatalf("%s has the database %q and the journal %+v, want %q", h.name, h.data, h.journal, data)
		}
	}
	terms, forgotten := m.count(orders.state().History()), s.cluster.Forgotten
	if isOld := data == original; (terms == historyLength) != isOld || (len(forgotten) == 0) != isOld {
		m.Fatalf("the store has %d terms and the forgotten databases %v, which do not fit the database %q", terms, forgotten, data)
	}
}

// wantKept checks that every host has set a database aside.
func (m *model) wantKept(data string) {
	m.Helper()
	for _, h := range m.hosts {
		if !slices.Contains(slices.Collect(maps.Values(h.aside)), data) {
			m.Fatalf("%s has set aside %v, want %q among them", h.name, h.aside, data)
		}
	}
}
