// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsconf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/internal/backup/exclusive"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/data/datacheck"
	"github.com/gausskit/gausskit/internal/engine"
)

// fillOrBuild fills an empty data directory with Config.FirstCopy, or with a full build if that fails. It starts the server.
func (co *copier) fillOrBuild(ctx context.Context, permit custody.Permit, up ha.Upstream, spaces gsdata.Spaces) error {
	if err := permit.Check(custody.Copy); err != nil {
		return err
	}
	source, err := co.peers.describe(ctx, up)
	if err != nil {
		co.log.Warn("cannot query the upstream to check the result of the copy program; using gs_ctl build", zap.Error(err))
		return co.buildFull(ctx, permit, up, spaces)
	}
	if err := co.clearForProgram(up, spaces); err != nil {
		return err
	}
	failure := co.fill(ctx, up, source, spaces)
	if failure == nil {
		return uncertain(co.finishFilled(ctx, up))
	}
	const timeout = 10 * time.Second // a server must not keep running on incomplete data
	brief, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
	defer cancel()
	if err := co.launcher.stop(brief, ha.StopKill); err != nil || ctx.Err() != nil || errors.Is(failure, engine.ErrReplaced) {
		return uncertain(errors.Join(failure, err))
	}
	co.log.Warn("the copy program failed; falling back to gs_ctl build", zap.Error(failure))
	if err := co.discardFilled(spaces); err != nil {
		return err
	}
	return co.buildFull(ctx, permit, up, spaces)
}

// finishFilled marks the data as complete, and starts the server unless it runs already.
func (co *copier) finishFilled(ctx context.Context, up ha.Upstream) error {
	if err := co.dir.MarkComplete(); err != nil || !co.cfg.DCF {
		return err
	}
	return co.launcher.launch(ctx, duty{upstream: up, sync: guardNames}, ha.StartStandby)
}

// describe returns the system identifier and the WAL position of an upstream.
func (pc *peerClient) describe(ctx context.Context, up ha.Upstream) (ha.Peer, error) {
	if pc.cfg.Password == "" {
		return ha.Peer{}, errNoPassword
	}
	ctx, cancel := context.WithTimeout(ctx, observeLimit)
	defer cancel()
	p, _, err := pc.askSource(ctx, up.Address)
	return p, err
}

// clearForProgram marks the data as incomplete, and empties the directories that the program will fill.
func (co *copier) clearForProgram(up ha.Upstream, spaces gsdata.Spaces) error {
	if err := co.mounts.Check(); err != nil {
		return err
	}
	if err := engine.ClearMount(co.cfg.DataDir); err != nil {
		return err
	}
	if err := co.dir.MakeDir(co.cfg.DataDir); err != nil {
		return err
	}
	if err := co.dir.MakePrivate(); err != nil {
		return err
	}
	if err := co.dir.AboutToServe(); err != nil {
		return err
	}
	if err := co.dir.MarkIncomplete("copy program for " + up.Address); err != nil {
		return err
	}
	if err := co.dir.SetOthersAside(spaces); err != nil {
		return err
	}
	return co.dir.ClearSpaces(spaces)
}

// discardFilled removes what the program has written.
func (co *copier) discardFilled(spaces gsdata.Spaces) error {
	if err := co.mounts.Check(); err != nil {
		return err
	}
	if _, err := co.dir.State(); err != nil { // the program has replaced the directory
		return err
	}
	if err := co.dir.ClearSpaces(spaces); err != nil {
		return err
	}
	return co.dir.Empty()
}

// fill runs the program, and starts a standby on its result. The data stays marked as incomplete until the standby has
// the WAL that the upstream had at first, because this member may have confirmed that WAL before it lost its data.
func (co *copier) fill(ctx context.Context, up ha.Upstream, source ha.Peer, spaces gsdata.Spaces) error {
	backup := co.restore.Standby()
	err := co.dir.Incomplete().Protect(ctx, func(ctx context.Context, mounts *engine.MountWatch) error {
		mounts.Add(spaces.Dirs...)
		co.log.Info("running the copy program to create the data directory")
		began := time.Now()
		if err := co.cfg.FirstCopy(engine.HideLateMounts(ctx), up); err != nil {
			return err
		}
		if err := backup.Prepare(ctx, began, source.SystemID); err != nil {
			return err
		}
		return co.adaptBackup(ctx, up)
	})
	if err != nil {
		return err
	}
	if backup.WALCommand == "" && co.cfg.ArchiveCommand != nil {
		if backup.WALCommand, backup.Env, err = co.cfg.ArchiveCommand(ctx); err != nil {
			co.log.Warn("cannot use the archive, so the upstream must have all WAL since the backup", zap.Error(err))
		}
	}
	co.relations.forget()
	if co.cfg.DCF {
		return co.reachGroup(ctx, up, backup)
	}
	return co.catchUp(ctx, up, backup, source.LSN)
}

