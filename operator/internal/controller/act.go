// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package controller

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/params"
	"github.com/gausskit/gausskit/ha/upgrade"
	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/decide"
	"github.com/gausskit/gausskit/operator/internal/objects"
	"github.com/gausskit/gausskit/plan"
)

// act takes the first action that has not failed recently. A parameter that the members reject
// therefore does not hold up the replacement of a member.
func (p *pass) act(ctx context.Context, steps []decide.Step) error {
	for _, step := range steps {
		a := attempt{step.Kind, step.Member.Number, p.cluster.Generation}
		failed := p.session.failureOf(a)
		const persistent = 3 // a removal, for example, is refused for a moment after the member has stopped
		if isRefusal := slices.Contains([]decide.Kind{decide.SetParameters, decide.SetSettings, decide.Upgrade, decide.Promote},
			step.Kind); failed.count >= persistent || (failed.err != nil && isRefusal) {
			p.fail(string(step.Kind)+"Failed", failed.err)
		}
		p.pending = append(p.pending, noteOf(step))
		if !step.IsAction() || p.now.Before(failed.until) {
			continue
		}
		if err := p.checkReplacement(ctx, step); err != nil {
			p.fail("PodRefused", err)
			continue
		}
		if database := p.view.Database; step.Kind == decide.Upgrade && !database.Upgrading {
			database.Upgrading = true
			return p.record(database, string(step.Kind), "%s", step.Message)
		}
		if operation := p.operation(step); operation != nil {
			p.session.start(a, step, operation)
			return nil
		}
		return p.changeObjects(ctx, step)
	}
	return nil
}

// changeObjects takes a step in Kubernetes.
func (p *pass) changeObjects(ctx context.Context, step decide.Step) error {
	m := p.member(step.Member.Number)
	switch step.Kind {
	case decide.Add:
		claim, err := objects.Claim(p.cluster, p.highest+1, p.volumeSize())
		if err != nil {
			return err
		}
		p.annotate(claim)
		return p.create(ctx, claim, p.keeper())
	case decide.Retire:
		return p.change(ctx, m.claim, func() { m.claim.Labels[objects.StateLabel] = objects.Leaving })
	case decide.Remove:
		return p.release(ctx, m)
	case decide.Delete:
		// The precondition fails if the member has started since the Pod was read.
		return client.IgnoreNotFound(p.client.Delete(ctx, m.pod, client.Preconditions{ResourceVersion: &m.pod.ResourceVersion}))
	case decide.Evict:
		eviction := &policyv1.Eviction{DeleteOptions: &metav1.DeleteOptions{Preconditions: &metav1.Preconditions{UID: &m.pod.UID}}}
		err := p.client.SubResource("eviction").Create(ctx, m.pod, eviction)
		if apierrors.IsTooManyRequests(err) || apierrors.IsNotFound(err) { // the budget is in use, as by a drain
			return nil
		}
		return err
	case decide.FinishUpgrade:
		database := p.view.Database
		database.Image = *database.Next
		database.Next = nil
		database.Upgrading = false
		return p.record(database, "Upgraded", "%s", step.Message)
	}
	return fmt.Errorf("unknown step %s", step.Kind)
}

// release disposes of the objects of a member that the store no longer lists.
func (p *pass) release(ctx context.Context, m *member) error {
	if err := p.change(ctx, m.claim, func() { m.claim.Labels[objects.StateLabel] = objects.Removed }); err != nil {
		return err
	}
	if err := p.deleteIfExists(ctx, &corev1.Service{ObjectMeta: objects.MemberMeta(p.cluster, m.number)}); err != nil {
		return err
	}
	if p.cluster.Spec.DeletionPolicy == api.Delete || m.claim.Status.Phase == corev1.ClaimPending { // which has no data
		return p.deleteIfExists(ctx, m.claim)
	}
	return nil
}

