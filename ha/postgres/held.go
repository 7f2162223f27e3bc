// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/internal/data/savedwal"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// heldMarker is a file in the data directory while a rejoin waits for an operator. A server that streams
// from a later primary overwrites its own WAL, after which no rejoin can find the commits that it held.
const heldMarker = savedwal.HeldMarker

// noteReview writes or removes heldMarker according to the result of a review, which it returns.
func (e *Engine) noteReview(result error) error {
	switch {
	case result == nil:
		return e.releaseHold()
	case errors.Is(result, ha.ErrDataAtRisk):
		text := ""
		if fork, forked := errors.AsType[*forkError](result); forked {
			text = heldForFork + fork.at.String()
		}
		if !e.isHeld() {
			e.beganHold.Store(true)
		}
		return joinCleanup(result, e.dir.Write(heldMarker, text))
	}
	return result
}

func (e *Engine) isHeld() bool {
	held, _ := engine.Exists(e.dir.Path(heldMarker)) // checkMayStream reports an error
	return held
}

// reportHold raises the alarm of a hold that an earlier manager has begun. A paused cluster or a downtime prevents
// the next review, which would raise it again.
func (e *Engine) reportHold(o *ha.Observation) {
	detached := o.Data == ha.DataPresent && !o.Streaming && !o.Writable
	if detached && !e.beganHold.Load() && e.isHeld() {
		w := ha.Warning{Code: ha.AlarmRejoinHeld, Text: savedwal.HeldEarlier}
		if e.overwrittenAt() != 0 {
			w.ProblemCode = cause.HeldOverwritten
		}
		o.Warnings = o.Warnings.Put(w)
	}
}

// heldForFork begins the text of heldMarker after a forkError. The position follows.
const heldForFork = "fork "

// heldFork returns the position of the forkError for which this member is held, or 0.
func (e *Engine) heldFork() ha.LSN {
	text, _ := os.ReadFile(e.dir.Path(heldMarker))                      // normally absent
	at, _ := ha.ParseLSN(strings.TrimPrefix(string(text), heldForFork)) // 0 for any other hold
	return cmp.Or(at, e.openedAt())
}

// isForked reports whether this member is known to be one side of an unrecorded fork.
func (e *Engine) isForked() bool { return e.heldFork() != 0 || e.overwrittenAt() != 0 }

// reportFork keeps a member from being promoted without force after an unrecorded fork. An election compares
// only positions, which the two sides have in common.
func (e *Engine) reportFork(o *ha.Observation) {
	if !o.Writable && o.Unfit == "" && e.isForked() {
		o.Unfit = "its WAL differs from the primary's on the same timeline"
	}
}

func (e *Engine) releaseHold() error { return atomicfile.Remove(e.dir.Path(heldMarker)) }

// releaseFork is called when a comparison has shown that the upstream has all of this member's WAL.
func (e *Engine) releaseFork() error {
	if e.openedAt() == 0 {
		return e.releaseHold()
	}
	return errors.Join(e.forgetOpened(), e.releaseHold())
}

// standbyOf returns the settings of a standby that may stream from an upstream.
func standbyOf(up ha.Upstream) pgconf.RoleSettings {
	return pgconf.RoleSettings{Upstream: up, Sync: pgconf.GuardNames}
}

// checkMayStream returns the settings with which the server follows an upstream, or an error if only a rejoin
// may give it that upstream.
func (e *Engine) checkMayStream(ctx context.Context, up ha.Upstream) (d pgconf.RoleSettings, err error) {
	d = standbyOf(up)
	held, err := engine.Exists(e.dir.Path(heldMarker))
	switch {
	case err != nil || up.Address == "":
		return d, err
	case held:
		return d, fmt.Errorf("%w: an earlier rejoin was held", ha.ErrNeedsRejoin)
	case e.wasOpenedAt(ctx) != 0:
		return d, fmt.Errorf("%w: the server was started by hand as a primary", ha.ErrNeedsRejoin)
	}
	if err := e.checkNoLostWAL(up); err != nil {
		return d, err
	}
	d.Gated, err = e.checkSameWAL(ctx, up)
	return d, err
}
