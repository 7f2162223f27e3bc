// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package clustergen_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/monitor"
	"github.com/gausskit/gausskit/ha/topology/recovery"
	"github.com/gausskit/gausskit/internal/testinfra/monitortest"
	"github.com/gausskit/gausskit/internal/testinfra/rowtest"
)

const (
	name     = "untidy"
	patience = 30 * time.Second
)

// prediction is the part of a plan that a trial checks. It is read from JSON, so that the generator
// also compiles with releases that lack some of the fields.
type prediction struct {
	Target, Refusal                    string
	Alternatives, Risks, Doubts, Notes []string
	NoLoss                             bool `json:"no_loss"`
	CommitsBlocked                     bool `json:"commits_blocked"`
	Unfenced                           bool
}

func (r *trial) read(plan *recovery.Plan) (p prediction) {
	text, err := json.Marshal(plan)
	if err = errors.Join(err, json.Unmarshal(text, &p)); err != nil {
		r.t.Fatal(err)
	}
	return p
}

// verdict is the part of a prediction that stays the same while clients write.
func (p prediction) verdict() string {
	candidates := slices.Sorted(slices.Values(append([]string{p.Target}, p.Alternatives...)))
	return fmt.Sprint(p.Refusal != "", candidates, p.NoLoss, p.CommitsBlocked, p.Unfenced, len(p.Doubts))
}

// trial is one cluster with its monitor, and a client that keeps writing to the first primary.
type trial struct {
	scenario
	t       *testing.T
	servers cluster
	address []string
	monitor *monitor.Monitor
	checks  []func() error
	client  *rowtest.Group
}

func run(t *testing.T, e engine, s scenario) {
	t.Parallel()
	t.Log("scenario:", s)
	r := &trial{scenario: s, t: t, servers: e.start(t, s.layout)}
	r.address = r.servers.addresses()
	r.apply(false)
	r.startMonitor()
	r.apply(true)
	r.startClient()
	r.await("the client's first rows", func(monitor.Cluster) bool { return r.client.Len() >= 10 })
	safe := r.client.Rows() // these rows are too old to count as in transit
	before, p := r.predict()

	var record *recovery.Record
	if r.fault == switchover {
		p, record = r.switchOver()
	} else {
		record = r.failOver(before, p)
	}
	t.Logf("prediction: %+v", p)
	r.judgePrediction(p)
	if record == nil {
		t.Log("outcome: refused, as predicted")
		return
	}
	t.Logf("outcome: promoted %s after %v", record.Plan.Target, record.Ended.Sub(record.Started).Round(time.Millisecond))
	r.judgeOutcome(before, p, record)
	if p.NoLoss {
		safe = r.client.Rows()
	}
	r.bringBack()
	r.client.Stop()
	if p.NoLoss && !p.Unfenced {
		safe = r.client.Rows()
	}
	r.judgeRows(record.Plan.Target, safe)
	for _, check := range r.checks {
		if err := check(); err != nil {
			t.Error(err)
		}
	}
}

func (r *trial) apply(late bool) {
	for _, p := range r.placed {
		if p.late != late || p.apply == nil {
			continue
		}
		if check := p.apply(r.servers, p.server); check != nil {
			r.checks = append(r.checks, check)
		}
	}
}

func (r *trial) lossy() bool { return r.any(func(p placement) bool { return p.lossy }) }

func (r *trial) startMonitor() {
	s := monitor.Settings{
		Clusters: []monitor.ClusterSettings{{Name: name, Seeds: r.address, Recover: true}},
		Poll:     monitor.Poll{Timeout: 3 * time.Second},
		Recovery: monitor.Recovery{Interval: 150 * time.Millisecond, ReconnectTimeout: 2 * time.Second},
	}
	if r.lossy() { // the trial fences such a primary by leaving it dead
		s.Hooks.Fence = []recovery.Hook{{Run: []string{"/bin/true"}}}
	}
	for _, p := range r.placed {
		if p.rule != "" {
			s.Members = append(s.Members, monitor.MemberSettings{Address: r.address[p.server], Promotion: p.rule})
		}
	}
	r.monitor = monitortest.Start(r.t, monitor.Config{
		Settings: s, Drivers: []topology.Driver{r.servers.driver()}, Logger: zaptest.NewLogger(r.t, zaptest.Level(zap.InfoLevel)),
	})
	r.await("all members", func(v monitor.Cluster) bool { return v.Up >= len(r.address) })
}

func (r *trial) startClient() {
	r.client = rowtest.NewGroup(r.t.Context())
	r.t.Cleanup(r.client.Stop)
	r.client.Go(15*time.Millisecond, r.insertOn(0))
}

func (r *trial) insertOn(server int) rowtest.Insert {
	return func(ctx context.Context, n int64) error { return r.servers.write(ctx, server, n) }
}

