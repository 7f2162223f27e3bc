// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package datacheck

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/message/readiness"
)

const (
	// pollInterval is how often an agent looks for a new primary while any member is damaged.
	pollInterval = time.Second
	storeTimeout = 10 * time.Second
	// reviewPause is how long the primary waits before it checks the same relations again.
	reviewPause = time.Minute
)

// keys names a cluster's records in the store.
type keys string

func (k keys) all() string                  { return string(k) + "/data-check/" }
func (k keys) damage(m ha.MemberID) string  { return k.all() + "damage/" + string(m) }
func (k keys) verdict(m ha.MemberID) string { return k.all() + "verdicts/" + string(m) }

// damaged returns the records of the damaged members. It skips those that it cannot decode.
func (k keys) damaged(s dcs.Snapshot) map[ha.MemberID]damage {
	records := map[ha.MemberID]damage{}
	for _, e := range s.Entries {
		var d damage
		if name, ok := strings.CutPrefix(e.Key, k.damage("")); ok && json.Unmarshal(e.Value, &d) == nil {
			records[ha.MemberID(name)] = d
		}
	}
	return records
}

// Known returns the relations that are known to be damaged on each member.
func Known(ctx context.Context, store dcs.Store, cluster string) (map[ha.MemberID][]Object, error) {
	s, err := store.Load(ctx, keys(cluster).damage(""))
	if err != nil {
		return nil, fmt.Errorf("cannot read the known damage: %w", err)
	}
	known := map[ha.MemberID][]Object{}
	for name, d := range keys(cluster).damaged(s) {
		known[name] = d.Objects
	}
	return known, nil
}

// Submit passes the result of a check to a member's manager, and waits until that manager has saved
// it or ctx is done. The request expires after a minute, so that it cannot apply to later data.
func Submit(ctx context.Context, store dcs.Store, cluster string, member ha.MemberID, v Verdict) error {
	if err := submit(ctx, store, keys(cluster).verdict(member), v); err != nil {
		return fmt.Errorf("cannot pass the result of the check to the manager of %s: %w", member, err)
	}
	return nil
}

func submit(ctx context.Context, store dcs.Store, key string, v Verdict) error {
	const ttl = time.Minute
	ctx, cancel := context.WithTimeout(ctx, ttl/2)
	defer cancel()
	v.Findings = Verdict{Findings: v.Findings}.applyTo(nil)
	value, err := json.Marshal(v)
	if err != nil {
		return err
	}
	lease, err := store.Grant(ctx, ttl)
	if err != nil {
		return err
	}
	written, err := store.Commit(ctx, dcs.Txn{Then: []dcs.Op{{Key: key, Value: value, Lease: lease}}})
	if err != nil {
		return err
	}
	for u := range store.Watch(ctx, key) {
		if _, waiting := u.Snapshot.Get(key); u.Err == nil && u.Snapshot.Revision >= written && !waiting {
			return nil
		}
	}
	if ctx.Err() == nil {
		return dcs.ErrClosed
	}
	return context.Cause(ctx)
}

// step acts on the latest records, and reports whether it must be called again soon even if they
// do not change.
type step func(ctx context.Context, s dcs.Snapshot) (again bool)

// watch calls do after each change of the records and each signal, until ctx is done.
func (a *Agent) watch(ctx context.Context, signals <-chan struct{}, do step) {
	for ctx.Err() == nil && a.watchOnce(ctx, signals, do) {
	}
}

// watchOnce returns true if the store was restored from a backup, which needs a new watch.
func (a *Agent) watchOnce(ctx context.Context, signals <-chan struct{}, do step) bool {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var latest *dcs.Snapshot
	var poll <-chan time.Time
	for updates := a.cfg.Store.Watch(ctx, a.keys.all()); ; {
		select {
		case u, open := <-updates:
			if !open || errors.Is(u.Err, dcs.ErrWentBack) {
				return open
			}
			if u.Err == nil {
				latest = &u.Snapshot
			}
		case <-signals:
		case <-poll:
		}
		poll = nil
		if latest != nil && do(ctx, *latest) {
			poll = time.After(pollInterval)
		}
	}
}

// replace writes a record, or deletes it if value is nil, unless it has changed since s was read.
func (a *Agent) replace(ctx context.Context, s dcs.Snapshot, key string, value *damage) (err error) {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	old, _ := s.Get(key)
	op := dcs.Op{Key: key, Delete: value == nil}
	if value != nil {
		if op.Value, err = json.Marshal(value); err != nil {
			return err
		}
	}
	_, err = a.cfg.Store.Commit(ctx, dcs.Txn{If: []dcs.Cond{{Key: key, Modified: old.Modified}}, Then: []dcs.Op{op}})
	return err
}

