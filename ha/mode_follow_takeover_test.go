// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
)

// released is an engine written against the first release. It forwards the optional interfaces that
// existed then, and treats an empty Upstream as no upstream.
type released struct {
	ha.Engine
	ha.SyncSetter
	ha.PeerAsker
	ha.SourceFinder

	told    atomic.Int32 // number of calls that used a field unknown to the first release
	waits   atomic.Int32 // number of times a standby was started without an upstream
	orders  atomic.Int32
	untaken atomic.Bool // the Untaken value that Observe returns
}

var errTheirs = errors.New("the server is another tool's")

func (e *released) hear(up ha.Upstream) error {
	e.orders.Add(1)
	if up.TakeOver {
		e.told.Add(1)
	}
	if e.untaken.Load() {
		return errTheirs
	}
	return nil
}

func (e *released) Observe(ctx context.Context) (ha.Observation, error) {
	o, err := e.Engine.Observe(ctx)
	if e.untaken.Load() && o.Running {
		o.Untaken, o.Unfit = true, errTheirs.Error()
	}
	return o, err
}

func (e *released) Start(ctx context.Context, spec ha.StartSpec) error {
	if spec.Mode == ha.StartStandby && spec.Upstream == (ha.Upstream{}) {
		e.waits.Add(1)
	}
	if err := e.hear(spec.Upstream); err != nil {
		return err
	}
	return e.Engine.Start(ctx, spec)
}

func (e *released) Follow(ctx context.Context, up ha.Upstream) error {
	if err := e.hear(up); err != nil {
		return err
	}
	return e.Engine.Follow(ctx, up)
}

func (e *released) Detach(ctx context.Context) error {
	if err := e.hear(ha.Upstream{}); err != nil {
		return err
	}
	return e.Engine.Detach(ctx)
}

func (e *released) Promote(ctx context.Context, spec ha.PromoteSpec) error {
	if err := e.hear(ha.Upstream{}); err != nil {
		return err
	}
	return e.Engine.Promote(ctx, spec)
}

func (e *released) Rejoin(ctx context.Context, spec ha.RejoinSpec) error {
	if err := e.hear(spec.Upstream); err != nil {
		return err
	}
	return e.Engine.Rejoin(ctx, spec)
}

func (e *released) AskPeer(ctx context.Context, up ha.Upstream) error {
	if err := e.hear(up); err != nil {
		return err
	}
	return e.PeerAsker.AskPeer(ctx, up)
}

// noPeers is a stub that never contacts another server.
type noPeers struct{}

func (noPeers) AskPeer(context.Context, ha.Upstream) error { return nil }

// secondSite starts two members with first-release engines. They follow a single-server cluster, and
// secondSite waits until both stream.
func (l *lab) secondSite() (main ha.MemberID, engines map[ha.MemberID]*released) {
	l.Helper()
	north := l.servers.Server("n1")
	n, err := ha.Start(l.Context(), ha.Config{Cluster: "north", Name: "n1", Address: north.Address(), Engine: north, Store: memory.New()})
	if err != nil {
		l.Fatal(err)
	}
	l.all = append(l.all, n)
	l.eventually(time.Minute, "a primary of the first site", north.Writable)
	engines = map[ha.MemberID]*released{}
	l.members(2, func(cfg *ha.Config) {
		server := l.servers.Server(cfg.Name)
		engines[cfg.Name] = &released{Engine: server, SyncSetter: server, PeerAsker: noPeers{}, SourceFinder: server}
		cfg.Engine, cfg.Source = engines[cfg.Name], &ha.Source{Cluster: "north", Addresses: []string{north.Address()}}
	})
	l.eventually(time.Minute, "a standby cluster that streams", func() bool {
		s := l.status()
		if s.Source == nil || s.Source.Main == "" {
			return false
		}
		main = s.Source.Main
		for _, m := range s.Members {
			if !m.Status.Streaming {
				return false
			}
		}
		return len(s.Members) == 2
	})
	return main, engines
}

// TestEngineOfTheFirstRelease checks that an engine that is not a ServerTaker never receives
// Upstream.TakeOver. Such an engine relies on a completely empty Upstream when a standby cluster
// has no source.
func TestEngineOfTheFirstRelease(t *testing.T) {
	inLab(t, func(l *lab) {
		main, engines := l.secondSite()
		l.servers.Server("n1").Freeze()
		l.eventually(time.Minute, "the loss of the first site", func() bool { return l.status().Source.Status.Lost != 0 })
		l.servers.Server(main).Kill()
		l.eventually(time.Minute, "a start for nobody", func() bool { return engines[main].waits.Load() > 0 })
		l.eventually(time.Minute, "the promotion of the second site", func() bool {
			_, err := l.admin.PromoteCluster(l.Context(), ha.PromoteClusterSpec{Force: true})
			return err == nil
		})
		l.settled(2)
		for name, e := range engines {
			if n := e.told.Load(); n > 0 {
				t.Errorf("%s was passed a field that its release does not know, %d times", name, n)
			}
		}
	})
}

// TestEngineCannotTakeOver checks that an engine that is not a ServerTaker leaves a server
// unchanged if another tool configured it. The member's status gives the reason, and nothing is
// retried endlessly.
func TestEngineCannotTakeOver(t *testing.T) {
	inLab(t, func(l *lab) {
		_, engines := l.secondSite()
		for _, e := range engines {
			e.untaken.Store(true)
		}
		const why = "this member's engine cannot take it over"
		l.eventually(time.Minute, "members that say why", func() bool {
			for _, m := range l.status().Members {
				if !strings.Contains(m.Status.Problem, why) || !strings.Contains(l.nodes[m.Name].Status().Problem, why) {
					return false
				}
			}
			return strings.Contains(strings.Join(l.status().Alarms(), "\n"), why)
		})
		before := map[ha.MemberID]int32{}
		for name, e := range engines {
			before[name] = e.orders.Load()
		}
		l.pass(5 * time.Minute)
		_, err := l.admin.PromoteCluster(l.Context(), ha.PromoteClusterSpec{Force: true})
		if err == nil || !strings.Contains(err.Error(), why) {
			t.Errorf("promotion of the cluster = %v, want an error with %q", err, why)
		}
		for name, e := range engines {
			if n := e.orders.Load() - before[name]; n > 0 {
				t.Errorf("%s: %d orders to a server that stays as it is", name, n)
			}
		}
	})
}