// await waits for a poll that begins after the call and satisfies a condition.
func (r *trial) await(what string, holds func(monitor.Cluster) bool) monitor.Cluster {
	r.t.Helper()
	for since, timeout := time.Now(), time.After(patience); ; {
		changed := r.monitor.Changed()
		v, _ := r.monitor.Cluster(name) // the cluster is always configured
		if v.Snapshot.Taken.After(since) && holds(v) {
			return v
		}
		select {
		case <-changed:
		case <-timeout:
			r.t.Fatalf("timeout waiting for %s: %+v\nproblems: %+v\nrunning: %+v", what, v.Summary, v.Problems, v.Running)
		}
	}
}

// predict returns the cluster and its prediction once three polls in a row have agreed.
func (r *trial) predict() (v monitor.Cluster, p prediction) {
	for same, last := 0, ""; same < 3; same++ {
		v = r.await("a prediction", func(v monitor.Cluster) bool { return v.Failover != nil })
		if p = r.read(v.Failover); p.verdict() != last {
			same, last = 0, p.verdict()
		}
	}
	for code, applies := range map[topology.Code]bool{
		"failover-blocked": p.Refusal != "", "failover-at-risk": len(p.Doubts) > 0, "failover-blocks-commits": p.CommitsBlocked, "failover-unfenced": p.Unfenced,
	} {
		if reported := slices.ContainsFunc(v.Problems, func(q topology.Problem) bool { return q.Code == code }); reported != applies {
			r.t.Errorf("the problem %s is reported: %v, want %v, because the prediction is %+v", code, reported, applies, p)
		}
	}
	return v, p
}

// failOver injects the fault, and returns the record of the failover, or nil if there was none.
func (r *trial) failOver(before monitor.Cluster, p prediction) *recovery.Record {
	witness := slices.ContainsFunc(before.Snapshot.Children(r.address[0]), func(m *topology.Member) bool { return m.Address != p.Target && m.Receiving() })
	if r.lossy() || p.Refusal != "" || (r.fault == stall && !witness) {
		r.fault = crash
	}
	switch r.fault {
	case freeze:
		r.servers.freeze(0)
	case stall:
		resume := r.servers.stall(slices.Index(r.address, p.Target))
		for range 2 {
			r.await("a gap", func(v monitor.Cluster) bool {
				return !v.Snapshot.Member(p.Target).Received.Contains(v.Snapshot.Member(r.address[0]).Received)
			})
		}
		r.servers.kill(0)
		resume()
	default:
		r.servers.kill(0)
	}
	mayRefuse := p.Refusal != "" || (len(p.Doubts) > 0 && r.any(func(p placement) bool { return p.withholds }))
	var record *recovery.Record
	blocked := 0
	v := r.await("a failover or its refusal", func(v monitor.Cluster) bool {
		history, _ := r.monitor.As("test").History(r.t.Context(), name, 0) // the store is in memory
		if i := slices.IndexFunc(history, func(h recovery.Record) bool { return h.Plan.Request.Operation == recovery.Failover }); i >= 0 {
			record = &history[i]
		}
		dead := !v.Snapshot.Member(r.address[0]).Up() && v.Failover != nil
		if blocked++; !dead || v.Failover.Refusal == "" || (!mayRefuse && !strings.HasPrefix(v.Blocked, "failover")) {
			blocked = 0
		}
		return record != nil || blocked > 8
	})
	switch promoted := record != nil && record.Outcome == recovery.Done; {
	case promoted && p.Refusal != "":
		r.t.Fatalf("%s was promoted, but the prediction was a refusal: %s", record.Plan.Target, p.Refusal)
	case promoted:
		return record
	case !mayRefuse:
		r.t.Fatalf("no failover, although the prediction was %+v\nblocked: %s\nrecord: %+v", p, v.Blocked, record)
	}
	return nil
}

// switchOver returns the plan of a switchover, and its record unless it was refused.
func (r *trial) switchOver() (p prediction, record *recovery.Record) {
	client, request := r.monitor.As("test"), recovery.Request{Operation: recovery.Switchover}
	for attempt := 0; ; attempt++ { // an automatic repair may be running
		r.await("an idle monitor", func(v monitor.Cluster) bool { return v.Running == nil })
		plan, err := client.Plan(r.t.Context(), name, request)
		if err != nil {
			r.t.Fatal(err)
		}
		if strings.HasPrefix(plan.Refusal, "another operation is running") { // this is not yet the plan
			attempt--
			continue
		}
		id, err := client.Start(r.t.Context(), name, request, plan.State)
		if p = r.read(&plan); err != nil && attempt < 3 {
			continue
		} else if err != nil && p.Refusal != "" {
			return p, nil
		}
		done, errAwait := client.Await(r.t.Context(), id, nil)
		if err != nil || errAwait != nil || done.Outcome != recovery.Done {
			r.t.Fatalf("the switchover has failed, although the plan was %+v: %v %v %+v", p, err, errAwait, done)
		}
		return p, &done
	}
}

// bringBack lets the old primary return while its client keeps writing, until the monitor has dealt
// with it.
func (r *trial) bringBack() {
	switch r.fault {
	case reboot:
		r.servers.restart(0)
	case freeze:
		r.servers.thaw(0)
	default:
		return
	}
	r.await("a fence or a rejoin", func(v monitor.Cluster) bool {
		old := v.Snapshot.Member(r.address[0])
		return old.Up() && !old.Writable && v.Running == nil
	})
}
