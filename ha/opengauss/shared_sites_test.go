// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build unix

package opengauss_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/replconn"
	"github.com/gausskit/gausskit/respool"
)

// sites holds two clusters, each with its own storage.
type sites struct {
	north, south *sharers
	rows         *written
	plan         respool.Dual // set for real clusters only
}

// addresses returns the addresses of the cluster's members.
func (c *sharers) addresses() []string {
	var all []string
	for n := range len(c.hosts) {
		all = append(all, "127.0.0.1:"+strconv.Itoa(c.hosts[memberName(n)].cfg.Config.Port))
	}
	return all
}

// makeSites creates both clusters from the dual-cluster plan, or reuses those in
// $GAUSSKIT_TEST_POOL. It uses simulated programs if the real ones are unavailable.
func makeSites(t *testing.T, members int) sites {
	t.Helper()
	if realPrograms() && os.Getenv("GAUSSKIT_TEST_POOL") == "" {
		t.Skip("GAUSSKIT_TEST_POOL is not set")
	}
	base := sharedDir(t)
	s := sites{
		north: newSharers(t, filepath.Join(base, "north")), south: newSharers(t, filepath.Join(base, "south")),
		rows: &written{run: strconv.FormatInt(time.Now().UnixNano(), 36)},
	}
	if !realPrograms() {
		s.simulate(members)
		s.north.boots()
		return s
	}
	who, as := serverUser(t)
	kept := filepath.Join(base, "sites.json")
	text, err := os.ReadFile(kept)
	if err == nil {
		if err := json.Unmarshal(text, &s.plan); err != nil {
			t.Fatal(err)
		}
		s.north.use(s.plan.Primary)
		s.south.use(s.plan.Standby)
		if s.north.wasStandby() { // left in this state by the previous test
			s.north, s.south = s.south, s.north
			s.plan.Primary, s.plan.Standby = s.plan.Standby, s.plan.Primary
		}
		if s.north.wasStandby() {
			t.Fatalf("the last test has failed and left two standby clusters: remove %s, north and south beside it", kept)
		}
		s.north.boots()
		return s
	}
	d := respool.Dual{Mode: respool.Stream, SeparatePort: true, Primary: s.north.describe(members, who.Username), Standby: s.south.describe(members, who.Username)}
	d.Standby.Name = "d"
	for i := range d.Standby.Members {
		d.Standby.Members[i].ShmKey += 32
	}
	p, err := d.Plan()
	if err != nil {
		t.Fatal(err)
	}
	s.north.use(d.Primary)
	s.south.use(d.Standby)
	carryOut(t, p, as, func() {
		s.north.boots()
		s.north.status("a primary of north", whole)
	})
	if text, err = json.Marshal(d); err != nil {
		t.Fatal(err)
	}
	s.north.write(kept, string(text), 0o644)
	s.plan = d
	return s
}

// wasStandby reports whether the storage marks its database as part of a standby cluster.
func (c *sharers) wasStandby() bool {
	c.t.Helper()
	e, err := opengauss.NewShared(c.hosts[memberName(0)].cfg)
	if err != nil {
		c.t.Fatal(err)
	}
	o, err := e.Observe(c.t.Context())
	if err := errors.Join(err, e.Close()); err != nil {
		c.t.Fatal(err)
	}
	return o.Storage.Follows
}

// simulate creates both clusters with simulated programs. The south cluster's volume is a copy of
// the north cluster's.
func (s sites) simulate(members int) {
	s.north.t.Helper()
	for _, c := range []*sharers{s.north, s.south} {
		c.simulate(members)
		c.makeVolume(s.north)
	}
	for c, other := range map[*sharers]*sharers{s.north: s.south, s.south: s.north} {
		for _, h := range c.hosts {
			h.configure("ss_disaster_mode = stream\nsynchronous_standby_names = ''\n") // as in the dual-cluster plan
			for n := range members {
				channel := replconn.Channel{Local: endpoint(h), Remote: endpoint(other.hosts[memberName(n)])}
				h.configure(fmt.Sprintf("cross_cluster_replconninfo%d = '%s'\n", n+1, channel))
			}
		}
	}
}

