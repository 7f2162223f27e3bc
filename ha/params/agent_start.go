// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package params

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
)

// Start calls start, which starts the server. If that fails while the cluster has parameters that
// the server has never started with, Start tries again with earlier ones: first those from before the
// changes that need a restart, and then those of the last successful start. The new parameters count
// as the cause only if such an attempt succeeds. Use Start as the engine's StartHook.
func (a *Agent) Start(ctx context.Context, start func() error) error {
	failure := a.recordStart(ctx, start)
	if failure == nil || ctx.Err() != nil || errors.Is(failure, ha.ErrNeedsRejoin) || errors.Is(failure, ha.ErrWrongMode) {
		return failure
	}
	return a.locked(ctx, func() error { return a.fallBack(ctx, start, failure) })
}

// recordStart calls start, and remembers the parameters if it has started a stopped server. It does not
// take the agent's lock, whose holder may be waiting for the engine.
func (a *Agent) recordStart(ctx context.Context, start func() error) error {
	applied, untested := a.applied.Load(), false
	if !maps.Equal(*applied, *a.started.Load()) {
		o, err := a.cfg.Server.Observe(ctx)
		untested = err == nil && !o.Running // adopting a running server proves nothing
	}
	err := start()
	if err == nil && untested {
		a.started.Store(applied)
	}
	return err
}

// fallBack tries to start the server with earlier parameters. The rules stay, so that a revoked rule
// does not return.
func (a *Agent) fallBack(ctx context.Context, start func() error, failure error) error {
	failed := a.state.Applied
	started, tried := *a.started.Load(), []map[string]string{failed.Parameters}
	for i, parameters := range []map[string]string{a.state.Proven,
		revertMentioned(failed.Parameters, started, failure.Error()), keepProtective(started, failed.Parameters)} {
		earlier := Set{Parameters: parameters, Access: failed.Access}
		names := changedNames(earlier.Under(a.cfg.Own), failed.Under(a.cfg.Own))
		if len(names) == 0 || slices.ContainsFunc(tried, func(t map[string]string) bool { return maps.Equal(t, parameters) }) {
			continue
		}
		tried = append(tried, parameters)
		if o, err := a.cfg.Server.Observe(ctx); err != nil || o.Running {
			break
		}
		a.cfg.Logger.Warn("the server did not start; trying the cluster's earlier parameters", zap.Strings("parameters", names), zap.Error(failure))
		if a.configure(ctx, earlier) != nil {
			continue
		}
		if err := a.recordStart(ctx, start); err != nil && ctx.Err() != nil {
			return err
		} else if err != nil {
			continue
		}
		a.failure = fmt.Sprintf("the server did not start after the change of %s, and runs with the earlier values: %v", strings.Join(names, ", "), failure)
		a.retryAt, a.rejected = time.Time{}, true
		if i > 0 {
			// The server has run with these values, so the failure may have had another cause. They
			// return if they pass the review.
			a.retryAt = time.Now().Add(retryInterval)
		}
		return nil
	}
	if a.state.Applied.Equal(failed) {
		return failure
	}
	return errors.Join(failure, a.configure(ctx, failed))
}

// keepProtective returns the earlier parameters with the current value of each one that protects data, and cannot
// make a start fail. Even a brief return to an earlier value could drop a slot, or leave a gap in the archive.
func keepProtective(earlier, current map[string]string) map[string]string {
	s := Set{Parameters: earlier}.clone()
	names := []string{"archive_command", "archive_library", "archive_dest", "fsync", "full_page_writes",
		permanentSlots, "max_slot_wal_keep_size", "synchronized_standby_slots", "hot_standby_feedback"}
	if earlier["wal_level"] == current["wal_level"] { // a start can fail with a lower one
		names = append(names, "sync_replication_slots")
	}
	for _, name := range names {
		if value, set := current[name]; set {
			s.Parameters[name] = value
		} else {
			delete(s.Parameters, name)
		}
	}
	return s.Parameters
}

// revertMentioned returns the failed parameters with the earlier value of each one that the server's
// error mentions, by its name or its quoted value. The other changes since the last start then stay.
func revertMentioned(failed, earlier map[string]string, message string) map[string]string {
	s := Set{Parameters: failed}.clone()
	for _, name := range changedNames(s, Set{Parameters: earlier}) {
		if !strings.Contains(message, `"`+name+`"`) && (failed[name] == "" || !strings.Contains(message, failed[name]+`"`)) {
			continue
		}
		if value, set := earlier[name]; set {
			s.Parameters[name] = value
		} else {
			delete(s.Parameters, name)
		}
	}
	return s.Parameters
}
