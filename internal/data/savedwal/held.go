// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package savedwal

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// HeldMarker is a file in a data directory while a rejoin waits for an operator. It is
// empty unless the member is one side of a fork on the same timeline.
const HeldMarker = "pgsql_tmp.rejoin-held"

// HeldEarlier is the text of the alarm about a hold that an earlier manager has begun.
const HeldEarlier = "its rejoin was held before its manager restarted, so it may have acknowledged commits that the primary lacks"

// heldName is the file in the run directory that holds a heldWAL.
const heldName = "held-wal.json"

// heldWAL records since which term a rejoin has been held. It no longer applies once the WAL ends elsewhere.
type heldWAL struct {
	Term     ha.Term `json:"term"`
	Timeline uint32  `json:"timeline"`
	End      ha.LSN  `json:"end"`
	Fork     ha.LSN  `json:"fork,omitempty"`
}

// readHeld returns the record of a held rejoin, if there is one.
func (s Store) readHeld() (held heldWAL, found bool) {
	text, _ := os.ReadFile(filepath.Join(s.runDir, heldName)) // normally absent
	return held, json.Unmarshal(text, &held) == nil
}

// WithHeldFork returns t with the fork of an earlier hold of the same WAL, if that fork is earlier. An engine that
// cannot compare WAL takes the position of a primary in the same term for the fork, and that position advances.
func (s Store) WithHeldFork(ctx context.Context, t Tail) (Tail, error) {
	held, found := s.readHeld()
	if !found || held.Timeline != t.Known.Timeline || held.Fork == 0 || held.Fork >= t.Known.Fork {
		return t, nil
	}
	earlier := t
	earlier.Known.Fork = held.Fork
	if saved, _, _, err := earlier.examine(ctx); err != nil || saved.End != held.End {
		return t, err
	}
	return earlier, nil
}

// submit requests a review in the given term. It tells the reviewer whether the same WAL was held before, because
// a later failover can make that WAL look like the ordinary loss of a former primary.
func (s Store) submit(ctx context.Context, saved ha.SavedWAL, term ha.Term, reviewer ha.WALReviewer) error {
	path := filepath.Join(s.runDir, heldName)
	if held, found := s.readHeld(); found && held.Timeline == saved.Timeline && held.End == saved.End {
		saved.Term = held.Term
	}
	switch result := reviewer.Review(ctx, saved); {
	case result == nil:
		return atomicfile.Remove(path)
	case !errors.Is(result, ha.ErrDataAtRisk) || saved.Term != 0:
		return result
	default:
		text, _ := json.Marshal(heldWAL{Term: term, Timeline: saved.Timeline, End: saved.End, Fork: saved.Fork}) // cannot fail for numbers
		return errors.Join(result, atomicfile.Write(path, text, 0o600, s.owner))
	}
}
