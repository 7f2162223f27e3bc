// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package params

import (
	"context"
	"errors"
	"maps"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

const (
	pollInterval  = 250 * time.Millisecond // between checks of the members' status
	retryInterval = 10 * time.Second       // between attempts to apply values after a failure
	stepTimeout   = 30 * time.Second       // the engine may be busy with a copy for hours
)

// Run follows the store until ctx is done. It answers proposals, applies changes, ends this member's
// trials, and puts the record back into a store that has lost it. While the server lacks the
// cluster's values, Run raises [ha.AlarmParametersNotApplied].
func (a *Agent) Run(ctx context.Context, m Manager) {
	for ctx.Err() == nil {
		a.watch(ctx, m)
	}
}

// watch returns when ctx is done, or when the store was replaced and needs a new watch.
func (a *Agent) watch(ctx context.Context, m Manager) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	updates := a.cfg.Store.Watch(ctx, string(a.keys))
	var (
		last   dcs.Update
		again  <-chan time.Time
		logged string
	)
	for {
		select {
		case <-ctx.Done():
			return
		case <-again:
		case u, open := <-updates:
			last = u
			if !open {
				<-ctx.Done()
				return
			}
		}
		if errors.Is(last.Err, dcs.ErrWentBack) {
			return
		}
		if last.Err != nil {
			a.start() // the server starts with the saved values
			continue
		}
		err := a.locked(ctx, func() error {
			ctx, cancel := context.WithTimeout(ctx, stepTimeout)
			defer cancel()
			if len(last.Snapshot.Entries) == 0 && a.state.Record.Version == 0 && a.failure == "" {
				a.start()
				return nil // the cluster does not use this feature
			}
			defer func() { again = time.After(pollInterval) }()
			return a.step(ctx, m, last.Snapshot)
		})
		routine := err == nil || ctx.Err() != nil || errors.Is(err, dcs.ErrConflict) || errors.Is(err, dcs.ErrLeaseNotFound)
		if !routine && err.Error() != logged {
			logged = err.Error()
			a.cfg.Logger.Warn("cannot synchronize the cluster's parameters and rules", zap.Error(err))
		}
	}
}

// step brings the server, the agent's file and the store in line with each other.
func (a *Agent) step(ctx context.Context, m Manager, s dcs.Snapshot) error {
	status, known := m.Cluster()
	if !known {
		return nil
	}
	defer a.start()
	record, rev, err := decode[Record](s, a.keys.record())
	if err != nil {
		m.Warn(ha.AlarmParametersNotApplied, err.Error())
		return err
	}
	if record.Version < a.state.Record.Version {
		switch status.SystemID {
		case "": // it is not known yet whether the store describes the same database
			return nil
		case a.state.SystemID, a.state.FormerID:
			if err = replace(ctx, a.cfg.Store, a.keys.record(), rev, a.state.Record, 0); err == nil {
				a.cfg.Logger.Info("restored the cluster's parameters and rules in the store")
			}
			return err
		}
		kept, old := a.cfg.File+".previous", a.state.Record.Current
		parameters := map[string]string{} // edit-config requires both keys, even if they are empty
		maps.Copy(parameters, old.Parameters)
		text := encode(map[string]any{"parameters": parameters, "access": append([]string{}, old.Access...)})
		if err := atomicfile.Write(kept, text, 0o600, atomicfile.Owner{}); err != nil {
			return err
		}
		a.cfg.Logger.Warn("the cluster has a new database, so the previous database's parameters and rules no longer apply; to keep them, run gausskit edit-config --server --file " + kept)
		a.state.SystemID = ""
	}
	if status.SystemID != "" && status.SystemID != a.state.SystemID {
		a.state.FormerID, a.state.SystemID = a.state.SystemID, status.SystemID
	}
	a.apply(ctx, record)
	a.start()
	if a.failure == "" {
		m.Warn(ha.AlarmParametersNotApplied, "")
	} else {
		m.Warn(ha.AlarmParametersNotApplied, "the cluster's parameters and rules are not applied: "+a.failure)
	}
	return errors.Join(a.save(), a.publish(ctx, s, rev, memberIn(&status, a.cfg.Member).Status), a.answer(ctx, s))
}