// adaptBackup gives a backup of any member the files that a build would leave.
func (co *copier) adaptBackup(ctx context.Context, up ha.Upstream) error {
	if err := co.dir.MakePrivate(); err != nil {
		return err
	}
	if err := co.programs.pinRestored(ctx, co.dir.Owner); err != nil {
		return err
	}
	node := gsconf.NodeNameIn(co.conf.Path())
	if co.cfg.DCF {
		if err := co.removeSourceGroup(ctx); err != nil {
			return err
		}
	}
	if err := co.dir.RemoveSourceFiles(); err != nil {
		return err
	}
	if err := (exclusive.Dirs{Run: co.cfg.RunDir}).End(); err != nil { // the label is not that of an interrupted backup of this member
		return err
	}
	if err := co.conf.InheritAccessRecord(); err != nil {
		return err
	}
	if err := co.prepareBuild(ctx, up); err != nil {
		return err
	}
	if err := co.dir.RenameTablespaces(node, gsconf.NodeNameIn(co.conf.Path())); err != nil {
		return err
	}
	return co.finishData(ctx, up, datacheck.Copy, "copy program")
}

// catchUp replays the archive in as many parts as the WAL volume needs, until the standby streams and has reached a position.
func (co *copier) catchUp(ctx context.Context, up ha.Upstream, backup *restore.Standby, goal ha.LSN) error {
	var refused Detail
	for {
		grown, err := backup.FetchWAL(ctx)
		switch {
		case err != nil:
			return err
		case refused != "" && !grown:
			return fmt.Errorf("the backup cannot follow %s, and no archive has the missing WAL: %s", up.Member, refused)
		}
		if err := co.launcher.launch(ctx, duty{upstream: up, sync: guardNames}, ha.StartStandby); err != nil {
			return err
		}
		if refused, err = co.awaitPosition(ctx, goal); err != nil || refused == "" {
			return err
		}
		if err := co.launcher.halt(ctx); err != nil {
			return err
		}
	}
}

// awaitPosition waits until the standby streams and has received a position, or reports why it needs a build.
func (co *copier) awaitPosition(ctx context.Context, goal ha.LSN) (refused Detail, err error) {
	const interval, patience = 200 * time.Millisecond, 5 * time.Minute
	var last replayState
	moved := time.Now()
	err = engine.Poll(ctx, interval, "the standby to catch up", func() (bool, error) {
		now, err := co.readReplayState(ctx)
		if now != last {
			last, moved = now, time.Now()
		}
		if err == nil && time.Since(moved) > patience {
			err = fmt.Errorf("the replay of the backup has not advanced beyond %v for %v", now.applied, patience)
		}
		return now.refused != "" || (now.streaming && now.received >= goal), err
	})
	return last.refused, err
}

// replayState is the progress of a standby that has started from a backup.
type replayState struct {
	received, applied ha.LSN
	streaming         bool
	refused           Detail // why it needs a build
}

// readReplayState returns an error only if the server has exited.
func (co *copier) readReplayState(ctx context.Context) (replayState, error) {
	within, cancel := context.WithTimeout(ctx, observeLimit)
	defer cancel()
	s, err := co.client.State(within)
	if err != nil { // the server accepts no session until its data is consistent
		control, _ := co.control.read(ctx) // an unreadable file shows no progress
		state := replayState{applied: control.MinRecovery}
		if file, err := readStateFile(co.cfg.DataDir); err == nil && co.dir.WrittenSinceStart(stateFile) && file.Rebuild.NeedsBuild() {
			state.refused = Detail(file.Rebuild.String())
		}
		return state, co.lost(err)
	}
	if s.NeedsBuild() {
		return replayState{refused: s.Detail}, nil
	}
	p, _ := co.client.Position(within) // the next poll repeats a failed query
	r, _ := co.client.Receiver(within)
	streaming := r != nil && (s.State == StateNormal || s.State == StateCatchup)
	return replayState{received: max(p.Received, p.Applied), applied: p.Applied, streaming: streaming}, nil
}
