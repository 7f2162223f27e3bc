// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package sdr_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/wal"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
)

// world has two simulated clusters, and clients that write wherever writes are accepted.
type world struct {
	testing.TB
	mu       sync.Mutex
	clusters map[string]*cluster
	rows     int
	risk     bool // the operator has accepted the risk of two diverging databases
}

// cluster is the persistent state of a cluster, which outlives the programs.
type cluster struct {
	role    sdr.Role
	partner string
	db      string // the site that the data came from
	open    bool   // accepts writes
	rows    []int
	refused wal.LSN
	seized  bool
	lost    bool // unreachable but still running
	unfit   string
	store   plan.MemoryStore
}

var (
	errKilled = errors.New("killed")
	errBroken = errors.New("broken")
)

// process is a program that works on the sites. It can be killed at any of its actions.
type process struct {
	*world
	deeds  int
	killAt int // index of the action at which the process is killed; 0 for never
	failAt int // the first action that fails; all later actions fail too
}

func newWorld(t testing.TB) *world {
	w := &world{TB: t, rows: 1, clusters: map[string]*cluster{}}
	for _, name := range []string{"north", "south"} {
		w.clusters[name] = &cluster{role: sdr.RoleAlone, db: name, open: true, rows: []int{1}}
	}
	return w
}

// related makes south the standby of north.
func related(t testing.TB) *world {
	w := newWorld(t)
	n, s := w.clusters["north"], w.clusters["south"]
	n.role, n.partner = sdr.RolePrimary, "south"
	s.role, s.partner, s.db, s.open = sdr.RoleStandby, "north", "north", false
	return w
}

// passes advances the simulation by one tick: clients write, and the standby receives the WAL that
// was written earlier. It is called at each point where the state can be observed.
func (w *world) passes() {
	writable := map[string]int{}
	for name, c := range w.clusters {
		if c.role == sdr.RoleStandby && c.partner != "" {
			if p := w.clusters[c.partner]; p.open && !p.lost && p.db == c.db {
				c.rows = slices.Clone(p.rows)
			}
		}
		if !c.open {
			continue
		}
		if writable[c.db]++; writable[c.db] > 1 && !w.risk {
			w.Errorf("two writable sites: %s", w)
		}
		w.rows++
		c.rows = append(c.rows, w.rows)
		_ = name
	}
}

func (w *world) String() string {
	text := ""
	for _, name := range []string{"north", "south"} {
		c := w.clusters[name]
		text += fmt.Sprintf("%s: %s of %q, data of %s, writable %v; ", name, c.role, c.partner, c.db, c.open)
	}
	return text
}

// deed performs an action in two halves, between which the process can be killed.
func (p *process) deed(halves ...func()) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i := range len(halves) + 1 {
		if p.deeds++; p.killAt != 0 && p.deeds >= p.killAt {
			return errKilled
		}
		if p.failAt != 0 && p.deeds >= p.failAt && i < len(halves) {
			return errBroken
		}
		if i < len(halves) {
			halves[i]()
			p.passes()
		}
	}
	return nil
}

// site is one process's handle on a simulated cluster.
type site struct {
	*process
	name string
}

func (p *process) sites() (north, south site) { return site{p, "north"}, site{p, "south"} }

func (s site) Name() string { return s.name }
func (s site) it() *cluster { return s.clusters[s.name] }
func (c *cluster) end() wal.LSN {
	if len(c.rows) == 0 {
		return 0
	}
	return wal.LSN(c.rows[len(c.rows)-1])
}

func (s site) Look(context.Context) (sdr.State, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.it()
	if s.killAt != 0 && s.deeds >= s.killAt {
		return sdr.State{}, errKilled
	}
	if c.lost {
		return sdr.State{}, fmt.Errorf("%w: %s", sdr.ErrUnseen, s.name)
	}
	return sdr.State{
		Cluster: s.name, Unfit: c.unfit, At: time.Unix(int64(s.rows), 0), Role: c.role, Partner: c.partner, Writable: c.open,
		End: c.end(), Applied: c.end(), Timeline: 1, Refused: c.refused, Seized: c.seized,
		Members: []sdr.Member{{Name: s.name + "-1", Address: s.name + ":5432", Seen: true}},
	}, nil
}

func (s site) Refuse(_ context.Context, yielded sdr.State) error {
	if s.lostNow() {
		return sdr.ErrUnseen
	}
	taken := false
	err := s.deed(func() {
		if taken = s.it().open; !taken {
			s.it().refused = yielded.End
		}
	})
	if taken {
		return sdr.ErrTaken
	}
	return err
}

func (s site) lostNow() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.it().lost
}

