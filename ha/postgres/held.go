// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/atomicfile"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/savedwal"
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
		if _, forked := errors.AsType[*forkError](result); forked {
			text = heldForFork
		}
		return joinCleanup(result, e.dir.Write(heldMarker, text))
	}
	return result
}

// heldForFork is the text of heldMarker after a forkError.
const heldForFork = "fork"

// reportFork keeps a member from being promoted without force after an unrecorded fork. An election compares
// only positions, which the two sides have in common.
func (e *Engine) reportFork(o *ha.Observation) {
	text, _ := os.ReadFile(e.dir.Path(heldMarker)) // normally absent
	if !o.Writable && o.Unfit == "" && string(text) == heldForFork {
		o.Unfit = "its WAL differs from the primary's on the same timeline"
	}
}

func (e *Engine) releaseHold() error { return atomicfile.Remove(e.dir.Path(heldMarker)) }

// checkMayStream returns an error if only a rejoin may give the server this upstream.
func (e *Engine) checkMayStream(ctx context.Context, up ha.Upstream) error {
	held, err := engine.Exists(e.dir.Path(heldMarker))
	if held && up.Address != "" {
		return fmt.Errorf("%w: an earlier rejoin was held", ha.ErrNeedsRejoin)
	}
	if err != nil {
		return err
	}
	if err := e.checkNoLostWAL(up); err != nil {
		return err
	}
	return e.checkSameWAL(ctx, up)
}
