// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"errors"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/data/datacheck"
	"github.com/gausskit/gausskit/internal/data/verify"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/message/excerpt"
)

// The primary's own check cannot find a file that is outdated or has lost whole pages. Before a reinit stops this
// member's server, the members therefore compare a sample of their pages. The result takes effect only in the
// check before the copy, because a forced reinit accepts all damage that has been reported by then.

// pageDamage is what a comparison has found on the primary.
type pageDamage struct {
	primary ha.MemberID
	verdict datacheck.Verdict
}

// beforeRejoin returns the engine's rejoin hook, which first calls the given one.
func (m *Member) beforeRejoin(store dcs.Store, first func(context.Context)) func(context.Context) {
	return func(ctx context.Context) {
		first(ctx)
		found, err := m.comparePages(ctx, store)
		m.pageDamage.Store(found)
		if err != nil && ctx.Err() == nil {
			m.log.Warn("cannot compare all sampled pages of the primary with the standbys' before the copy", zap.Error(err))
		}
	}
}

// checkSource implements ha.Config.CheckSource. After a comparison has found damage, it does not ask the source
// for a check, because reading an outdated page can overwrite the standbys' copies.
func (m *Member) checkSource(store dcs.Store, checker *datacheck.Agent) func(context.Context, ha.MemberID) (string, error) {
	return func(ctx context.Context, source ha.MemberID) (string, error) {
		found := m.pageDamage.Swap(nil)
		if found == nil || found.primary != source {
			return checker.CheckSource(ctx, source)
		}
		ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
		defer cancel()
		if err := datacheck.Submit(ctx, store, m.Config().Cluster, source, found.verdict); err != nil {
			m.log.Warn("cannot raise the alarm for the primary's damage", zap.Error(err))
		}
		return excerpt.Shorten(found.verdict.Findings[0].String(), 200), nil
	}
}

// comparePages returns nil if it finds no damage. Damage that is returned with an error still counts.
func (m *Member) comparePages(ctx context.Context, store dcs.Store) (*pageDamage, error) {
	const timeout = time.Minute
	var watcher sync.WaitGroup
	defer watcher.Wait()
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	c := m.Config()
	if o, err := m.engine.Observe(ctx); err != nil || !o.Streaming || c.sharesStorage() {
		return nil, nil // only a streaming standby has pages to compare
	}
	admin := ha.NewAdmin(store, c.Cluster, string(c.Name))
	status, err := admin.Status(ctx)
	if err != nil {
		return nil, err
	}
	o := verify.Options{Store: store, Cluster: c.Cluster, Primary: string(status.Primary), Standbys: pageWitnesses(&status, c.Name), PagesOnly: true}
	if len(o.Standbys) == 0 {
		return nil, nil
	}
	o.Unchanged = func(ctx context.Context) error {
		now, err := admin.Status(ctx)
		if err == nil && (now.Primary != status.Primary || now.Term != status.Term) {
			cancel() // an election may be waiting for this member
			return errors.New("the primary has changed")
		}
		return err
	}
	watcher.Go(func() {
		for wait.For(ctx, time.Second) {
			_ = o.Unchanged(ctx) // an unreachable store also fails the comparison
		}
	})
	result, err := verify.Cluster(ctx, o)
	for errors.Is(err, verify.ErrBusy) && wait.For(ctx, time.Second) { // another reinit may be comparing
		result, err = verify.Cluster(ctx, o)
	}
	if len(result.Members) == 0 || !result.Members[0].Damaged {
		return nil, err
	}
	return &pageDamage{status.Primary, result.Verdict(o, result.Members[0], nil)}, err
}

// pageWitnesses returns the standbys that take part in the comparison before a member's reinit. It returns none
// if no reinit is requested, or if the primary's manager runs no checks.
func pageWitnesses(status *ha.ClusterStatus, me ha.MemberID) (names []string) {
	var requested, checked bool
	for i := range status.Members {
		r := &status.Members[i]
		requested = requested || (r.Name == me && r.Order != nil && r.Order.Kind == ha.OrderReinit)
		switch {
		case !r.Alive || r.Status.DataCheck.State == "":
		case r.Name == status.Primary:
			checked = true
		case r.Status.DataCheck.State == ha.DataCheckFailed: // its pages are no evidence against the primary
		case r.Name == me, r.Status.Streaming:
			names = append(names, string(r.Name))
		}
	}
	if !requested || !checked {
		return nil
	}
	return names
}