// step returns a step that applies the given changes to the cluster. The step is complete when done
// returns true.
func (s site) step(p sdr.Part, done func(*cluster) bool, undo []plan.Op, halves ...func(*cluster)) []plan.Step {
	return []plan.Step{{
		Name: string(p), Undo: undo, Do: []plan.Op{s.call(string(p), halves...)},
		After: []plan.Check{{What: "done", Look: plan.Holds{What: string(p), Ask: func(ctx context.Context) (string, error) {
			if _, err := s.Look(ctx); err != nil {
				return "", err
			}
			s.mu.Lock()
			defer s.mu.Unlock()
			if !done(s.it()) {
				return "not " + string(p), nil
			}
			return "", nil
		}}}},
	}}
}

func (s site) call(what string, halves ...func(*cluster)) plan.Call {
	return plan.Call{What: s.name + " " + what, Do: func(context.Context, func(plan.Advance)) error {
		if s.lostNow() {
			return sdr.ErrUnseen
		}
		var all []func()
		for _, h := range halves {
			all = append(all, func() { h(s.it()) })
		}
		return s.deed(all...)
	}}
}

func (s site) Steps(p sdr.Part, other sdr.Site) ([]plan.Step, error) {
	close := func(c *cluster) { c.open = false }
	open := func(c *cluster) { c.role, c.open, c.partner, c.refused = sdr.RolePrimary, true, other.Name(), 0 }
	back := []plan.Op{s.call("accepts writes again", open)}
	alone := func(c *cluster) { c.role, c.partner = sdr.RoleAlone, "" }
	switch p {
	case sdr.PartOffer:
		return s.step(p, func(c *cluster) bool { return c.role == sdr.RolePrimary && c.partner == other.Name() }, []plan.Op{s.call("withdraws", alone)},
			func(c *cluster) { c.role, c.partner = sdr.RolePrimary, other.Name() }), nil
	case sdr.PartJoin:
		return s.step(p, func(c *cluster) bool { return c.role == sdr.RoleStandby && c.partner == other.Name() && c.db != "" },
			[]plan.Op{s.call("leaves", close, alone)}, close, func(c *cluster) { c.db, c.rows = "", nil }, func(c *cluster) {
				c.role, c.partner, c.db, c.seized = sdr.RoleStandby, other.Name(), s.clusters[other.Name()].db, false
			}), nil
	case sdr.PartYield, sdr.PartFence:
		return s.step(p, func(c *cluster) bool { return !c.open && c.role != sdr.RolePrimary }, back, close,
			func(c *cluster) { c.role = sdr.RoleYielded }), nil
	case sdr.PartTake:
		steps := s.step(p, func(c *cluster) bool { return c.open }, nil, func(*cluster) {})
		steps[0].Do = []plan.Op{plan.Call{What: "take", Do: func(ctx context.Context, _ func(plan.Advance)) error {
			st, err := other.Look(ctx)
			if err != nil {
				return err
			}
			var refused error
			return errors.Join(s.deed(func() {}, func() {
				if c := s.it(); c.refused == st.End {
					refused = errors.New("refused before")
				} else {
					c.rows = slices.Clone(s.clusters[other.Name()].rows)
					open(c)
				}
			}), refused)
		}}}
		return steps, nil
	case sdr.PartFollow:
		return s.step(p, func(c *cluster) bool { return c.role == sdr.RoleStandby }, nil, func(c *cluster) { c.role = sdr.RoleStandby }), nil
	case sdr.PartSeize:
		return s.step(p, func(c *cluster) bool { return c.open }, nil, func(*cluster) {}, open, func(c *cluster) { c.seized = true }), nil
	case sdr.PartDissolve, sdr.PartLeave:
		again := func(c *cluster) {
			if c.partner, c.role = other.Name(), sdr.RolePrimary; p == sdr.PartLeave {
				c.role = sdr.RoleStandby
			}
		}
		return s.step(p, func(c *cluster) bool { return c.role == sdr.RoleAlone }, []plan.Op{s.call("again", again)}, alone), nil
	}
	return nil, nil
}

func (s site) Progress() plan.Store { return record{s} }

// record is the store in which a process saves task progress at a site.
type record struct{ site }

func (r record) Lock(ctx context.Context) (func() error, error) {
	if r.lostNow() {
		return nil, sdr.ErrUnseen
	}
	return r.it().store.Lock(ctx)
}

func (r record) Load(ctx context.Context) (plan.Progress, error) {
	if r.lostNow() {
		return plan.Progress{}, sdr.ErrUnseen
	}
	return r.it().store.Load(ctx)
}

func (r record) Save(ctx context.Context, p plan.Progress) error {
	if r.lostNow() {
		return sdr.ErrUnseen
	}
	fail := r.failAt
	defer func() { r.process.failAt = fail }()
	r.process.failAt = 0 // the progress can be saved regardless of the servers' state
	if err := r.deed(); err != nil {
		return err
	}
	return errors.Join(r.it().store.Save(ctx, p), r.deed())
}
