// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package datacheck_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/internal/data/datacheck"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// cluster is three agents whose checks and observations are under the test's control.
type cluster struct {
	*testing.T
	store      dcs.Store
	m1, m2, m3 *member

	mu         sync.Mutex // also guards the members
	primary    ha.MemberID
	leaderless bool
}

type member struct {
	*cluster
	name     ha.MemberID
	dir      string
	agent    *datacheck.Agent
	stop     func()
	obs      ha.Observation
	state    ha.DataCheck
	damaged  []string // relations
	repaired bool     // a repeated test passes
	report   func() (datacheck.Report, error)
}

func run(t *testing.T, test func(*cluster)) {
	synctest.Test(t, func(t *testing.T) {
		store := memory.New()
		defer store.Close()
		c := &cluster{T: t, store: store, primary: "m1"}
		for name, m := range map[ha.MemberID]**member{"m1": &c.m1, "m2": &c.m2, "m3": &c.m3} {
			*m = &member{cluster: c, name: name, dir: t.TempDir(), obs: ha.Observation{Data: ha.DataPresent, Running: true, Answers: true, ServerVersion: "15.1"}}
			(*m).start()
			defer func() { (*m).stop() }()
		}
		c.pass(time.Second)
		test(c)
	})
}

// pass advances the virtual clock.
func (c *cluster) pass(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

func (c *cluster) with(change func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change()
}

func finding(relation string) datacheck.Finding {
	return datacheck.Finding{Object: datacheck.Object{Database: "orders", Relation: relation}, Cause: "invalid page"}
}

func (m *member) check(_ context.Context, only []datacheck.Object) (r datacheck.Report, err error) {
	var report func() (datacheck.Report, error)
	m.with(func() {
		report = m.report
		for _, name := range m.damaged {
			if f := finding(name); only == nil || slices.Contains(only, f.Object) {
				r.Findings = append(r.Findings, f)
			}
		}
	})
	if report != nil {
		return report()
	}
	return r, nil
}

// start runs an agent, and observes the server as a manager would.
func (m *member) start() {
	agent := datacheck.New(datacheck.Config{Cluster: "c", Member: m.name, RunDir: m.dir, Store: m.store, Check: m.check, Logger: zap.NewNop(),
		Repeater: m, Leaderless: m.isLeaderless})
	m.agent = agent
	ctx, cancel := context.WithCancel(m.Context())
	var workers sync.WaitGroup
	workers.Go(func() {
		agent.Run(ctx, func() (name ha.MemberID) {
			m.with(func() { name = m.primary })
			return name
		})
	})
	workers.Go(func() {
		for ctx.Err() == nil {
			m.with(func() { m.state = agent.State(m.obs) })
			<-time.After(500 * time.Millisecond)
		}
	})
	m.stop = func() {
		cancel()
		workers.Wait()
	}
}

func (m *member) restart() {
	m.stop()
	m.start()
}

// after marks an operation that leaves the given relations damaged.
func (m *member) after(op datacheck.Operation, damaged ...string) {
	m.with(func() { m.damaged = damaged })
	if err := datacheck.Mark(m.dir, atomicfile.Owner{}, op); err != nil {
		m.Fatal(err)
	}
}

// want checks the member's state, such as "failed unfit nosync", after a few seconds.
func (m *member) want(state, detail string) {
	m.Helper()
	m.pass(5 * time.Second)
	var s ha.DataCheck
	m.with(func() { s = m.state })
	got := string(s.State)
	if s.Unfit != "" {
		got += " unfit"
	}
	if s.NoSync {
		got += " nosync"
	}
	if got != state || !strings.Contains(s.Detail, detail) {
		m.Fatalf("%s is %q (%s), want %q (%s)", m.name, got, s.Detail, state, detail)
	}
}

func (m *member) submit(v datacheck.Verdict) {
	if err := datacheck.Submit(m.Context(), m.store, "c", m.name, v); err != nil {
		m.Fatal(err)
	}
}

func TestCheckIsDueUntilItHasRun(t *testing.T) {
	run(t, func(c *cluster) {
		c.with(func() { c.m2.obs.Answers = false })
		c.m2.after(datacheck.Rewind)
		c.m2.restart()
		c.m2.want("pending", "after the rewind")

		slow := make(chan struct{})
		c.with(func() {
			c.m2.obs.Answers = true
			c.m2.report = func() (datacheck.Report, error) { <-slow; return datacheck.Report{}, nil }
		})
		c.m2.want("pending unfit", "")
		c.pass(time.Minute)
		c.m2.want("pending", "")
		close(slow)
		c.m2.want("passed", "")
	})
}

func TestNewVersionIsChecked(t *testing.T) {
	run(t, func(c *cluster) {
		c.m2.stop()
		c.with(func() { c.m2.obs.ServerVersion, c.m2.damaged = "15.2", []string{"t"} })
		c.m2.start()
		c.m2.want("failed unfit nosync", `database "orders", t: invalid page`)
	})
}

func TestASampleDoesNotClearDamage(t *testing.T) {
	run(t, func(c *cluster) {
		c.m2.after(datacheck.Copy, "t")
		c.m2.want("failed unfit nosync", "confirms no commits")
		c.m2.after(datacheck.Rewind) // the next sample misses the damage
		c.m2.restart()
		c.m2.submit(datacheck.Verdict{})
		c.m2.want("failed unfit nosync", "")
		c.m2.after(datacheck.Copy)
		c.m2.want("passed", "")

		c.m2.submit(datacheck.Verdict{Findings: []datacheck.Finding{finding("a"), finding("b")}})
		c.m2.want("failed unfit nosync", "1 more")
		c.m2.submit(datacheck.Verdict{Intact: []datacheck.Proof{{Object: finding("a").Object}}})
		c.m2.want("failed unfit nosync", ", b:")
		c.m2.submit(datacheck.Verdict{Intact: []datacheck.Proof{{Object: finding("b").Object}}})
		c.m2.want("passed", "")
		if s, err := c.store.Load(c.Context(), "c/"); err != nil || len(s.Entries) != 0 {
			c.Errorf("the store has %d records (%v), want none", len(s.Entries), err)
		}
	})
}

func TestDamageIsClearedOnlyByMethodsThatFindIt(t *testing.T) {
	run(t, func(c *cluster) {
		for _, needs := range []datacheck.Methods{{Comparison: true}, {}, {AllIndexed: true}} {
			f := finding("t")
			f.Needs = needs
			c.m1.submit(datacheck.Verdict{Findings: []datacheck.Finding{f}})
		}
		c.m1.restart()
		passes := func(with datacheck.Methods) {
			c.m1.submit(datacheck.Verdict{Intact: []datacheck.Proof{{Object: finding("t").Object, With: with}}})
		}
		for _, with := range []datacheck.Methods{{}, {Comparison: true}, {AllIndexed: true, Checker: true}} {
			passes(with)
			c.m1.want("failed", "--heapallindexed")
		}
		passes(datacheck.Methods{Comparison: true, AllIndexed: true})
		c.m1.want("passed", "")
	})
}

func TestOutvotedMemberIsNotToldToDiscardItsRows(t *testing.T) {
	run(t, func(c *cluster) {
		f := finding("t")
		f.Outvoted = true
		c.m1.submit(datacheck.Verdict{Findings: []datacheck.Finding{f}})
		c.m1.want("failed", "m1 may have the only right rows")
		c.m1.submit(datacheck.Verdict{Findings: []datacheck.Finding{finding("t")}}) // its own pages are damaged
		c.m1.want("failed", "it is the primary")
	})
}

func TestFailureToCheckIsNotDamage(t *testing.T) {
	run(t, func(c *cluster) {
		c.with(func() {
			c.m2.report = func() (datacheck.Report, error) { return datacheck.Report{}, errors.New("too many clients") }
			c.m3.report = func() (datacheck.Report, error) {
				return datacheck.Report{Skipped: []datacheck.Finding{finding("locked")}}, nil
			}
		})
		c.m2.after(datacheck.Copy)
		c.m3.after(datacheck.Copy)
		c.m3.want("passed", "")
		c.pass(10 * time.Second)
		c.m2.want("inconclusive", "too many clients")
		c.with(func() { c.m2.report = nil })
		c.pass(time.Minute)
		c.m2.want("passed", "")
	})
}

func TestDamageOfThePrimaryDoesNotBlockCommits(t *testing.T) {
	run(t, func(c *cluster) {
		c.with(func() { c.m1.damaged = []string{"t"} })
		c.m2.after(datacheck.Copy, "t")
		c.m2.want("failed", "the primary has the same damage")
		c.m1.want("failed", "it is the primary")

		c.with(func() { c.primary = "m3" })
		c.m2.want("failed unfit", "")
		c.m1.after(datacheck.Copy)
		c.m2.want("failed unfit nosync", "")
	})
}

func TestStandbyCountsWhileThePrimaryCannotCheck(t *testing.T) {
	run(t, func(c *cluster) {
		c.m1.stop() // like a manager of an older release
		c.m2.after(datacheck.Copy, "t")
		c.m2.want("failed unfit", "not known to be intact")
	})
}

func TestUnreadableFilesCauseACheck(t *testing.T) {
	for _, name := range []string{"data-changed.json", "data-checked.json"} {
		run(t, func(c *cluster) {
			c.m2.stop()
			c.with(func() { c.m2.damaged = []string{"t"} })
			if err := os.WriteFile(filepath.Join(c.m2.dir, name), []byte("{\x00"), 0o600); err != nil {
				c.Fatal(err)
			}
			c.m2.start()
			c.m2.want("failed unfit nosync", "")
			c.m2.after(datacheck.Copy)
			c.m2.want("passed", "")
		})
	}
}