func endpoint(h *host) replconn.Endpoint {
	return replconn.Endpoint{Host: replconn.HostFrom(netip.MustParseAddr("127.0.0.1")), Port: uint16(h.cfg.Config.Port)}
}

func (c *sharers) asSource(name string) *ha.Source {
	return &ha.Source{Cluster: name, Addresses: c.addresses()}
}

// follows waits until one member is the main standby and all others are standbys. It returns the
// main standby.
func (c *sharers) follows() (main ha.MemberID) {
	c.t.Helper()
	c.status("a main standby", func(s ha.ClusterStatus) bool {
		mains, others := 0, 0
		for _, m := range s.Members {
			switch {
			case !m.Alive:
			case m.Status.State == ha.StateMainStandby && m.Status.Role == ha.RoleMainStandby:
				main, mains = m.Name, mains+1
			case m.Status.State == ha.StateStandby && m.Status.Role == ha.RoleStandby:
				others++
			}
		}
		return s.Source != nil && s.Source.Streams && mains == 1 && mains+others == len(s.Members)
	})
	return main
}

// written tracks the rows whose commits were acknowledged. A reused cluster also contains rows from
// earlier runs.
type written struct {
	run   string
	tries int
	keys  []string
}

// add writes a row through a member.
func (w *written) add(h *host, what string) {
	h.c.t.Helper()
	key := w.run + " " + what
	h.writes(key)
	w.keys = append(w.keys, key)
}

// during writes rows through a member until the do function returns.
func (w *written) during(h *host, do func()) {
	ctx, stop := context.WithCancel(h.c.t.Context())
	done := make(chan []string)
	go func() {
		var keys []string
		pause := time.NewTicker(20 * time.Millisecond)
		defer pause.Stop()
		for ; ctx.Err() == nil; <-pause.C {
			w.tries++
			key := fmt.Sprintf("%s %d", w.run, w.tries)
			asked, cancel := context.WithTimeout(ctx, 2*time.Second)
			if h.insert(asked, key) == nil {
				keys = append(keys, key)
			}
			cancel()
		}
		done <- keys
	}()
	defer func() {
		stop()
		w.keys = append(w.keys, <-done...)
	}()
	do()
}

// areOn checks that a member's database contains all written rows.
func (w *written) areOn(h *host) {
	t := h.c.t
	t.Helper()
	there, err := h.rows(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, key := range w.keys {
		if !slices.Contains(there, key) {
			t.Errorf("%s lacks row %q, which was committed", h.name, key)
		}
	}
	t.Logf("%s has %d rows that were committed", h.name, len(w.keys))
}

// changePlaces performs a planned switchover between the clusters while clients write. It then
// writes to the new primary cluster and checks that no row is missing there.
func (s sites) changePlaces(from, to *sharers, key string) {
	t := from.t
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 4*from.wait)
	defer cancel()
	lead := from.status("a primary", func(s ha.ClusterStatus) bool { return s.Writable }).Primary
	began := time.Now()
	var answer ha.Answer
	var err error
	s.rows.during(from.hosts[lead], func() {
		answer, err = from.admin.FollowCluster(ctx, ha.FollowSpec{Source: *to.asSource("to"), Reason: "maintenance"})
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("it follows from %v on, after %v", answer.End, time.Since(began).Round(time.Millisecond))
	if _, err := to.admin.PromoteCluster(ctx, ha.PromoteClusterSpec{SourceStopped: true, UpTo: answer.End, Reason: "maintenance"}); err != nil {
		t.Fatal(err)
	}
	lead = to.status("a primary", func(s ha.ClusterStatus) bool { return s.Writable }).Primary
	s.rows.add(to.hosts[lead], key)
	t.Logf("the other one writes after %v", time.Since(began).Round(time.Millisecond))
	s.rows.areOn(to.hosts[lead])
	from.follows()
}
