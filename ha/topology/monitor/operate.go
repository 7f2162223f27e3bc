// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package monitor

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/recovery"
)

// recover resumes an unfinished operation, or starts the most urgent one that is needed and allowed.
func (c *cluster) recover(t *term) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.obstacle() != "" {
		return
	}
	if c.rec.Job != nil && c.cancel == nil {
		c.resume(t)
		return
	}
	now, blocked := time.Now(), ""
	input := c.input(now)
	for _, need := range input.Needs() {
		if !c.allows(&input, need, now) {
			continue
		}
		operation := need.Request.Operation
		plan := input.Plan(need.Request)
		why := plan.Refusal
		if until := c.coolsUntil(plan.Request); why == "" && until.After(now) {
			why = "it is in a cool-down until " + until.Format(time.TimeOnly) + "; an acknowledgement ends the cool-down"
			if key := coolDownKey(plan.Request); c.failures[key] > 0 {
				why = "the last attempt failed (" + c.lastErrors[key] + "), and " + why
			}
		}
		switch {
		case why != "" && operation != recovery.Verify:
			blocked = cmp.Or(blocked, strings.TrimSpace(string(operation)+" "+need.Request.Member)+": "+why)
			continue
		case why != "":
			continue
		case c.cancel == nil:
			c.begin(t, input, recovery.Record{Actor: c.m.cfg.Name, Automatic: true, Cause: need.Cause, Plan: plan})
		case preempts(plan.Request, c.running.Plan.Request):
			c.cancel(fmt.Errorf("%w: a more urgent operation (%s) has to run", recovery.ErrCancelled, operation))
		}
		break
	}
	if c.cancel != nil {
		blocked = ""
	}
	if blocked != "" && blocked != c.blocked {
		c.log.Warn("cannot recover automatically", zap.String("reason", blocked))
	}
	c.blocked = blocked
}

// obstacle returns the reason why operations on the cluster are blocked, or "" if they are allowed.
// The caller must hold c.mu.
func (c *cluster) obstacle() string {
	if c.unreadable {
		return "its record in the store cannot be read"
	}
	return c.duplicate
}

// allows reports whether the settings and downtimes allow an automatic operation. The caller must
// hold c.mu.
func (c *cluster) allows(input *recovery.Cluster, need recovery.Need, now time.Time) bool {
	settings := &c.m.cfg.Recovery
	switch operation := need.Request.Operation; {
	case need.Always:
		return true
	case c.rec.inDowntime("", now) || c.m.globallyDisabled() != "":
		return false
	case need.Cause == topology.DeadIntermediate:
		return c.recoversIntermediates()
	case !input.Policy.Automatic:
		return false
	case operation == recovery.Failover || operation == recovery.Verify:
		return now.Sub(input.Snapshot.Member(input.State.Primary).FailedSince) >= settings.Delay
	default:
		return operation != recovery.Rejoin || !settings.ManualRejoin
	}
}

// preempts reports whether the urgent request should interrupt the running operation.
func preempts(urgent, running recovery.Request) bool {
	if running.Operation.ChangesPrimary() || running.Operation == recovery.Fence || running.Operation == recovery.Verify {
		return false
	}
	switch urgent.Operation {
	case recovery.Failover:
		return true
	case recovery.Fence:
		return urgent.Member != running.Member
	case recovery.Verify: // an unconfirmed failure does not justify aborting a data copy
		return running.Operation != recovery.Rebuild
	}
	return false
}

// coolDownKey returns the key under which a cool-down is stored. Each kind of problem and each
// member has its own key, so that a cool-down does not block unrelated operations.
func coolDownKey(r recovery.Request) string {
	return strings.TrimSuffix(string(r.Operation)+"/"+r.Member, "/")
}

