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
	"github.com/gausskit/gausskit/internal/engine"
)

// SetSync writes synchronous_standby_names and returns when the server acts on
// it, which a reload alone does not say: commits are released by the senders,
// each by what it has read, and whether commits wait at all is told by whoever
// reads the configuration first.
//
//   - A sender shows what it has read by its priority, 1 for the members of an
//     ANY list and 0 for others.
//   - A change of k leaves no trace there. So a list with FIRST is set in
//     between, in which each member has a priority of its own above 1; FIRST k
//     demands at least what ANY k does.
//   - From asynchronous to synchronous, a checkpoint is made: the checkpointer
//     reads the configuration before it begins one. And the end of the statements
//     that run is waited for: a session looks whether commits wait at all in its own
//     copy of the configuration, which it renews between two commands.
func (e *Engine) SetSync(ctx context.Context, set ha.SyncSet) error {
	return e.do(ctx, "set sync", func(ctx context.Context) error { return e.setSync(ctx, set) })
}

func (e *Engine) setSync(ctx context.Context, set ha.SyncSet) error {
	if e.cfg.DCF {
		return errors.New("in DCF mode the group decides which nodes commits wait for")
	}
	names, err := formatSync(set)
	if err != nil {
		return err
	}
	s, err := e.running(ctx)
	if err != nil {
		return err
	}
	switch {
	case !e.leads(s.Role):
		return fmt.Errorf("%w: its role is %s", ha.ErrWrongMode, FormatRole(s.Role))
	case s.Role == ha.RoleNormal && set.K > 0:
		return errors.New("a server without peers cannot have synchronous standbys")
	}
	srv, err := findServer(e.cfg.DataDir)
	if err != nil {
		return err
	}
	old, err := e.client.Setting(ctx, "synchronous_standby_names")
	if err != nil {
		return uncertain(err)
	}
	before, err := ParseSyncNames(old)
	unknown := err != nil // somebody else's value
	if names != old {
		e.log.Info("changing the synchronous set", zap.String("from", old), zap.String("to", names))
	}
	if e.assumed.written.Load() == nil { // an adopted server does not admit the members yet
		if err := e.admit(ctx); err != nil {
			return err
		}
	}
	loose := set.K > 0 && (before.K == 0 || unknown)
	if loose {
		if err := e.mark(looseMarker, names); err != nil {
			return err
		}
	}
	if set.K > 0 && before.K > 0 && before.K != set.K {
		if err := e.stepSync(ctx, set); err != nil {
			return err
		}
	}
	if err := e.applySync(ctx, names, func(m ha.MemberID) int {
		if set.K > 0 && set.Has(m) {
			return 1
		}
		return 0
	}); err != nil {
		return err
	}
	// That some session shows a value says nothing of the shared memory that
	// commits go by: an earlier change may have ended before its checkpoint.
	if loose || set.K > 0 && e.syncSure.Load() != int64(srv.pid) {
		if err := e.client.Checkpoint(ctx); err != nil {
			return uncertain(err)
		}
	}
	if _, ok := e.isMarked(looseMarker); ok && set.K > 0 {
		if err := e.awaitStatements(ctx); err != nil {
			return err
		}
		if err := e.unmark(looseMarker); err != nil {
			return uncertain(err)
		}
	}
	e.syncSure.Store(int64(srv.pid))
	if set.K == 0 {
		e.syncSure.Store(0)
	}
	return nil
}

// stepSync sets a list that demands at least what set does, and in which every
// member has a priority that no list with ANY gives it.
func (e *Engine) stepSync(ctx context.Context, set ha.SyncSet) error {
	list := append([]string{`"` + guardName + `"`}, engine.QuoteNames(set.Members)...)
	k := min(set.K, len(list)) // the server refuses more than there are
	between := fmt.Sprintf("FIRST %d (%s)", k, strings.Join(list, ","))
	return e.applySync(ctx, between, func(m ha.MemberID) int {
		if i := slices.Index(set.Members, m); i >= 0 {
			return i + 2
		}
		return 0
	})
}

// applySync writes a value and waits until all senders that could release a
// commit show the priority that it gives them.
func (e *Engine) applySync(ctx context.Context, names string, priority func(ha.MemberID) int) error {
	if err := e.reconfigure(ctx, duty{sync: names}); err != nil {
		return err
	}
	return poll(ctx, "the WAL senders to load the synchronous set", func() (bool, error) {
		senders, err := e.client.Senders(ctx)
		if err != nil {
			return false, uncertain(err)
		}
		for _, s := range senders {
			// Senders that stream to no standby of this cluster count for nobody.
			if s.State != SenderStreaming || s.PeerRole.Role() != ha.RoleStandby {
				continue
			}
			if s.SyncPriority != priority(ha.MemberID(strings.ToLower(s.Name))) {
				return false, nil
			}
		}
		return true, nil
	})
}
