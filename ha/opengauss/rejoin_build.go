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
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/backup/exclusive"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/data/datacheck"
	"github.com/gausskit/gausskit/internal/data/tablespace"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/copycheck"
	"github.com/gausskit/gausskit/replconn"
)

// watchMounts is called before a rejoin inspects the data. A build fails if a volume is mounted afterwards.
func (co *copier) watchMounts(ctx context.Context) (_ context.Context, stop func()) {
	ctx, co.mounts = engine.WatchMounts(ctx, co.cfg.DataDir)
	return ctx, co.mounts.Stop
}

// copy replaces the data with the upstream's.
func (co *copier) copy(ctx context.Context, spec ha.RejoinSpec, why error) error {
	spaces, err := co.relations.inspectTablespaces(ctx, spec.Upstream)
	if spec.Copy && errors.Is(err, ErrForeignData) {
		return fmt.Errorf("%w: %w", ha.ErrCannotCopy, err)
	}
	if err != nil {
		return err
	}
	if err := co.relations.checkListed(spec, spaces); err != nil {
		return err
	}
	if err := co.dir.CheckOnlyWAL(); err != nil && spec.Copy {
		return fmt.Errorf("%w: %w", ha.ErrCannotCopy, err)
	} else if err != nil {
		return err
	}
	if err := tablespace.CheckCreatable(spaces.Dirs); err != nil {
		return err
	}
	volumes := append([]string{co.cfg.DataDir}, spaces.Dirs...)
	attempt := copycheck.Describe(ctx, spec, volumes...)
	state, err := co.dir.State()
	if err != nil {
		return err
	}
	build := co.buildFull
	hasProgram := state == ha.DataNone && co.cfg.FirstCopy != nil // it does not read the upstream's files
	if hasProgram {
		build = co.fillOrBuild
	}
	if err := co.pacer.Admit(attempt, time.Now()); err != nil && (!hasProgram || attempt.Obstacle == "") {
		return err
	}
	permit, err := co.haltAndSave(ctx, spec, custody.Copy)
	if err != nil {
		return err
	}
	if state == ha.DataNone {
		if err := co.dir.Mark(gsdata.LoopbackMarker, loopback); err != nil {
			return err
		}
	}
	co.log.Info("copying the data from the upstream", zap.String("upstream", string(spec.Upstream.Member)), zap.NamedError("why", why))
	began := time.Now()
	if err = build(ctx, permit, spec.Upstream, spaces); err != nil {
		err = tablespace.AddSpaceAdvice(err, spaces.Dirs)
	}
	attempt.Free = copycheck.FreeSpace(volumes...)
	if err := co.pacer.Note(attempt, err, time.Since(began), time.Now()); err != nil {
		return copycheck.WithReason(err, why)
	}
	return nil
}

// buildMode returns the kind of build to use with an upstream. A cross-cluster build preserves this
// member's pg_hba.conf. A member without existing data gets the other cluster's rules, because
// otherwise no client would be admitted.
func (co *copier) buildMode(ctx context.Context, up ha.Upstream, mode BuildMode) (BuildMode, error) {
	ours, err := engine.Exists(co.dir.Path(gsdata.HBAFile))
	if err != nil {
		return mode, err
	}
	cross := isAbroad(up) && ours && co.programs.current().Release.Can(release.CrossClusterBuild)
	switch {
	case mode == BuildIncremental && cross:
		return BuildCrossClusterIncremental, nil
	case mode == BuildIncremental:
		return mode, nil
	case co.roles.roleBehind(ctx, up) == ha.RoleCascade && cross:
		return BuildCrossClusterStandbyFull, nil
	case co.roles.roleBehind(ctx, up) == ha.RoleCascade:
		return BuildStandbyFull, nil
	case cross:
		return BuildCrossClusterFull, nil
	}
	return mode, nil
}

func (co *copier) buildFull(ctx context.Context, permit custody.Permit, up ha.Upstream, spaces gsdata.Spaces) error {
	return co.build(ctx, permit, up, BuildFull, spaces)
}

// build rebuilds the data of a stopped server and starts it.
func (co *copier) build(ctx context.Context, permit custody.Permit, up ha.Upstream, mode BuildMode, spaces gsdata.Spaces) error {
	err := co.dir.Incomplete().Protect(ctx, func(ctx context.Context, mounts *engine.MountWatch) error {
		mounts.Add(spaces.Dirs...)
		if err := co.mounts.Check(); err != nil {
			return err
		}
		return co.replaceData(ctx, permit, up, mode, spaces)
	})
	if err != nil {
		return err
	}
	co.relations.forget()
	return uncertain(co.launcher.launch(ctx, duty{upstream: up, sync: guardNames}, ha.StartStandby))
}