// operation returns the function that takes a step in the store, or nil for a step in Kubernetes.
func (p *pass) operation(step decide.Step) func(context.Context, *connection) error {
	id, view := step.Member.ID, *p.view
	view.Settings, view.Database = *view.Settings.DeepCopy(), *view.Database.DeepCopy() // saving the status overwrites the resource
	bounded := func(timeout time.Duration, run func(context.Context, *connection) error) func(context.Context, *connection) error {
		return func(ctx context.Context, c *connection) error {
			ctx, cancel := context.WithTimeout(ctx, timeout)
			defer cancel()
			return run(ctx, c)
		}
	}
	switch step.Kind {
	case decide.Switchover:
		return bounded(time.Minute, func(ctx context.Context, c *connection) error {
			if err := c.switchover(ctx, step.Message); err != nil || view.Store.Parameters.Trial == nil {
				return err
			}
			return c.editor.Settle(ctx, view.Store.Parameters)
		})
	case decide.Restart:
		return bounded(10*time.Minute, func(ctx context.Context, c *connection) error {
			_, err := c.admin.Restart(ctx, id, false, id == view.Store.Status.Primary)
			return errors.Join(err, c.editor.Settle(ctx, view.Store.Parameters))
		})
	case decide.Synchronize:
		return bounded(time.Minute, func(ctx context.Context, c *connection) error {
			return c.admin.SetConfig(ctx, func(s *ha.Settings) { s.Durability = objects.Durability() })
		})
	case decide.SetParameters:
		return bounded(3*time.Minute, func(ctx context.Context, c *connection) error { return c.setParameters(ctx, view.Parameters, id) })
	case decide.SetSettings:
		return bounded(time.Minute, func(ctx context.Context, c *connection) error {
			return c.admin.SetConfig(ctx, func(s *ha.Settings) { *s = view.WantedSettings(*s) })
		})
	case decide.Follow, decide.Promote:
		source := view.Source.DeepCopy()
		return bounded(3*time.Minute, func(ctx context.Context, c *connection) error { return c.changeSite(ctx, step.Kind, source) })
	case decide.SetPartner:
		partner := ha.PartnerSpec{Partner: view.WantedPartner(), Reason: "the spec was changed"}
		return bounded(time.Minute, func(ctx context.Context, c *connection) error { return c.admin.SetPartner(ctx, partner) })
	case decide.CommitUpgrade:
		return bounded(time.Hour, func(ctx context.Context, c *connection) error { return runUpgrade(ctx, c.upgrades.Commit) })
	case decide.UndoUpgrade:
		return bounded(time.Hour, func(ctx context.Context, c *connection) error { return runUpgrade(ctx, c.upgrades.Revert) })
	case decide.Upgrade: // if the timeout expires, the members or the next attempt continue
		if session := p.session; view.Database.Engine == api.OpenGauss {
			return bounded(time.Hour, func(ctx context.Context, c *connection) error {
				todo, err := c.upgrades.Minor(ctx)
				if err != nil {
					return err
				}
				if len(todo.Steps) > 0 {
					return upgrade.Run(ctx, todo, nil)
				}
				session.verified.Store(view.Database.Next)
				return nil
			})
		}
		return bounded(time.Hour, func(ctx context.Context, c *connection) error { return c.upgrade(ctx, view.Database.Next.Major) })
	case decide.Remove:
		if p.nodes.Leader == "" || slices.Contains(p.numbersInStore(), step.Member.Number) {
			return bounded(time.Minute, func(ctx context.Context, c *connection) error { return c.remove(ctx, id) })
		}
	}
	return nil
}

func (c *connection) switchover(ctx context.Context, reason string) error {
	plan, err := c.admin.Plan(ctx, ha.Order{Kind: ha.OrderSwitchover, Reason: reason})
	if err == nil {
		_, err = c.admin.Apply(ctx, plan)
	}
	return err
}

// setParameters leaves the restarts to later steps, which move the primary by a switchover. If first is
// set, that member tries the values.
func (c *connection) setParameters(ctx context.Context, want params.Set, first ha.MemberID) error {
	plan, err := c.editor.Plan(ctx, params.Request{Reason: "the spec was changed", Edit: func(s *params.Set) error {
		*s = want
		return nil
	}})
	if err == nil {
		plan.First = cmp.Or(first, plan.First)
		_, err = c.editor.Apply(ctx, plan, nil)
	}
	return err
}

func (c *connection) changeSite(ctx context.Context, kind decide.Kind, s *api.Source) (err error) {
	const reason = "standbyOf was changed"
	order := ha.FollowSpec{Source: ha.Source{Cluster: s.Cluster, Addresses: s.Addresses}, Reason: reason}.Order()
	if kind == decide.Promote {
		order = ha.PromoteClusterSpec{SourceStopped: s.Promote.SourceStopped, Force: s.Promote.Force, Reason: reason}.Order()
		if order.UpTo, err = ha.ParseLSN(cmp.Or(s.Promote.UpTo, "0/0")); err != nil {
			return err
		}
	}
	plan, err := c.admin.Plan(ctx, order)
	if err != nil {
		return err
	}
	// After a promotion by hand, the same request would stop the primary. A later promotion makes the plan stale.
	if status, err := c.admin.Status(ctx); err != nil || status.Source == nil {
		return err
	}
	_, err = c.admin.Apply(ctx, plan)
	return err
}

func (c *connection) upgrade(ctx context.Context, major string) error {
	to, err := strconv.Atoi(major)
	if err != nil {
		return fmt.Errorf("upgrade to version %q: %w", major, err)
	}
	return runUpgrade(ctx, func(ctx context.Context) (plan.Plan, error) { return c.upgrades.Major(ctx, to) })
}

func runUpgrade(ctx context.Context, planner func(context.Context) (plan.Plan, error)) error {
	todo, err := planner(ctx)
	if err != nil || len(todo.Steps) == 0 {
		return err
	}
	return upgrade.Run(ctx, todo, nil)
}

// remove deletes a member's records and then its vote. The store refuses while the member runs, or may
// be the only one with some writes.
func (c *connection) remove(ctx context.Context, id ha.MemberID) error {
	status, err := c.admin.Status(ctx)
	if err == nil && slices.ContainsFunc(status.Members, func(m ha.MemberReport) bool { return m.Name == id }) {
		err = c.admin.Remove(ctx, id, false)
	}
	if err != nil {
		return err
	}
	switch nodes := c.nodes.Inspect(ctx); {
	case nodes.Leader == "":
		return fmt.Errorf("remove %s: the store has no leader", id)
	case nodes.Member(string(id)) != nil:
		return c.nodes.Remove(ctx, nodes.Node(nodes.Leader).Peer, string(id))
	}
	return nil
}
