// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/atomicfile"
	"github.com/gausskit/gausskit/internal/datacheck"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/replconn"
)

// copy replaces the data with the upstream's.
func (e *Engine) copy(ctx context.Context, spec ha.RejoinSpec, why error) error {
	e.log.Info("copying the data from the upstream", zap.String("upstream", string(spec.Upstream.Member)), zap.NamedError("why", why))
	if err := e.haltAndSave(ctx, spec); err != nil {
		return err
	}
	if err := e.build(ctx, spec.Upstream, BuildFull); err != nil {
		return errors.Join(err, why)
	}
	return nil
}

// buildMode returns the kind of build to use with an upstream. A cross-cluster build preserves this
// member's pg_hba.conf. A member without existing data gets the other cluster's rules, because
// otherwise no client would be admitted.
func (e *Engine) buildMode(ctx context.Context, up ha.Upstream, mode BuildMode) (BuildMode, error) {
	ours, err := engine.Exists(e.path(hbaFile))
	if err != nil {
		return mode, err
	}
	cross := isAbroad(up) && ours && e.release.Can(release.CrossClusterBuild)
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
func (e *Engine) build(ctx context.Context, up ha.Upstream, mode BuildMode) error {
	if err := e.makeDir(e.cfg.DataDir); err != nil {
		return err
	}
	mode, err := e.buildMode(ctx, up, mode)
	if err != nil {
		return err
	}
	e.keepUnarchived(ctx)
	if err := errors.Join(e.aboutToServe(), e.mark(brokenMarker, "build "+mode.String()+" from "+up.Address)); err != nil {
		return err
	}
	if err := e.unmark(nodeMarker); err != nil { // gs_ctl uses the name in postgresql.conf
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
	if mode != BuildIncremental && mode != BuildCrossClusterIncremental {
		op = datacheck.Copy
		if err := e.unmark(missingMarker); err != nil {
			return uncertain(err)
		}
	}
	if err := datacheck.Mark(e.cfg.RunDir, e.owner, op); err != nil {
		return uncertain(err)
	}
	if err := errors.Join(e.rememberSystem(ctx), e.mark(builtMarker, mode.String()), e.unmark(brokenMarker)); err != nil {
		return uncertain(err)
	}
	return uncertain(e.launch(ctx, duty{upstream: up, sync: guardNames}, ha.StartStandby))
}

// buildLog is a file in the run directory that holds the output of the last build. If GAUSSLOG is
// not set, gs_ctl writes no log of its own.
const buildLog = "last-build.log"

func (e *Engine) runBuild(ctx context.Context, o BuildOptions) error {
	defer e.copied.Reset()
	r, err := e.tool.Build(ctx, o)
	if r.output == "" {
		return err
	}
	if werr := atomicfile.Write(e.runPath(buildLog), []byte(r.output), 0o600, e.owner); werr != nil {
		e.log.Warn("cannot save the output of gs_ctl build", zap.Error(werr))
	} else if err != nil {
		return fmt.Errorf("%w (its output is in %s)", err, e.runPath(buildLog))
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

// paxosFiles hold the index of a DCF group. gs_initdb creates them. gs_ctl writes to them at the
// end of a build, and fails if they are missing (backup.cpp: UpdatePaxosIndexFile).
var paxosFiles = [...]string{"paxosindex", "paxosindex.backup"} // read-only

// prepareBuild writes the files that gs_ctl reads, and the member-specific files that a build
// omits. gs_ctl rejects a configuration with an include.
func (e *Engine) prepareBuild(ctx context.Context, up ha.Upstream) error {
	if err := e.inherit(ctx, up); err != nil {
		return err
	}
	for _, name := range paxosFiles {
		if found, err := engine.Exists(e.path(name)); err != nil {
			return err
		} else if e.cfg.DCF && !found {
			if err := atomicfile.Write(e.path(name), nil, 0o600, e.owner); err != nil {
				return err
			}
		}
	}
	// gs_ctl replaces the file with the primary's, unless the build fails midway.
	if found, err := engine.Exists(e.path(hbaFile)); err != nil {
		return err
	} else if !found {
		if err := atomicfile.Write(e.path(hbaFile), []byte("local all all trust\n"), 0o600, e.owner); err != nil {
			return err
		}
	}
	// gs_ctl's markers from an interrupted build prevent package conf from editing.
	if err := atomicfile.Remove(e.path(buildMarker)); err != nil {
		return err
	}
	_, err := e.configure(ctx, duty{upstream: up, sync: guardNames, only: true})
	return err
}
