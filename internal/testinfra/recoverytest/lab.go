// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

// Package recoverytest checks the monitor against a real cluster of any database. It injects faults
// while clients write, waits for the repair, and verifies that every acknowledged write survives.
package recoverytest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/monitor"
	"github.com/gausskit/gausskit/ha/topology/recovery"
	"github.com/gausskit/gausskit/internal/testinfra/rowtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// Cluster is a running cluster with a primary and three replicas. Every commit waits for an
// acknowledgement from any one of the replicas. The primary has an empty table into which the Write
// function inserts rows.
type Cluster struct {
	Addresses []string
	Driver    topology.Driver // must support rejoining or rebuilding a former primary
	// Start restarts a killed server with its existing configuration, as systemd would.
	Kill, Start, Freeze, Thaw func(address string)
	// Write commits a row on one server as an ordinary user. It returns nil only if the server
	// acknowledged the commit. Calls for one address are sequential.
	Write func(ctx context.Context, address string, id int64) error
	// Rows returns all rows of one server.
	Rows func(ctx context.Context, address string) ([]int64, error)
	// Tune changes the monitors' settings. It may be nil.
	Tune func(*monitor.Settings)
}

// Overloaded adjusts the monitor settings so that healthy servers do not appear unresponsive on a
// busy test machine. Use it as the Tune field of a [Cluster].
func Overloaded(s *monitor.Settings) {
	s.Poll.Timeout = 5 * time.Second
	s.Recovery.Interval = time.Second
	s.Lease = 15 * time.Second
	s.Recovery.ReconnectTimeout, s.Recovery.StepTimeout = 3*time.Second, time.Minute
}

// Name is the name of the cluster in the monitors.
const Name = "lab"

// Lab is a cluster with two monitors, and with one client for each server. Each client keeps trying
// to write to its own server, so the test detects any commit that a second primary acknowledges.
type Lab struct {
	Cluster
	t        testing.TB
	store    *memory.Store
	monitors []*instance
	started  int
	clients  *rowtest.Group
}

type instance struct {
	*monitor.Monitor
	stop func()
}

type write struct {
	address string
	acked   time.Time
}

// New starts the monitors and the clients, and waits until the cluster is healthy.
func New(t testing.TB, c Cluster) *Lab {
	l := &Lab{Cluster: c, t: t, store: memory.New(), clients: rowtest.NewGroup(context.Background())}
	t.Cleanup(func() {
		l.clients.Stop()
		for _, m := range l.monitors {
			m.stop()
		}
		_ = l.store.Close() // cannot fail
	})
	l.monitors = []*instance{l.startMonitor(), l.startMonitor()}
	for _, address := range c.Addresses {
		l.clients.GoTo(ha.MemberID(address), 10*time.Millisecond, 40*time.Millisecond, func(ctx context.Context, n int64) error {
			return l.Write(ctx, address, n)
		})
	}
	l.Settle()
	return l
}

// startMonitor starts a monitor with the default timing and no cool-down periods.
func (l *Lab) startMonitor() *instance {
	const brief = 10 * time.Millisecond
	settings := monitor.Settings{
		Clusters: []monitor.ClusterSettings{{Name: Name, Seeds: l.Addresses, Recover: true, Rebuild: true}},
		Recovery: monitor.Recovery{CoolDown: monitor.CoolDown{Failover: brief, Repair: brief, Rejoin: brief}},
	}
	if l.Tune != nil {
		l.Tune(&settings)
	}
	l.started++
	name := fmt.Sprint("monitor", l.started)
	m, err := monitor.New(monitor.Config{
		Settings: settings, Store: l.store, Drivers: []topology.Driver{l.Driver}, Name: name,
		Logger: zaptest.NewLogger(l.t, zaptest.Level(zap.InfoLevel)).Named(name),
	})
	if err != nil {
		l.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { m.Run(ctx) })
	return &instance{m, func() { cancel(); running.Wait() }}
}

// firstWrite waits until a write that was sent after the given time is acknowledged. It ignores
// writes to the server named by the "except" argument.
func (l *Lab) firstWrite(since time.Time, except string) (first write) {
	l.t.Helper()
	testkit.Eventually(l.t, func() error {
		acks, began := l.clients.Snapshot(), l.clients.Began
		i := slices.IndexFunc(acks, func(a rowtest.Ack) bool { return began.Add(a.When.From).After(since) && string(a.Member) != except })
		if i < 0 {
			return fmt.Errorf("no write was acknowledged: %+v", l.view().Summary)
		}
		first = write{string(acks[i].Member), began.Add(acks[i].When.To)}
		return nil
	})
	return first
}

// Active returns the active monitor.
func (l *Lab) Active() *monitor.Monitor {
	for _, m := range l.monitors {
		if m.Status().Active {
			return m.Monitor
		}
	}
	return l.monitors[0].Monitor
}

func (l *Lab) view() monitor.Cluster {
	v, _ := l.Active().Cluster(Name) // the cluster is always configured
	return v
}

// Settle waits until all servers form one healthy replication tree that accepts writes and could
// fail over without data loss. It then checks that the primary has every acknowledged write, and
// returns the monitor's view of the cluster.
func (l *Lab) Settle() (v monitor.Cluster) {
	l.t.Helper()
	since := l.firstWrite(time.Now(), "").acked
	testkit.Eventually(l.t, func() error {
		for _, m := range l.monitors {
			v, _ = m.Cluster(Name)
			if err := healthy(&v, since); err != nil {
				return fmt.Errorf("%s: %w; %+v %+v", m.Status().Name, err, v.Summary, v.Problems)
			}
		}
		return nil
	})
	acks := l.clients.Snapshot()
	rows, err := l.Rows(l.t.Context(), v.Primary)
	if err != nil {
		l.t.Fatal(err)
	}
	slices.Sort(rows)
	if lost := l.clients.Compare(acks, rows); len(lost) > 0 {
		at := l.clients.Began.Add(lost[0].When.To)
		l.t.Fatalf("%s acknowledged write %d at %s, and the primary %s lacks it", lost[0].Member, lost[0].N, at.Format(time.StampMilli), v.Primary)
	}
	return v
}

func healthy(v *monitor.Cluster, since time.Time) error {
	switch {
	case v.Snapshot.Taken.Before(since) || v.Primary == "":
		return errors.New("no recent poll")
	case v.Running != nil:
		return fmt.Errorf("an operation is running: %+v", *v.Running)
	case !v.Failover.NoLoss:
		return fmt.Errorf("a failover would not be lossless: %s %q", v.Failover.Refusal, v.Failover.Risks)
	}
	for i := range v.Snapshot.Members {
		m := &v.Snapshot.Members[i]
		if serves := m.Address == v.Primary && m.Up() && m.Writable; !serves && !m.Replicating() {
			return fmt.Errorf("%s neither accepts writes nor replicates", m.Address)
		}
	}
	return nil
}

// Do runs an operation, and fails the test unless it succeeds.
func (l *Lab) Do(request recovery.Request) recovery.Record {
	l.t.Helper()
	client := l.monitors[0].As("test")
	id, err := client.Start(l.t.Context(), Name, request, "")
	if err != nil {
		l.t.Fatalf("cannot start %+v: %v", request, err)
	}
	r, err := client.Await(l.t.Context(), id, nil)
	if err != nil || r.Outcome != recovery.Done {
		l.t.Fatalf("operation %+v = %+v, %v; want Done", request, r, err)
	}
	return r
}
