// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"errors"
	"strings"
	"testing"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/memory"
)

// foundServer is an engine that supports only observation.
type foundServer struct {
	Engine
	managed bool
	seen    ha.Observation
}

func (s foundServer) IsUnmanaged() bool { return !s.managed }

func (s foundServer) Observe(context.Context) (ha.Observation, error) { return s.seen, nil }

type unreachableStore struct{ dcs.Store }

func (unreachableStore) Load(context.Context, string) (dcs.Snapshot, error) {
	return dcs.Snapshot{}, &dcs.UnavailableError{Op: "load"}
}

func TestAdoptionWaitsUntilItIsSafe(t *testing.T) {
	primary := ha.Observation{Running: true, Answers: true, Writable: true}
	standby := ha.Observation{Running: true, Answers: true, Streaming: true}
	for name, tt := range map[string]struct {
		server    foundServer
		store     dcs.Store
		standbyOf *ha.Source
		want      string
	}{
		"a primary":                  {server: foundServer{seen: primary}, store: memory.New()},
		"a stopped server":           {store: unreachableStore{}},
		"a managed primary":          {server: foundServer{seen: primary, managed: true}, store: unreachableStore{}},
		"a standby of another site":  {server: foundServer{seen: standby}, store: memory.New(), standbyOf: &ha.Source{}},
		"no store":                   {server: foundServer{seen: primary}, store: unreachableStore{}, want: "the store is unreachable"},
		"a running CM":               {server: foundServer{seen: ha.Observation{Running: true, Answers: true, Writable: true, OtherManager: "CM"}}, store: memory.New(), want: "CM is still connected"},
		"no login":                   {server: foundServer{seen: ha.Observation{Running: true, Problem: "rejected"}}, store: memory.New(), want: "rejected"},
		"a standby before a primary": {server: foundServer{seen: standby}, store: memory.New(), want: "start the primary's manager"},
	} {
		t.Run(name, func(t *testing.T) {
			c := &Config{Cluster: "orders", Name: "m1", StandbyOf: tt.standbyOf}
			a := c.adoption(tt.server, tt.store, zap.NewNop())
			got := a.blocker(t.Context())
			if !strings.Contains(got, tt.want) || (got == "") != (tt.want == "") {
				t.Errorf("the reason to wait is %q, want %q", got, tt.want)
			}
			if tt.want == "" {
				return
			}
			stopped, stop := context.WithCancel(t.Context())
			stop()
			if err := a.await(stopped); !errors.Is(err, errNotAdopted) {
				t.Errorf("after a signal: %v; want errNotAdopted", err)
			}
		})
	}
}

func TestCascadeStandbyWaitsForItsParent(t *testing.T) {
	c := &Config{Tags: ha.Tags{Cascade: true}}
	a := c.adoption(nil, nil, nil)
	seen := &ha.Observation{Role: ha.RoleCascade, Streaming: true}
	st := &ha.ClusterStatus{Term: 1, Primary: "m1", Members: []ha.MemberReport{{Name: "m1", Alive: true}, {Name: "m2", Alive: true}}}
	if why := a.upstreamBlocker(seen, st); !strings.Contains(why, "start that standby's manager") {
		t.Errorf("before a standby streams: %q; want the text \"start that standby's manager\"", why)
	}
	st.Members[1].Status.Streaming, st.Members[1].Status.Upstream = true, "m1"
	if why := a.upstreamBlocker(seen, st); why != "" {
		t.Errorf("with a parent: %q; want \"\"", why)
	}
}
