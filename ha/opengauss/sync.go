// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsproc"
)

// SetSync writes synchronous_standby_names and returns when the server enforces it. A reload alone
// does not guarantee that: each WAL sender releases commits according to the configuration that it
// has read, and the first process to read the configuration decides whether commits wait at all.
//
//   - A sender's priority shows which configuration it has read: 1 for the
//     members of an ANY list, and 0 for others.
//   - A change of k does not affect the priorities. SetSync therefore first sets
//     a FIRST list, in which each member has a distinct priority above 1. FIRST k
//     is at least as strict as ANY k.
//   - To switch from asynchronous to synchronous, SetSync runs a checkpoint,
//     because the checkpointer reads the configuration before each checkpoint. SetSync also waits
//     for running statements, because a session consults its own copy of the configuration, which
//     it refreshes only between commands.
func (e *Engine) SetSync(ctx context.Context, set ha.SyncSet) error {
	return e.do(ctx, "set sync", func(ctx context.Context) error { return e.promoter.setSync(ctx, set) })
}

func (pr *promoter) setSync(ctx context.Context, set ha.SyncSet) error {
	if pr.cfg.DCF {
		return errors.New("in DCF mode, the group itself decides which nodes must confirm a commit")
	}
	names, err := formatSync(set)
	if err != nil {
		return err
	}
	s, err := pr.running(ctx)
	if err != nil {
		return err
	}
	switch {
	case !pr.leads(s.Role):
		return fmt.Errorf("%w: the server's role is %s", ha.ErrWrongMode, FormatRole(s.Role))
	case s.Role == ha.RoleNormal && set.K > 0:
		return errors.New("a server without peers cannot have synchronous standbys")
	}
	srv, err := gsproc.Find(pr.cfg.DataDir)
	if err != nil {
		return err
	}
	old, err := pr.client.Setting(ctx, "synchronous_standby_names")
	if err != nil {
		return uncertain(err)
	}
	before, err := ParseSyncNames(old)
	unknown := err != nil // a value that another program wrote
	if names != old {
		pr.log.Info("changing the synchronous set", zap.String("from", old), zap.String("to", names))
	}
	if pr.managed.assumed.written.Load() == nil { // a server that was taken over has no pg_hba.conf rules for the members yet
		if err := pr.managed.admit(ctx, false); err != nil {
			return err
		}
		pr.ensureUser(ctx)
	}
	loose := set.K > 0 && (before.K == 0 || unknown)
	if loose {
		if err := pr.dir.Mark(looseMarker, names); err != nil {
			return err
		}
	}
	if set.K > 0 && before.K > 0 && before.K != set.K {
		if err := pr.managed.stepSync(ctx, set); err != nil {
			return err
		}
	}
	if err := pr.managed.applySync(ctx, names, func(m ha.MemberID) int {
		if set.K > 0 && set.Has(m) {
			return 1
		}
		return 0
	}); err != nil {
		return err
	}
	// Commits use the state in shared memory. If an earlier change was interrupted before its
	// checkpoint, that state may differ from the value that a session shows.
	if loose || set.K > 0 && pr.managed.syncConfirmed.Load() != int64(srv.PID) {
		if err := pr.client.Checkpoint(ctx); err != nil {
			return uncertain(err)
		}
	}
	if set.K > 0 && pr.dir.MayBeMarked(looseMarker) {
		if err := pr.awaitStatements(ctx); err != nil {
			return err
		}
		if err := pr.dir.Unmark(looseMarker); err != nil {
			return uncertain(err)
		}
	}
	pr.managed.confirmSync(srv.PID)
	if set.K == 0 {
		pr.managed.confirmSync(0)
	}
	pr.managed.leaveNormalRole(ctx)
	return nil
}

// stepSync sets an intermediate list that is at least as strict as the requested set, and that
// gives every member a priority that cannot occur with an ANY list.
func (mc *managedConfig) stepSync(ctx context.Context, set ha.SyncSet) error {
	list := append([]string{`"` + guardName + `"`}, listedNames(set.Members)...)
	k := min(set.K, len(list)) // the server rejects a k above the number of names
	between := fmt.Sprintf("FIRST %d (%s)", k, strings.Join(list, ","))
	return mc.applySync(ctx, between, func(m ha.MemberID) int {
		if i := slices.Index(set.Members, m); i >= 0 {
			return i + 2
		}
		return 0
	})
}

// applySync writes a value and waits until every sender that could release a commit shows its new
// priority.
func (mc *managedConfig) applySync(ctx context.Context, names string, priority func(ha.MemberID) int) error {
	if err := mc.reconfigure(ctx, duty{sync: names}); err != nil {
		return err
	}
	return poll(ctx, "the WAL senders to load the synchronous set", func() (bool, error) {
		senders, err := mc.client.Senders(ctx)
		if err != nil {
			return false, uncertain(err)
		}
		for _, s := range senders {
			// Senders that do not stream to a standby of this cluster never release commits.
			if s.State != SenderStreaming || s.PeerRole.Role() != ha.RoleStandby {
				continue
			}
			if s.SyncPriority != priority(memberNamed(s.Name)) {
				return false, nil
			}
		}
		return true, nil
	})
}

// confirmSync records the server whose commits are known to wait for standbys, or 0.
func (mc *managedConfig) confirmSync(pid int) { mc.syncConfirmed.Store(int64(pid)) }
