// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hasite

import (
	"context"
	"errors"
	"fmt"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/message/frozen"
	"github.com/gausskit/gausskit/plan"
)

// Fencing must stop writes while preserving the cluster's data. A cluster that has a replication
// source rewinds itself to match that source, so a fenced cluster is left without a source. Only
// the task "return" sets a source, after the operator has confirmed the task.

// fenceTries limits the attempts to fence a site whose primary keeps changing.
const fenceTries = 5

func (w work) fence(ctx context.Context, _ func(plan.Advance)) error {
	src, err := w.source(ctx)
	if err != nil {
		return err
	}
	for try := 1; ; try++ {
		st, err := w.status(ctx)
		if err != nil {
			return err
		}
		spec := ha.FollowSpec{Source: src, Force: true, Hold: canHold(&st), Reason: frozen.SiteFenced}
		err = w.submit(ctx, func(st *ha.ClusterStatus) bool { return w.isFenced(ctx, st) }, func() error {
			_, err := w.admin.FollowCluster(ctx, spec)
			return err
		})
		// A site that has lost some of its members may be electing another primary, which must be
		// stopped as well.
		changed := errors.Is(err, ha.ErrFailed) || errors.Is(err, ha.ErrPlanStale)
		if !changed || try == fenceTries {
			return err
		}
	}
}

// canHold reports whether the cluster can be a standby without a replication source. A cluster on
// shared storage cannot, but its data is not at risk, because its managers never rewind or copy the
// storage.
func canHold(st *ha.ClusterStatus) bool { return st.Settings.Arbitration != ha.ArbitrationStorage }

// isFenced reports whether the cluster is fenced: it will not elect a primary, and its data will
// not change when the other site is promoted.
func (w work) isFenced(ctx context.Context, st *ha.ClusterStatus) bool {
	switch {
	case st.Source == nil:
		return false
	case len(st.Source.Addresses) == 0:
		return true
	case st.Source.Cluster != w.other.Name():
		return false
	case !canHold(st):
		return true
	}
	// If the other site is already the primary, this site is an ordinary standby of that site.
	there, err := w.other.Look(ctx)
	return err == nil && there.Writable
}

// fenced is the postcondition of the fence step.
func (w work) fenced() plan.Check {
	return plan.Check{
		What:   "no server accepts writes",
		Within: settleTime,
		Look: plan.Holds{What: "status of " + w.cluster, Ask: func(ctx context.Context) (string, error) {
			st, err := w.status(ctx)
			if err != nil {
				return "", err
			}
			for _, m := range st.Members {
				if m.Alive && m.Status.Writable {
					return fmt.Sprintf("%s accepts writes", m.Name), nil
				}
			}
			if !w.isFenced(ctx, &st) {
				return w.cluster + " is not fenced", nil
			}
			return "", nil
		}},
	}
}
