// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package clustergen_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/topology/monitor"
	"github.com/gausskit/gausskit/ha/topology/recovery"
	"github.com/gausskit/gausskit/internal/testinfra/rowtest"
)

// judgePrediction checks that the prediction is as good as the cluster allows. Otherwise, a monitor
// that refuses everything would pass.
func (r *trial) judgePrediction(p prediction) {
	candidates := r.count(func(o oddity) bool { return !o.unfit && !o.silent && !(o.slow && r.fault == switchover) })
	voices := r.count(func(o oddity) bool { return !o.silent })
	excused := candidates == 0 || r.any(func(p placement) bool { return p.blocks })
	if p.Refusal != "" {
		if !excused {
			r.t.Errorf("the cluster has a healthy candidate, but the prediction is a refusal: %s", p.Refusal)
		}
		return
	}
	if p.CommitsBlocked && !excused && voices > 1 {
		r.t.Errorf("%d replicas can acknowledge commits, but commits are predicted to block: %q", voices, p.Risks)
	}
	if !p.NoLoss && (!r.lossy() || r.fault == switchover) {
		r.t.Errorf("nothing needs to be lost, but the prediction is %q", p.Risks)
	}
	if p.Unfenced && !r.any(func(p placement) bool { return p.unfenced }) {
		r.t.Errorf("the old primary can be kept read-only, but the prediction is %q", p.Risks)
	}
	for _, o := range r.placed {
		if !strings.Contains(fmt.Sprint(p), o.announces) {
			r.t.Errorf("the prediction does not mention %q: %+v", o.announces, p)
		}
	}
}

// judgeOutcome compares a finished change of primary with its prediction.
func (r *trial) judgeOutcome(before monitor.Cluster, p prediction, record *recovery.Record) {
	target := record.Plan.Target
	server := slices.Index(r.address, target)
	if target != p.Target && !slices.Contains(p.Alternatives, target) {
		r.t.Errorf("%s was promoted, but the prediction was %s or one of %q", target, p.Target, p.Alternatives)
	}
	if o := r.of(server); o.unfit {
		r.t.Errorf("%s was promoted despite its oddity %s", target, o.name)
	}
	if p.NoLoss && !record.Plan.NoLoss {
		r.t.Errorf("the prediction was no loss, but the result is %q", record.Plan.Risks)
	}
	mentions := func(risks []string, address string) bool {
		return address != r.address[0] && strings.Contains(strings.Join(risks, " "), address)
	}
	for _, e := range record.Log {
		r.t.Logf("%6d ms  %s", e.At.Sub(record.Started).Milliseconds(), e.Text)
		// Beside a fence hook, the monitor waits only briefly for the old primary's host, and says so.
		slowHost := strings.HasPrefix(e.Text, "store a fence") && strings.Contains(e.Error, context.DeadlineExceeded.Error())
		if slowHost && strings.Contains(strings.Join(p.Notes, " "), "unreachable or slow") {
			continue
		}
		if e.Error != "" && !slices.ContainsFunc(r.address, func(a string) bool { return a != target && strings.Contains(e.Text, a) && mentions(p.Risks, a) }) {
			r.t.Errorf("the prediction has no warning about this step: %s: %s", e.Text, e.Error)
		}
	}
	r.judgeCommits(server, p)
	for i, address := range r.address {
		attached := before.Snapshot.Member(address).Receiving() || (i == 0 && r.fault == switchover)
		// An odd replica that has received an unacknowledged commit may be left out.
		excused := mentions(p.Risks, address) || (r.of(i).unfit && mentions(record.Plan.Risks, address))
		if i == server || !attached || excused {
			continue
		}
		r.await("replication to "+address, func(v monitor.Cluster) bool {
			m := v.Snapshot.Member(address)
			return m.Receiving() && m.Parent != r.address[0] && (m.Upstream.Applying || r.of(i).unfit)
		})
	}
}

// judgeCommits checks whether the new primary acknowledges commits.
func (r *trial) judgeCommits(server int, p prediction) {
	timeout := patience
	if p.CommitsBlocked {
		timeout = time.Second // a commit that is merely slow goes unnoticed, but cannot fail the test
	}
	ctx, cancel := context.WithTimeout(r.t.Context(), timeout)
	defer cancel()
	err := r.client.Write(ctx, r.insertOn(server))
	if (err != nil) != p.CommitsBlocked {
		r.t.Fatalf("a commit on the new primary returned %v, but the prediction was %+v", err, p)
	}
}

// judgeRows checks that the new primary has the given acknowledged rows.
func (r *trial) judgeRows(primary string, safe []int64) {
	rows, err := r.servers.rows(r.t.Context(), slices.Index(r.address, primary))
	if err != nil {
		r.t.Fatal(err)
	}
	all := r.client.Rows()
	r.t.Logf("rows: %d acknowledged, %d lost", len(all), len(rowtest.Absent(all, rows)))
	if lost := rowtest.Absent(safe, rows); len(lost) > 0 {
		r.t.Errorf("%d acknowledged rows were lost without a warning, the first of them %d", len(lost), lost[0])
	}
}
