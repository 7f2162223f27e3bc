// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hasite

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
)

// confirmTime is how long the standbys of a promoted site may take to connect. On openGauss they restart first.
const confirmTime = 5 * time.Minute

// untilCommits extends a promotion until enough standbys stream for a commit to be confirmed.
func (w work) untilCommits(promote func(context.Context, func(plan.Advance)) error) func(context.Context, func(plan.Advance)) error {
	return func(ctx context.Context, say func(plan.Advance)) error {
		if err := promote(ctx, say); err != nil {
			return err
		}
		watch, cancel := context.WithTimeoutCause(ctx, confirmTime, fmt.Errorf("timed out after %v; check its standbys, and resume the task", confirmTime))
		defer cancel()
		if !awaitCommits(w.admin.Watch(watch), time.After(settleTime)) {
			return fmt.Errorf("hasite: %s was promoted, but too few standbys stream to confirm a commit: %w", w.cluster, context.Cause(watch))
		}
		return nil
	}
}

// awaitCommits reads the statuses of a promoted site until it no longer waits for standbys, and returns false if they end first.
// The primary reports that it is writable, and how many standbys it needs, only after the promotion has ended. A site
// without a writable primary is therefore waited for until settled fires, and then left to the step's postcondition.
func awaitCommits(statuses <-chan ha.ClusterStatus, settled <-chan time.Time) bool {
	var st ha.ClusterStatus
	for {
		select {
		case next, open := <-statuses:
			if !open {
				return false
			}
			st = next
		case <-settled:
			settled = nil
		}
		if (st.Writable || settled == nil) && !awaitsStandbys(&st) {
			return true
		}
	}
}

// commits is a postcondition, so that a resumed task also waits for the standbys.
func (w work) commits(ctx context.Context, _ sdr.State) string {
	st, err := w.status(ctx)
	switch {
	case err != nil:
		return err.Error()
	case awaitsStandbys(&st):
		return "too few standbys of " + w.cluster + " stream to confirm a commit"
	}
	return ""
}

// awaitsStandbys reports whether the primary's commits wait for standbys that can be expected to connect. A site that
// has lost too many members is not waited for, because the rest of a failover must not depend on their repair.
func awaitsStandbys(st *ha.ClusterStatus) bool {
	primary := slices.IndexFunc(st.Members, func(m ha.MemberReport) bool { return m.Name == st.Primary })
	if primary < 0 || !st.Writable {
		return false // the step's postcondition reports this
	}
	streaming := 0
	for _, m := range st.Members {
		s := &m.Status
		follows := s.Streaming && s.Upstream == st.Primary && s.Role == ha.RoleStandby
		if canConfirm(st, &m) && follows && s.Timeline >= st.Members[primary].Status.Timeline {
			streaming++
		}
	}
	needed := st.Members[primary].Status.SyncK
	return streaming < needed && confirmers(st) >= needed
}

// confirmers counts the members that can confirm commits without a repair.
func confirmers(st *ha.ClusterStatus) (n int) {
	for i := range st.Members {
		if canConfirm(st, &st.Members[i]) {
			n++
		}
	}
	return n
}

func canConfirm(st *ha.ClusterStatus, m *ha.MemberReport) bool {
	eligible := m.Name != st.Primary && !m.Status.Tags.NeverSync && !m.Status.Tags.Cascade
	// A standby is still electing until it has seen the new primary.
	follows := m.Status.State == ha.StateStandby || m.Status.State == ha.StateElecting
	return eligible && m.Alive && follows
}
