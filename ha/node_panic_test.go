// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/hatest"
)

// bug panics at one named place, while it is active.
type bug struct {
	place  string
	active atomic.Bool
}

func (b *bug) at(place string) {
	if place == b.place && b.active.Load() {
		panic("bug in " + place)
	}
}

// plant passes all extension points of a member through the bug.
func (b *bug) plant(c *ha.Config) {
	e := c.Engine.(*engine)
	e.set(func(_ context.Context, call string) error {
		method, _, _ := strings.Cut(call, " ")
		b.at(method)
		return nil
	})
	c.Engine, c.Store = buggyEngine{e, b}, buggyStore{c.Store, b}
	c.Events.StateChanged = func(ha.StateChange) { b.at("event") }
	c.Hook = func(context.Context, ha.HookInfo) error {
		b.at("hook")
		return nil
	}
	c.Policy = func(x, y ha.Candidate) int {
		b.at("policy")
		return ha.DefaultPolicy(x, y)
	}
	c.TrustsClock = func() bool {
		b.at("clock")
		return true
	}
	c.CheckData = func(ha.Observation) ha.DataCheck {
		b.at("data check")
		return ha.DataCheck{}
	}
}

type buggyEngine struct {
	*engine
	bug *bug
}

func (e buggyEngine) Promote(ctx context.Context, spec ha.PromoteSpec) error {
	defer e.bug.at("after promote")
	return e.engine.Promote(ctx, spec)
}

func (e buggyEngine) SaveRecords(context.Context, string) error {
	e.bug.at("save records")
	return nil
}

func (buggyEngine) SavedRecords(context.Context) (string, error) { return "", nil }

type buggyStore struct {
	dcs.Store
	bug *bug
}

func (s buggyStore) Commit(ctx context.Context, txn dcs.Txn) (dcs.Revision, error) {
	defer s.bug.at("after commit")
	return s.Store.Commit(ctx, txn)
}

func (s buggyStore) KeepAlive(ctx context.Context, id dcs.LeaseID) error {
	s.bug.at("keepalive")
	return s.Store.KeepAlive(ctx, id)
}

func (s buggyStore) Watch(ctx context.Context, prefix string) <-chan dcs.Update {
	s.bug.at("watch")
	return s.Store.Watch(ctx, prefix)
}

// startNeighbour starts another cluster in the same process.
func (l *lab) startNeighbour() *ha.Node {
	server := hatest.NewServers().Server("n1")
	return l.start(ha.Config{Cluster: "c2", Name: "n1", Address: server.Address(), Engine: server, Store: l.store})
}

func (l *lab) hasPanicAlarm(place string) bool {
	return slices.ContainsFunc(l.status().ActiveAlarms(), func(a ha.Alarm) bool {
		return a.Code == ha.AlarmPanicRecovered && strings.Contains(a.Text, "panicked: bug in "+place)
	})
}

// TestPanicDuringASwitchover lets one extension point of all members panic for a minute. The lab
// checks throughout that at most one server is writable.
func TestPanicDuringASwitchover(t *testing.T) {
	harmless := []string{"event", "policy", "clock", "data check", "save records", "checkpoint"}
	for _, place := range append(harmless, "hook", "observe", "stop", "promote", "after promote", "after commit", "keepalive") {
		t.Run(place, func(t *testing.T) {
			inLab(t, func(l *lab) {
				b := &bug{place: place}
				core, logs := observer.New(zap.ErrorLevel)
				old := l.healthy(3, b.plant, func(c *ha.Config) {
					c.Settings.Durability.K, c.Logger = 1, zap.New(core)
				})
				neighbour := l.startNeighbour()
				l.write(old, "a")

				b.active.Store(true)
				switched := make(chan error, 1)
				go func() {
					ctx, cancel := context.WithTimeout(l.Context(), 50*time.Second)
					defer cancel()
					_, err := l.admin.Switchover(ctx, "")
					switched <- err
				}()
				l.pass(time.Minute)
				if err := <-switched; err != nil && slices.Contains(harmless, place) {
					l.Errorf("Switchover = %v, want nil", err)
				}
				if s := neighbour.Status(); !s.TakesWrites || s.Term != 1 || !s.Warnings.IsZero() {
					l.Errorf("the other cluster's status = %+v, want its first primary, without warnings", s)
				}

				b.active.Store(false)
				l.pass(time.Minute)
				l.has(l.settled(3), "a")
				if !l.hasPanicAlarm(place) {
					l.Errorf("alarms = %q, want one about the panic", l.status().Alarms())
				}
				reports := logs.FilterMessage("recovered from a panic").All()
				if len(reports) == 0 || len(reports) > 30 || !strings.Contains(reports[0].ContextMap()["stack"].(string), "node_panic_test.go") {
					l.Errorf("the log has %d reports, want a few, with the stack of the panic", len(reports))
				}
			})
		})
	}
}

func TestWatchIsRetriedAfterAPanic(t *testing.T) {
	inLab(t, func(l *lab) {
		b := &bug{place: "watch"}
		b.active.Store(true)
		l.members(2, b.plant)
		l.pass(5 * time.Second)
		b.active.Store(false)
		old := l.settled(2)
		if _, err := l.admin.Switchover(l.Context(), l.other(old)); err != nil || !l.hasPanicAlarm("watch") {
			l.Errorf("Switchover = %v with the alarms %q, want nil, and an alarm about the panic", err, l.status().Alarms())
		}
	})
}

func TestCloseReturnsAPanicOfTheEngine(t *testing.T) {
	for _, place := range []string{"stop", "release"} {
		inLab(t, func(l *lab) {
			b := &bug{place: place}
			node := l.nodes[l.healthy(1, b.plant)]
			b.active.Store(true)
			l.all = nil
			ctx, cancel := context.WithTimeout(l.Context(), time.Minute)
			defer cancel()
			if err := node.Close(ctx); err == nil || !strings.Contains(err.Error(), "the engine panicked: bug in "+place) {
				l.Errorf("Close with a panic in %s = %v, want that panic", place, err)
			}
		})
	}
}

func TestAdminReturnsAPanicOfTheStore(t *testing.T) {
	_, err := ha.NewAdmin(struct{ dcs.Store }{}, "c1", "test").Status(t.Context())
	if !errors.Is(err, dcs.ErrUnavailable) || !strings.Contains(err.Error(), "the store panicked") {
		t.Errorf("Status = %v, want ErrUnavailable with the panic", err)
	}
}
