// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package inplace

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/format/quote"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/message/cause"
	"github.com/gausskit/gausskit/internal/message/readiness"
)

// This file has what an operator is told about a round that does not finish by itself. The alarms state only the
// cause, and their remedy is "gausskit restore --status", which shows the advice.

// patience is how long a member may be without a node before its host counts as possibly lost.
const patience = 30 * time.Second

// advice returns the next commands for a verdict, or "".
func (s *state) advice(v verdict) string {
	switch {
	case v.failure != "":
		text := "Run gausskit restore --to for another attempt"
		if len(s.Formers) > 0 {
			text += ", or gausskit restore --undo for the former database"
		}
		return text + ". The keys of setup.restore apply only to a restore by hand; see " + byHand
	case len(v.silent) == 0:
		return ""
	}
	return fmt.Sprintf("Check that the manager of %s runs. If its host is lost, power it off, and run: %s --without %s",
		join(v.silent), s.command(), strings.ReplaceAll(join(v.silent), " ", ""))
}

// command returns the command line that has requested the round.
func (r *Record) command() string {
	if r.Action == Undo {
		return "gausskit restore --undo"
	}
	to := "latest"
	if !r.Target.Time.IsZero() {
		to = quote.Shell(r.Target.String())
	}
	return fmt.Sprintf("gausskit restore --to %s --archive %s", to, r.Target.Archive)
}

// alarms holds the texts of [ha.AlarmRestoring], [readiness.RestoreStalled] and [readiness.RestoreAbsent].
type alarms struct{ waiting, stalled, absent string }

// alarmsOf returns the alarms of a member whose node runs. late is true if the restorer has had no node for a while.
func (r *Record) alarmsOf(self ha.MemberID, s *ha.ClusterStatus, late bool) (a alarms) {
	var absent []ha.MemberID
	for _, m := range r.Members {
		if m.Absent && reportOf(s, m.Name).Name == "" {
			absent = append(absent, m.Name)
		}
	}
	if absent != nil && len(s.Members) < len(r.Members) && s.Primary == self { // a member of another name may have replaced one
		a.absent = fmt.Sprintf("gausskit restore has continued without %s, which has yet to join the current database", join(absent))
	}
	if r.Phase != Restoring || s.SystemID != "" {
		return a
	}
	switch restorer := reportOf(s, r.Restorer); {
	case restorer.Alive && restorer.Status.ProblemCode == cause.ActionFailed:
		a.stalled = fmt.Sprintf("the restore to %s cannot continue, because it has failed on %s", r.Target, r.Restorer)
	case r.Restorer == self: // its engine reports the progress
	case late:
		a.stalled = fmt.Sprintf("the restore to %s cannot continue, because the manager of %s is not running", r.Target, r.Restorer)
	default:
		a.waiting = fmt.Sprintf("restoring a backup: waiting for %s, which gausskit restore has chosen", r.Restorer)
	}
	return a
}

func reportOf(s *ha.ClusterStatus, name ha.MemberID) ha.MemberReport {
	if i := slices.IndexFunc(s.Members, func(m ha.MemberReport) bool { return m.Name == name }); i >= 0 {
		return s.Members[i]
	}
	return ha.MemberReport{}
}

// Node is the member's [ha.Node].
type Node interface {
	// Cluster returns the status as of the last read of the store, and false before the first.
	Cluster() (ha.ClusterStatus, bool)
	// Warn raises an alarm, or clears it if the text is empty.
	Warn(code ha.AlarmCode, text string)
}

// KeepAlarms shows the round in the cluster's status until ctx is done. It runs concurrently with [Agent.Watch].
func (a *Agent) KeepAlarms(ctx context.Context, node Node) {
	seen := time.Now() // when the restorer last had a node
	for wait.For(ctx, pollInterval) {
		r := a.latest.Load()
		if r == nil || r.Action == "" {
			continue
		}
		var now alarms
		if r.active() || slices.ContainsFunc(r.Members, func(m Member) bool { return m.Absent }) {
			status, _ := node.Cluster()
			if reportOf(&status, r.Restorer).Alive {
				seen = time.Now()
			}
			now = r.alarmsOf(a.Member, &status, time.Since(seen) > patience)
		}
		node.Warn(ha.AlarmRestoring, now.waiting)
		node.Warn(readiness.RestoreStalled, now.stalled)
		node.Warn(readiness.RestoreAbsent, now.absent)
	}
}
