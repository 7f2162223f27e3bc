// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"os"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// A standby that was restored from a snapshot replays the archive, and then looks like one that has lost nothing.
// The engine therefore notes where the standby's own WAL ended; see ha.Observation.OwnEnd.

// ownEndMarker is a file in the data directory that holds that position until the server streams or is promoted.
// It outlasts restarts, because the server keeps the restored segments with its own.
const ownEndMarker = "pgsql_tmp.own-wal-end"

// ownEnd returns the position in ownEndMarker, or 0.
func (e *Engine) ownEnd() ha.LSN {
	text, _ := os.ReadFile(e.dir.Path(ownEndMarker)) // normally absent
	at, _ := ha.ParseLSN(string(text))
	return at
}

// noteOwnEnd is called with the end of the local WAL, before a standby starts with access to the archive.
func (e *Engine) noteOwnEnd(end ha.LSN) error {
	if e.ownEnd() != 0 {
		return nil
	}
	return e.dir.Write(ownEndMarker, end.String())
}

// noteCopyStart is like noteOwnEnd for a copy or a backup, which has no WAL of its own. A restore is
// expected to end in the archive.
func (e *Engine) noteCopyStart() error {
	if restores, err := engine.Exists(e.dir.Path(pgdata.RecoverySignal)); restores || err != nil {
		return err
	}
	begin, _ := e.dir.BackupStart() // the server reports an unreadable label
	if begin.LSN == 0 {
		return nil
	}
	return e.noteOwnEnd(begin.LSN)
}

// receivesWAL is like o.Streaming, but false for a gated standby, whose receiver appears to stream until the
// upstream has rejected its slot.
func (e *Engine) receivesWAL(o *ha.Observation) bool {
	if !o.Streaming {
		return false
	}
	d, err := e.conf.ReadRole()
	return err == nil && !d.Gated
}

// reportOwnEnd sets o.OwnEnd for a server that responds.
func (e *Engine) reportOwnEnd(o *ha.Observation) {
	switch end := e.ownEnd(); {
	case end == 0:
	case o.Writable || e.receivesWAL(o):
		if err := e.forgetOwnEnd(); err != nil {
			e.log.Debug("cannot remove the note of where this server's own WAL ended", zap.Error(err))
		}
	case o.Applied > end:
		o.OwnEnd = end
	}
}

func (e *Engine) forgetOwnEnd() error { return atomicfile.Remove(e.dir.Path(ownEndMarker)) }