// publisher returns the step that accepts verdicts, publishes this member's damage and updates its
// standing. It retries after errors of the store, which the manager reports.
func (a *Agent) publisher(primary func() ha.MemberID) step {
	var accepted dcs.Revision
	var vacant vacancy
	me := a.cfg.Member
	return func(ctx context.Context, s dcs.Snapshot) bool {
		verdict, submitted := s.Get(a.keys.verdict(me))
		if submitted && verdict.Modified != accepted {
			accepted = verdict.Modified
			a.accept(verdict.Value)
		}
		var err error
		r, _ := a.snapshot()
		records, objects := a.keys.damaged(s), objectsOf(r.findingsFor(readMark(a.cfg.RunDir)))
		switch {
		case slices.Equal(objects, records[me].Objects):
		case objects == nil:
			err = a.replace(ctx, s, a.keys.damage(me), nil)
		default:
			records[me] = damage{Objects: objects}
			err = a.replace(ctx, s, a.keys.damage(me), &damage{Objects: objects})
		}
		if leader := primary(); leader != "" { // empty until the manager has read the store
			needed := vacant.observe(time.Now(), leader, a.cfg.Leaderless != nil && a.cfg.Leaderless()) >= readiness.LastResortDelay
			a.setStanding(judge(me, leader, records), needed)
		}
		if submitted {
			a.awaitReport(ctx)
			err = errors.Join(err, a.replace(ctx, s, verdict.Key, nil))
		}
		return err != nil || objects != nil
	}
}

func (a *Agent) setStanding(s standing, needed bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.standing, a.needed = s, needed
}

func (a *Agent) accept(text []byte) {
	var v Verdict
	if err := json.Unmarshal(text, &v); err != nil {
		a.cfg.Logger.Warn("cannot read the result of gausskit verify", zap.Error(err))
		return
	}
	a.record(readMark(a.cfg.RunDir), v, nil)
}

// awaitReport waits until the manager has read the current state, so that a command that follows a
// verdict sees its effect.
func (a *Agent) awaitReport(ctx context.Context) {
	select {
	case <-a.reported: // an earlier call
	default:
	}
	select {
	case <-a.reported:
	case <-time.After(storeTimeout / 2):
	case <-ctx.Done():
	}
}

// reviewer returns the step in which the primary checks its own copy of the relations that are
// damaged on other members.
func (a *Agent) reviewer(primary func() ha.MemberID) step {
	next := map[dcs.Revision]time.Time{} // when each record may be reviewed again
	me := a.cfg.Member
	return func(ctx context.Context, s dcs.Snapshot) bool {
		records := a.keys.damaged(s)
		if len(records) == 0 {
			clear(next)
			return false
		}
		for name, d := range records {
			e, _ := s.Get(a.keys.damage(name))
			r, server := a.snapshot()
			known := objectsOf(r.findingsFor(readMark(a.cfg.RunDir)))
			open := slices.DeleteFunc(slices.Clone(d.Objects), func(o Object) bool { return slices.Contains(known, o) })
			wanted := name != me && d.IntactOn != me && len(open) > 0
			if !wanted || !server.answers || primary() != me || time.Now().Before(next[e.Modified]) {
				continue
			}
			if a.review(ctx, name, open) && a.replace(ctx, s, e.Key, &damage{Objects: d.Objects, IntactOn: me}) == nil {
				continue
			}
			next[e.Modified] = time.Now().Add(reviewPause)
		}
		return true
	}
}

// review checks relations that are damaged on another member, and records any damage. It returns
// true if all were checked and are intact.
func (a *Agent) review(ctx context.Context, other ha.MemberID, objects []Object) bool {
	limited, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	m := readMark(a.cfg.RunDir)
	report, err := a.cfg.Check(limited, objects)
	if len(report.Findings) > 0 {
		a.record(m, Verdict{Findings: report.Findings}, nil)
		return false
	}
	if skipped := slices.Concat(report.Skipped, report.Pending); err == nil && len(skipped) > 0 {
		err = errors.New(skipped[0].String())
	}
	if err != nil && ctx.Err() == nil {
		a.cfg.Logger.Warn("cannot check whether this member has another member's damage", zap.String("other", string(other)), zap.Error(err))
	}
	return err == nil
}
