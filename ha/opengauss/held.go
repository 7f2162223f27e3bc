// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"cmp"
	"errors"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/savedwal"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// noteReview writes or removes the marker of a held rejoin according to the result of a review, which it returns.
func (e *Engine) noteReview(result error) error {
	marker := e.dir.Path(savedwal.HeldMarker)
	switch {
	case result == nil:
		return atomicfile.Remove(marker)
	case errors.Is(result, ha.ErrDataAtRisk):
		e.beganHold.Store(true)
		return errors.Join(result, e.dir.Write(marker, nil))
	}
	return result
}

// reportHold keeps a member from being promoted without force while its rejoin is held, because an election
// compares only positions. It also raises the alarm of a hold that an earlier manager has begun.
func (e *Engine) reportHold(o *ha.Observation) {
	if o.Data != ha.DataPresent {
		return
	}
	marker := e.dir.Path(savedwal.HeldMarker)
	if held, _ := engine.Exists(marker); !held { // an unreadable data directory is reported elsewhere
		return
	}
	if o.Streaming || o.Writable { // the cluster has continued from this member's WAL
		if err := atomicfile.Remove(marker); err != nil {
			e.log.Warn("cannot remove the marker of a held rejoin", zap.Error(err))
		}
		return
	}
	o.Unfit = cmp.Or(o.Unfit, "it has commits that the primary lacks")
	if !e.beganHold.Load() {
		o.Warnings = o.Warnings.With(ha.AlarmRejoinHeld, savedwal.HeldEarlier)
	}
}