// coolsUntil returns the time at which a cool-down ends. The caller must hold c.mu.
func (c *cluster) coolsUntil(r recovery.Request) time.Time {
	until := c.rec.CoolDowns[coolDownKey(r)]
	if failover := c.rec.CoolDowns[string(recovery.Failover)]; r.Operation == recovery.Verify && failover.After(until) {
		return failover
	}
	return until
}

// begin starts a new operation and returns its ID. The caller must hold c.mu.
func (c *cluster) begin(t *term, input recovery.Cluster, r recovery.Record) string {
	r.ID = strings.ToLower(rand.Text()[:10]) + "@" + c.name
	r.Cluster = c.name
	r.Started = time.Now()
	j := recovery.NewJob(r, input)
	j.Alias = c.alias()
	failed := cmp.Or(r.Plan.Request.Member, r.Plan.Primary)
	if i := slices.IndexFunc(c.problems, func(p topology.Problem) bool { return p.Member == failed && reportsDeath(p) }); i >= 0 {
		j.Problem = c.problems[i]
	}
	if c.launch(t, j) && !routine(&r) && !c.rec.repeats(&r) {
		c.audit(r.Actor, string(r.Plan.Request.Operation), r.Plan.Request.Member, "started %s", title(&r))
	}
	return r.ID
}

// routine reports whether an operation is a frequent, harmless one that the history omits.
func routine(r *recovery.Record) bool {
	return r.Automatic && r.Plan.Request.Operation == recovery.Verify
}

func title(r *recovery.Record) string {
	request := r.Plan.Request
	text := string(request.Operation)
	if request.Force {
		text = "forced " + text
	}
	switch {
	case request.Operation.ChangesPrimary():
		text += " from " + r.Plan.Primary
	case request.Operation == recovery.Repair && request.Member != "":
		text += " of the replicas of " + request.Member
	case request.Member != "":
		text += " of " + request.Member
	}
	if why := cmp.Or(request.Reason, string(r.Cause)); why != "" {
		text += " (" + why + ")"
	}
	return text
}

// resume continues an unfinished operation. The caller must hold c.mu.
func (c *cluster) resume(t *term) {
	j := new(recovery.Job)
	if err := json.Unmarshal(c.rec.Job, j); err != nil {
		c.audit(c.m.cfg.Name, "detection", "", "cannot read the unfinished operation; dropping it: %v", err)
		c.rec.Job, c.running = nil, nil
		return
	}
	if c.launch(t, j) {
		request := c.running.Plan.Request
		c.audit(c.m.cfg.Name, string(request.Operation), request.Member, "resumed %s", title(c.running))
	}
}

// launch runs a job in a goroutine that belongs to term t. That goroutine then owns j, so the
// caller must read the copy in c.running instead. The caller must hold c.mu.
func (c *cluster) launch(t *term, j *recovery.Job) bool {
	settings := &c.m.cfg.Recovery
	operator, _ := c.collector.Driver(j.Before.Snapshot.Kind).(topology.Operator)
	runner := &recovery.Runner{
		Operator: operator, Probe: c.collector.Probe, Hooks: c.hooks, ReconnectTimeout: settings.ReconnectTimeout, StepTimeout: settings.StepTimeout,
		Save:     func(j *recovery.Job) error { return c.saveJob(t, j) },
		Delegate: func(ctx context.Context, r recovery.Request) error { return c.delegate(ctx, j.Actor, r) },
		Report: func(r recovery.Record) {
			c.mu.Lock()
			defer c.mu.Unlock()
			c.running = &r
		},
		Latest: func() topology.Snapshot {
			c.mu.Lock()
			defer c.mu.Unlock()
			return c.rec.Snapshot
		},
	}
	stored, err := json.Marshal(j)
	if err != nil {
		c.log.Error("cannot encode an operation", zap.Error(err))
		return false
	}
	summary := j.Summary()
	ctx, cancel := context.WithCancelCause(t.ctx)
	started := t.spawn(func() {
		err := runner.Run(ctx, j)
		cancel(nil)
		if err != nil {
			c.log.Warn("the operation was interrupted; the active monitor instance will resume it", zap.String("id", j.ID), zap.Error(err))
		}
		c.mu.Lock()
		c.cancel, c.barrier = nil, c.polls
		if c.rec.Job == nil {
			c.running = nil
		}
		c.mu.Unlock()
		if err == nil {
			c.wake()
		}
	})
	if !started {
		cancel(nil)
		return false
	}
	c.cancel = cancel
	c.running = &summary
	c.rec.Job = stored
	c.dirty = true
	return true
}

