// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package archive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/message/cause"
)

const (
	segmentSize = ha.LSN(16 * ha.MiB)

	// Files in the run directory.
	backlogDir     = "unarchived"             // segments that wait for the archive
	unconfirmedDir = "unarchived-unconfirmed" // segments of a former primary that may have diverged
	standbyMarker  = "archive-standby"        // exists from the start of a standby until its WAL is handled after a promotion
)

// Settings say where the server archives. Both are empty if it does not.
type Settings struct {
	Command string // archive_command
	Dest    string // archive_dest, which takes precedence
}

// Keeper looks after the archive on one member.
type Keeper struct {
	DataDir, RunDir string
	Account         engine.Account
	Environment     []string // of archive_command
	Log             *zap.Logger
	// Settings asks the running server.
	Settings func(context.Context) (Settings, error)
	// SystemID returns the system identifier of the local database.
	SystemID func(context.Context) (string, error)

	files sync.Mutex // held while files are moved to the backlog; not while the archive is used

	mu      sync.Mutex
	running bool
	next    time.Time     // when the next round is due
	pause   time.Duration // between rounds that fail
	primary bool          // in the latest observation
	failing time.Time     // when the rounds began to fail
	warning ha.Warning
}

func (k *Keeper) walDir() string             { return filepath.Join(k.DataDir, "pg_xlog") }
func (k *Keeper) runPath(name string) string { return filepath.Join(k.RunDir, name) }

func (k *Keeper) statusFile(name, suffix string) string {
	return filepath.Join(k.walDir(), "archive_status", name+suffix)
}

// segments lists, in order, the segments that have a file with the given suffix in dir.
func segments(dir, suffix string) (names []string) {
	entries, _ := os.ReadDir(dir) // absent if there are none
	for _, entry := range entries {
		if name, ok := strings.CutSuffix(entry.Name(), suffix); ok && restore.IsSegment(name) {
			names = append(names, name)
		}
	}
	return names
}

// endsBy reports whether a segment is complete in WAL that has reached a position.
func endsBy(name string, position ha.LSN) bool {
	return name[8:] < restore.SegmentAt(0, position, segmentSize)[8:]
}

// Observe adds the alarm about unarchived segments to an observation of a running server. If work is
// due, it passes that work to the run function, which must execute it in the background.
func (k *Keeper) Observe(o *ha.Observation, run func(func(context.Context))) {
	const interval, longestPause = time.Second, cause.Recheck
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.warning.Text != "" {
		o.Warnings = o.Warnings.Put(k.warning)
	}
	if k.primary != o.Writable {
		k.primary = o.Writable
		k.next = time.Time{}
		k.pause = 0
	}
	if k.running || time.Now().Before(k.next) {
		return
	}
	// The WAL of a standby counts as the cluster's only while its upstream accepts it.
	primary, position := o.Writable, o.LSN
	if !primary {
		position = o.Applied
		if !o.Streaming {
			position = 0
		}
	}
	k.running = true
	run(func(ctx context.Context) {
		err := k.Round(ctx, primary, position)
		k.mu.Lock()
		defer k.mu.Unlock()
		k.running = false
		if err == nil || errors.Is(err, errUnconfirmed) { // the next position may confirm the segments
			k.pause = 0
		} else {
			k.pause = min(max(2*k.pause, interval), longestPause)
		}
		if k.primary == primary {
			k.next = time.Now().Add(max(k.pause, interval))
		}
		if err == nil || ctx.Err() == nil {
			k.report(err, time.Now())
		}
	})
}

// notReadyPatience is how long a new archive may reject segments without an alarm.
const notReadyPatience = 30 * time.Second

// report updates the warning with the result of a round. The caller holds k.mu.
func (k *Keeper) report(err error, now time.Time) {
	if err == nil {
		k.failing = time.Time{}
		k.warning = ha.Warning{}
		return
	}
	if errors.Is(err, errUnknownSettings) {
		return
	}
	k.failing = cmp.Or(k.failing, now)
	if errors.Is(err, errNotReady) && now.Sub(k.failing) < notReadyPatience {
		return
	}
	k.warning = ha.Warning{
		Code:  ha.AlarmArchiveFailing,
		Since: k.failing,
		Text:  "the WAL archive may have a gap from a change of primary: " + err.Error(),
	}
}

var errUnknownSettings = errors.New("cannot read the archive settings")

// Round does the work that is due on a server whose WAL is known to be the cluster's up to a position.
// It returns an error if segments remain that the archive may lack.
func (k *Keeper) Round(ctx context.Context, primary bool, position ha.LSN) error {
	if !primary {
		if err := k.Demoted(0); err != nil {
			return err
		}
	}
	if err := k.keepOwn(ctx, unconfirmedDir); err != nil { // or a later segment would confirm them
		return err
	}
	undecided, err := k.confirm(position)
	if err != nil {
		return err
	}
	marked, err := engine.Exists(k.runPath(standbyMarker))
	promoted := marked && primary
	if idle := !promoted && len(undecided)+len(segments(k.runPath(backlogDir), "")) == 0; idle || err != nil {
		return err
	}
	settings, err := k.Settings(ctx)
	if err != nil {
		return fmt.Errorf("%w: %w", errUnknownSettings, err)
	}
	if promoted {
		if err := k.fill(ctx, settings, position); err != nil {
			return err
		}
	}
	return cmp.Or(k.flush(ctx, settings, primary), k.resolve(undecided, settings)) // independent steps, so both run
}

// fill archives the segments that a promoted server received as a standby. It keeps those that it
// cannot archive in the backlog, because the server is free to recycle them.
func (k *Keeper) fill(ctx context.Context, s Settings, position ha.LSN) error {
	done := segments(filepath.Join(k.walDir(), "archive_status"), ".done")
	if s == (Settings{}) || len(done) == 0 {
		return atomicfile.Remove(k.runPath(standbyMarker))
	}
	// A segment that a build copied has no status, and neither has one at whose end the receiver stopped.
	names := slices.DeleteFunc(segments(k.walDir(), ""), func(name string) bool {
		queued, _ := engine.Exists(k.statusFile(name, ".ready")) // archiving it twice is harmless
		return queued || name < done[0] || !endsBy(name, position)
	})
	listed, works := s.list(), true
	for _, name := range names {
		if holds(listed, filepath.Join(k.walDir(), name)) {
			continue
		}
		// The copy cannot be recycled while the command reads it.
		if err := k.keep(name, backlogDir, false); err != nil {
			return err
		}
		works = works && k.flush(ctx, s, true) == nil // the caller tries again, and reports the error
		if err := ctx.Err(); err != nil {
			return err
		}
	}
	return atomicfile.Remove(k.runPath(standbyMarker))
}

// flush archives the backlog, oldest segment first.
func (k *Keeper) flush(ctx context.Context, s Settings, primary bool) error {
	if err := k.keepOwn(ctx, backlogDir); err != nil {
		return err
	}
	dir, listed := k.runPath(backlogDir), s.list()
	names := segments(dir, "")
	for i, name := range names {
		path := filepath.Join(dir, name)
		if !holds(listed, path) {
			if err := k.store(ctx, s, path, primary); err != nil {
				return fmt.Errorf("cannot archive %s (segments waiting in %s: %d): %w", name, dir, len(names)-i, err)
			}
			k.Log.Info("archived a WAL segment that the former primary may not have archived", zap.String("file", name))
		}
		if err := atomicfile.Remove(path); err != nil {
			return err
		}
	}
	return nil
}
