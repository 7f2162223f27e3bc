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
	"github.com/gausskit/gausskit/internal/atomicfile"
)

// HeldMarker is a file in a PostgreSQL data directory while a rejoin waits for an operator. It is
// empty unless the member is one side of a fork on the same timeline.
const HeldMarker = "pgsql_tmp.rejoin-held"

// heldName is the file in the run directory that holds a heldWAL.
const heldName = "held-wal.json"

// heldWAL records since which term a rejoin has been held. It no longer applies once the WAL ends elsewhere.
type heldWAL struct {
	Term     ha.Term `json:"term"`
	Timeline uint32  `json:"timeline"`
	End      ha.LSN  `json:"end"`
}

// submit requests a review in the given term. It tells the reviewer whether the same WAL was held before, because
// a later failover can make that WAL look like the ordinary loss of a former primary.
func (s Store) submit(ctx context.Context, saved ha.SavedWAL, term ha.Term, reviewer ha.WALReviewer) error {
	path := filepath.Join(s.runDir, heldName)
	var held heldWAL
	text, _ := os.ReadFile(path) // normally absent
	if json.Unmarshal(text, &held) == nil && held.Timeline == saved.Timeline && held.End == saved.End {
		saved.Term = held.Term
	}
	switch result := reviewer.Review(ctx, saved); {
	case result == nil:
		return atomicfile.Remove(path)
	case !errors.Is(result, ha.ErrDataAtRisk) || saved.Term != 0:
		return result
	default:
		text, _ = json.Marshal(heldWAL{Term: term, Timeline: saved.Timeline, End: saved.End}) // cannot fail for numbers
		return errors.Join(result, atomicfile.Write(path, text, 0o600, s.owner))
	}
}