// apply configures the server with this member's values from the record.
func (a *Agent) apply(ctx context.Context, record Record) {
	want := record.setFor(a.cfg.Member)
	due := a.failure == "" || record.Version != a.state.Record.Version || (!a.retryAt.IsZero() && !time.Now().Before(a.retryAt))
	a.state.Record = record
	if !due {
		return
	}
	a.failure, a.rejected = "", false
	if want.Equal(a.state.Applied) {
		return
	}
	// The member may have been down when the change was proposed, so the values are validated again.
	if r := a.review(ctx, a.state.Applied, want); len(r.Problems) > 0 {
		a.failure = strings.Join(r.Problems, "; ")
		a.applyRules(ctx, record.Current.Access)
	} else if err := a.configure(ctx, want); err != nil {
		a.failure = err.Error()
	} else {
		a.cfg.Logger.Info("applied the cluster's parameters and rules", zap.Int("change", record.lastChange().ID))
	}
	a.retryAt, a.rejected = time.Now().Add(retryInterval), a.failure != "" && ctx.Err() == nil
}

// applyRules applies the cluster's rules although this member rejects a parameter. Otherwise clients
// could not log in after a failover to this member, and revoked rules would stay in effect.
func (a *Agent) applyRules(ctx context.Context, rules []string) {
	next := Set{Parameters: a.state.Applied.Parameters, Access: rules}
	if !next.Equal(a.state.Applied) && len(a.review(ctx, a.state.Applied, next).Problems) == 0 {
		_ = a.configure(ctx, next) // the alarm is raised in any case, and the agent retries
	}
}

// publish ends this member's trial if the result is known, and otherwise updates the member's report.
// The report waits until the member's published status shows the effect of the change, so that an
// Editor can derive the order of restarts from that status.
func (a *Agent) publish(ctx context.Context, s dcs.Snapshot, recordRev dcs.Revision, published ha.MemberStatus) error {
	record := &a.state.Record
	trying := record.isTrying(a.cfg.Member)
	if trying && a.rejected {
		return replace(ctx, a.cfg.Store, a.keys.record(), recordRev, record.afterTrial(a.failure), 0)
	}
	key := a.keys.report(a.cfg.Member)
	old, rev, _ := decode[report](s, key) // an unreadable report is replaced
	next := report{Version: record.Version, Pending: published.PendingRestart, Failure: a.failure}
	unproven := trying || !maps.Equal(a.state.Proven, a.state.Applied.Parameters)
	mayBeProven := unproven && published.Running && !published.PendingRestart
	if record.Version == 0 || (next == old && !mayBeProven) {
		return nil
	}
	o, err := a.cfg.Server.Observe(ctx)
	if err != nil {
		return err
	}
	if o.Answers && !o.Repeated && !o.PendingRestart {
		a.state.Proven = a.state.Applied.Parameters
		if trying && a.failure == "" {
			return replace(ctx, a.cfg.Store, a.keys.record(), recordRev, record.afterTrial(""), 0)
		}
	}
	if next == old || o.PendingRestart != published.PendingRestart || (o.Answers && o.Configured != published.Configured) {
		return nil
	}
	return replace(ctx, a.cfg.Store, key, rev, next, 0)
}

// answer reviews the proposals that this member has not answered yet.
func (a *Agent) answer(ctx context.Context, s dcs.Snapshot) error {
	var errs []error
	for _, e := range s.Entries {
		id, isProposal := strings.CutPrefix(e.Key, a.keys.proposal(""))
		key := a.keys.review(id, a.cfg.Member)
		if _, answered := s.Get(key); !isProposal || answered {
			continue
		}
		next, _, err := decode[Set](s, e.Key)
		if err == nil {
			err = replace(ctx, a.cfg.Store, key, 0, a.review(ctx, a.state.Record.Current, next), e.Lease)
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}
