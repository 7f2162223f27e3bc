// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/data/datacheck"
	"github.com/gausskit/gausskit/internal/data/tablespace"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/replconn"
)

// copy replaces the data with the upstream's.
func (e *Engine) copy(ctx context.Context, spec ha.RejoinSpec, why error) error {
	e.log.Info("copying the data from the upstream", zap.String("upstream", string(spec.Upstream.Member)), zap.NamedError("why", why))
	spaces, err := e.inspectTablespaces(ctx, spec.Upstream)
	if spec.Copy && errors.Is(err, ErrForeignData) {
		return fmt.Errorf("%w: %w", ha.ErrCannotCopy, err)
	}
	if err != nil {
		return err
	}
	if err := e.checkListed(spec, spaces); err != nil {
		return err
	}
	if err := e.dir.CheckOnlyWAL(); err != nil && spec.Copy {
		return fmt.Errorf("%w: %w", ha.ErrCannotCopy, err)
	} else if err != nil {
		return err
	}
	permit, err := e.haltAndSave(ctx, spec, custody.Copy)
	if err != nil {
		return err
	}
	if err := e.build(ctx, permit, spec.Upstream, BuildFull, spaces); err != nil {
		return errors.Join(tablespace.AddSpaceAdvice(err, spaces.Dirs), why)
	}
	return nil
}

// buildMode returns the kind of build to use with an upstream. A cross-cluster build preserves this
// member's pg_hba.conf. A member without existing data gets the other cluster's rules, because
// otherwise no client would be admitted.
func (e *Engine) buildMode(ctx context.Context, up ha.Upstream, mode BuildMode) (BuildMode, error) {
	ours, err := engine.Exists(e.dir.Path(gsdata.HBAFile))
	if err != nil {
		return mode, err
	}
	cross := isAbroad(up) && ours && e.programs.current().Release.Can(release.CrossClusterBuild)
	switch {
	case mode == BuildIncremental && cross:
		return BuildCrossClusterIncremental, nil
	case mode == BuildIncremental:
		return mode, nil
	case e.roleBehind(ctx, up) == ha.RoleCascade && cross:
		return BuildCrossClusterStandbyFull, nil
	case e.roleBehind(ctx, up) == ha.RoleCascade:
		return BuildStandbyFull, nil
	case cross:
		return BuildCrossClusterFull, nil
	}
	return mode, nil
}

// build rebuilds the data of a stopped server and starts it.
func (e *Engine) build(ctx context.Context, permit custody.Permit, up ha.Upstream, mode BuildMode, spaces gsdata.Spaces) error {
	err := e.dir.Incomplete().Protect(ctx, func(ctx context.Context, mounts *engine.MountWatch) error {
		mounts.Add(spaces.Dirs...)
		if err := e.mounts.Check(); err != nil {
			return err
		}
		return e.replaceData(ctx, permit, up, mode, spaces)
	})
	if err != nil {
		return err
	}
	e.relations = nil
	return uncertain(e.launch(ctx, duty{upstream: up, sync: guardNames}, ha.StartStandby))
}

// replaceData runs gs_ctl build, and marks the data as incomplete meanwhile.
func (e *Engine) replaceData(ctx context.Context, permit custody.Permit, up ha.Upstream, mode BuildMode, spaces gsdata.Spaces) error {
	full, act := mode == BuildFull, custody.Rewind
	if full {
		act = custody.Copy
	}
	if err := permit.Check(act); err != nil {
		return err
	}
	if err := e.dir.MakeDir(e.cfg.DataDir); err != nil {
		return err
	}
	mode, err := e.buildMode(ctx, up, mode)
	if err != nil {
		return err
	}
	e.keepUnarchived(ctx)
	if err := errors.Join(e.dir.AboutToServe(), e.dir.MarkIncomplete("build "+mode.String()+" from "+up.Address)); err != nil {
		return err
	}
	if full {
		if err := errors.Join(e.dir.SetOthersAside(spaces), e.dir.UnlinkDirectories()); err != nil {
			return err
		}
	}
	if err := e.dir.Unmark(gsdata.NodeMarker); err != nil { // gs_ctl uses the name in postgresql.conf
		return err
	}
	if err := e.prepareBuild(ctx, up); err != nil {
		return err
	}
	if e.copiesOtherCluster(mode) {
		if err := e.takeNodeName(ctx, up); err != nil {
			return err
		}
	}
	o := BuildOptions{Mode: mode, KeepStopped: true, Discard: true, Progress: e.reportBuild}
	// Without an explicit channel, "-b standby_full" looks for a source in the other cluster first,
	// and "-b full" leaves the tablespaces under the upstream's node name.
	if mode == BuildStandbyFull || (mode == BuildFull && e.compareNodeNames(ctx, up) != nil) {
		if o.From, err = e.channelTo(up); err != nil {
			return err
		}
	}
	if err := e.runBuild(ctx, o); err != nil {
		return err
	}
	op := datacheck.Rewind
	if full {
		op = datacheck.Copy
		if err := e.dir.Unmark(gsdata.MissingMarker); err != nil {
			return uncertain(err)
		}
	}
	if err := datacheck.Mark(e.cfg.RunDir, e.dir.Owner, op); err != nil {
		return uncertain(err)
	}
	return uncertain(errors.Join(e.custodian.gate.Clear(custody.Replaced), e.control.rememberSystem(ctx), e.dir.Mark(gsdata.BuiltMarker, mode.String()), e.dir.MarkComplete()))
}

// buildLog is a file in the run directory that holds the output of the last build. If GAUSSLOG is
// not set, gs_ctl writes no log of its own.
const buildLog = "last-build.log"

func (e *Engine) runBuild(ctx context.Context, o BuildOptions) error {
	defer e.copied.Reset()
	r, err := e.tool.Build(engine.HideLateMounts(ctx), o)
	if r.output == "" {
		return err
	}
	if werr := e.dir.Write(e.dir.RunPath(buildLog), []byte(r.output)); werr != nil {
		e.log.Warn("cannot save the output of gs_ctl build", zap.Error(werr))
	} else if err != nil {
		return fmt.Errorf("%w (its output is in %s)", err, e.dir.RunPath(buildLog))
	}
	return err
}

func (e *Engine) reportBuild(p BuildProgress) {
	e.copied.Report(e.log, p.Done.Bytes(), p.Total.Bytes())
	if e.cfg.Progress != nil {
		e.cfg.Progress(p)
	}
}

// channelTo returns the channel to an upstream.
func (e *Engine) channelTo(up ha.Upstream) (*replconn.Channel, error) {
	p, err := e.cfg.peerAt(up)
	if err != nil {
		return nil, err
	}
	remote, err := p.endpoint()
	if err != nil {
		return nil, err
	}
	local, err := e.cfg.self().endpoint()
	return &replconn.Channel{Local: local, Remote: remote}, err
}

// prepareBuild writes the files that gs_ctl reads, and the member-specific files that a build
// omits. gs_ctl rejects a configuration with an include.
func (e *Engine) prepareBuild(ctx context.Context, up ha.Upstream) error {
	if err := e.inherit(ctx, up); err != nil {
		return err
	}
	if err := e.dir.PrepareBuild(e.cfg.DCF); err != nil {
		return err
	}
	_, err := e.managed.configure(ctx, duty{upstream: up, sync: guardNames, only: true})
	return err
}