// saveJob writes a job and the resulting cluster state to the store.
func (c *cluster) saveJob(t *term, j *recovery.Job) error {
	stored, err := json.Marshal(j)
	if err != nil {
		return err
	}
	c.mu.Lock()
	c.rec.Job = stored
	c.rec.State = j.State.Clone()
	c.running = new(j.Summary())
	c.dirty = true
	if j.Outcome != recovery.Running {
		c.conclude(j)
	}
	c.mu.Unlock()
	if j.Outcome != recovery.Running {
		c.m.notify(func(s *Status) {
			operation := j.Plan.Request.Operation
			if s.Operations[operation] == nil {
				s.Operations[operation] = map[recovery.Outcome]uint64{}
			}
			s.Operations[operation][j.Outcome]++
		})
	}
	return c.save(t)
}

// conclude moves a finished job into the history and starts its cool-down. The caller must hold
// c.mu.
func (c *cluster) conclude(j *recovery.Job) {
	request, key := j.Plan.Request, coolDownKey(j.Plan.Request)
	c.rec.Job = nil
	maps.DeleteFunc(c.rec.CoolDowns, func(_ string, until time.Time) bool { return until.Before(j.Ended) })
	if pause := c.coolDown(j, key); pause > 0 {
		put(&c.rec.CoolDowns, key, j.Ended.Add(pause))
	}
	if routine(&j.Record) {
		return
	}
	text := fmt.Sprintf("%s %s after %v", title(&j.Record), j.Outcome, j.Ended.Sub(j.Started).Round(time.Millisecond))
	if j.Promoted() {
		text += ": the primary is " + j.State.Primary + map[bool]string{true: ", no commit was lost", false: ", commits may be lost"}[j.Plan.NoLoss]
	}
	if j.Error != "" {
		text += ": " + j.Error
	} else if failed := slices.IndexFunc(j.Log, func(e recovery.Entry) bool { return e.Error != "" }); failed >= 0 {
		text += fmt.Sprintf("; could not %s: %s", j.Log[failed].Text, j.Log[failed].Error)
	}
	if c.remember(j.Record) {
		c.audit(j.Actor, string(request.Operation), request.Member, "%s", text)
	} else {
		c.log.Info(text)
	}
}

// coolDown returns how long to wait before the job's operation may run automatically again. The
// caller must hold c.mu.
func (c *cluster) coolDown(j *recovery.Job, key string) time.Duration {
	const verifyPause, firstRetry = 3 * time.Second, time.Second
	settings, operation := &c.m.cfg.Recovery.CoolDown, j.Plan.Request.Operation
	switch {
	case operation == recovery.Failover && j.Promoted():
		delete(c.failures, key)
		return settings.Failover
	case !j.Automatic || j.Outcome == recovery.Cancelled:
		return 0
	case operation == recovery.Verify:
		return verifyPause
	case j.Outcome == recovery.Failed:
		put(&c.failures, key, c.failures[key]+1)
		put(&c.lastErrors, key, j.Error)
		doublings := 10 // 17 minutes
		if operation == recovery.Failover || operation == recovery.Fence {
			doublings = 4
		}
		return firstRetry << min(c.failures[key]-1, doublings)
	}
	delete(c.failures, key)
	return map[recovery.Operation]time.Duration{recovery.Repair: settings.Repair, recovery.Rejoin: settings.Rejoin}[operation]
}
