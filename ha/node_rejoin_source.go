// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/message/cause"
	"github.com/gausskit/gausskit/internal/message/readiness"
)

// How long an automatic rejoin and a forced reinit wait for the check of their upstream. Only the forced reinit continues
// without a result.
const sourceCheckTimeout, forcedCheckTimeout = 5 * time.Minute, 30 * time.Second

// conditionsTimeout bounds the store request of CopyConditions.
const conditionsTimeout = 5 * time.Second

// CheckUpstream implements RejoinEvidence.
func (r *reviewer) CheckUpstream(ctx context.Context) error {
	if r.checkSource == nil || r.upstream.As != "" { // another cluster has its own store
		return nil
	}
	limited, cancel := context.WithTimeout(ctx, forcedCheckTimeout)
	defer cancel()
	source, damage := r.upstream.Member, ""
	needed, awaited := true, true
	c, err := r.keys.loadState(limited, r.store)
	if err == nil {
		needed, awaited = planSourceCheck(c, r.member, source, r.copy)
	}
	switch {
	case awaited && r.copy:
		limited = ctx
	case awaited:
		limited, cancel = context.WithTimeout(ctx, sourceCheckTimeout)
		defer cancel()
	}
	if needed && err == nil {
		damage, err = r.checkSource(limited, source)
	}
	switch {
	case damage != "":
		return &sourceError{member: r.member, source: source, damage: damage, requested: r.copy}
	case errors.Is(err, ErrCannotCopy): // force would not make the copy succeed
		return err
	case err != nil && (awaited || ctx.Err() != nil):
		return fmt.Errorf("cannot check the data of %s before copying it: %w", source, err)
	case err != nil:
		r.log.Warn("cannot check the upstream's data; copying it because the reinit is forced", zap.String("upstream", string(source)), zap.Error(err))
	}
	return nil
}

// checkSource calls Config.CheckSource, which can take minutes, and shows that the member waits for it.
func (n *Node) checkSource(ctx context.Context, source MemberID) (damage string, err error) {
	n.log.Info("waiting for the upstream to check its data before the rejoin", zap.String("upstream", string(source)))
	_, end := n.BeginWork(fmt.Sprintf("the wait for %s to check its data before the rejoin", source))
	defer end()
	return n.cfg.CheckSource(ctx, source)
}

// CopyConditions returns the upstream's report of a file that it cannot send, and the ID of this member's reinit. Both
// may be empty. The engines of this module call it before a full copy.
func (r *reviewer) CopyConditions(ctx context.Context) (obstacle, request string, err error) {
	ctx, cancel := context.WithTimeout(ctx, conditionsTimeout)
	defer cancel()
	c, err := r.keys.loadState(ctx, r.store)
	if err != nil {
		return "", "", err
	}
	if me := c.Member(r.member); me != nil && me.given() && me.Order.Kind == OrderReinit {
		request = me.Order.ID
	}
	if r.upstream.As != "" { // another cluster has its own store
		return "", request, nil
	}
	return copyObstacle(c.Member(r.upstream.Member)), request, nil
}

// copyObstacle returns why a member cannot be copied, or "". The member may be nil.
func copyObstacle(source *Member) string {
	if source == nil || !source.Alive() {
		return ""
	}
	w, _ := source.Status.Warnings.Get(readiness.CopyBlocked)
	return w.Text
}

// planSourceCheck reports whether a rejoin checks its source, and whether it must have a result.
// Force accepts only damage that is already known, and that the plan has therefore shown: in a
// cluster of two, every reinit is forced.
func planSourceCheck(c *Cluster, member, source MemberID, requested bool) (needed, awaited bool) {
	me, other := c.Member(member), c.Member(source)
	if other == nil || other.Status.DataCheck.State == "" { // its manager runs no checks
		return false, false
	}
	forced := requested && me != nil && me.Order.Force
	return !forced || other.Status.DataCheck.State != DataCheckFailed, !forced
}

// sourceError refuses a rejoin from a damaged upstream. A reinit fails with it, and an automatic
// rejoin is held.
type sourceError struct {
	member, source MemberID
	damage         string
	requested      bool
}

func (e *sourceError) Error() string {
	return fmt.Sprintf("the data of %[1]s was not replaced, because the data of %[2]s is damaged and %[1]s may have the only intact copy: %[3]s", e.member, e.source, e.damage)
}

func (e *sourceError) ProblemCode() string { return cause.HeldSourceDamaged }

func (e *sourceError) Unwrap() error {
	if e.requested {
		return ErrCannotCopy
	}
	return ErrDataAtRisk
}