// replaceData runs gs_ctl build, and marks the data as incomplete meanwhile.
func (co *copier) replaceData(ctx context.Context, permit custody.Permit, up ha.Upstream, mode BuildMode, spaces gsdata.Spaces) error {
	full, act := mode == BuildFull, custody.Rewind
	if full {
		act = custody.Copy
	}
	if err := permit.Check(act); err != nil {
		return err
	}
	if err := co.dir.MakeDir(co.cfg.DataDir); err != nil {
		return err
	}
	mode, err := co.buildMode(ctx, up, mode)
	if err != nil {
		return err
	}
	co.launcher.keepUnarchived(ctx)
	if err := co.managed.moveAudit(ctx, auditBeforeBuild); err != nil {
		return err
	}
	if err := co.dir.KeepEntries(co.fileSettings(), full); err != nil {
		return err
	}
	if err := co.dir.AboutToServe(); err != nil {
		return err
	}
	if err := co.dir.MarkIncomplete("build " + mode.String() + " from " + up.Address); err != nil {
		return err
	}
	if full {
		if err := co.dir.SetOthersAside(spaces); err != nil {
			return err
		}
		if err := co.dir.UnlinkDirectories(); err != nil {
			return err
		}
	}
	if err := co.dir.Unmark(gsdata.NodeMarker); err != nil { // gs_ctl uses the name in postgresql.conf
		return err
	}
	if err := co.prepareBuild(ctx, up); err != nil {
		return err
	}
	if co.copiesOtherCluster(mode) {
		if err := co.takeNodeName(ctx, up); err != nil {
			return err
		}
	}
	o := BuildOptions{Mode: mode, KeepStopped: true, Discard: true, Progress: co.reportBuild}
	// Without an explicit channel, "-b standby_full" looks for a source in the other cluster first,
	// and "-b full" leaves the tablespaces under the upstream's node name.
	if mode == BuildStandbyFull || (mode == BuildFull && co.relations.compareNodeNames(ctx, up) != nil) {
		if o.From, err = co.peers.channelTo(up); err != nil {
			return err
		}
	}
	if !full {
		defer co.peers.hurryRewind(ctx, up)()
	}
	if err := co.runBuild(ctx, o); err != nil {
		return err
	}
	if err := (exclusive.Dirs{Data: co.cfg.DataDir}).AfterBuild(); err != nil {
		return uncertain(err)
	}
	if err := co.checkBuildIsReplayable(ctx); err != nil {
		return uncertain(err)
	}
	op := datacheck.Rewind
	if full {
		op = datacheck.Copy
	}
	if err := co.finishData(ctx, up, op, mode.String()); err != nil {
		return uncertain(err)
	}
	return uncertain(co.dir.MarkComplete())
}

// finishData calls Config.AfterCopy, syncs data that has been copied or rewound, and updates the records about it.
func (co *copier) finishData(ctx context.Context, up ha.Upstream, op datacheck.Operation, method string) error {
	if err := co.dir.RemoveCopiedAudit(); err != nil {
		return err
	}
	if err := co.putBack(true); err != nil {
		return err
	}
	if co.cfg.AfterCopy != nil {
		if err := co.cfg.AfterCopy(ctx, up); err != nil {
			return fmt.Errorf("cannot adapt the copied data directory: %w", err)
		}
	}
	if err := engine.SyncData(ctx, co.cfg.DataDir, co.dir.Owner); err != nil {
		return err
	}
	if op == datacheck.Copy {
		if err := co.dir.Unmark(gsdata.MissingMarker); err != nil {
			return err
		}
	}
	if err := datacheck.Mark(co.cfg.RunDir, co.dir.Owner, op); err != nil {
		return err
	}
	if err := co.gate.Clear(custody.Replaced); err != nil {
		return err
	}
	if err := co.control.rememberSystem(ctx); err != nil {
		return err
	}
	return co.dir.Mark(gsdata.BuiltMarker, method)
}

// buildLog is a file in the run directory that holds the output of the last build. If GAUSSLOG is
// not set, gs_ctl writes no log of its own.
const buildLog = "last-build.log"

func (co *copier) runBuild(ctx context.Context, o BuildOptions) error {
	defer co.copied.Reset()
	r, err := co.tool.Build(engine.HideLateMounts(ctx), o)
	if r.output == "" {
		return err
	}
	if err != nil && copycheck.LastingCause(err.Error()) == "" { // the pacer looks for such a cause in the error
		if cause := copycheck.LastingCause(r.output); cause != "" {
			err = fmt.Errorf("%w: %s", err, cause)
		}
	}
	if werr := co.dir.Write(co.dir.RunPath(buildLog), []byte(r.output)); werr != nil {
		co.log.Warn("cannot save the output of gs_ctl build", zap.Error(werr))
	} else if err != nil {
		return fmt.Errorf("%w (its output is in %s)", err, co.dir.RunPath(buildLog))
	}
	return err
}

func (co *copier) reportBuild(p BuildProgress) {
	co.copied.Report(co.log, p.Done.Bytes(), p.Total.Bytes())
	if co.cfg.Progress != nil {
		co.cfg.Progress(p)
	}
}

// channelTo returns the channel to an upstream.
func (pc *peerClient) channelTo(up ha.Upstream) (*replconn.Channel, error) {
	p, err := pc.cfg.peerAt(up)
	if err != nil {
		return nil, err
	}
	remote, err := p.endpoint()
	if err != nil {
		return nil, err
	}
	local, err := pc.cfg.self().endpoint()
	return &replconn.Channel{Local: local, Remote: remote}, err
}

// prepareBuild writes the files that gs_ctl reads, and the member-specific files that a build
// omits. gs_ctl rejects a configuration with an include.
func (co *copier) prepareBuild(ctx context.Context, up ha.Upstream) error {
	if err := co.inherit(ctx, up); err != nil {
		return err
	}
	if err := co.dir.PrepareBuild(co.cfg.DCF); err != nil {
		return err
	}
	if err := co.managed.nameSchemas(ctx, false); err != nil { // a failed start leaves its line
		return err
	}
	_, err := co.managed.configure(ctx, duty{upstream: up, sync: guardNames, only: true})
	return err
}

// fileSettings returns the settings in postgresql.conf. A member without a valid file has none.
func (in *instance) fileSettings() map[string]string {
	if c, _ := in.conf.Load(); c != nil {
		return c.Effective()
	}
	return nil
}

// putBack returns this host's files to the data directory, after a build or after a failure to begin one.
func (in *instance) putBack(built bool) error {
	if err := in.dir.PutBack(in.fileSettings(), built, "replaced-files-"+timeSuffix()); err != nil {
		return fmt.Errorf("cannot return this host's files to the data directory: %w", err)
	}
	return nil
}
