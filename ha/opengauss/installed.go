// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/opengauss/internal/gsconf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsproc"
	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/engine/gausscatalog"
	"github.com/gausskit/gausskit/internal/host/command"
)

// installed is an installation whose release is known.
type installed struct {
	Installation
	gsconf.Dialect
	cache gausscatalog.VersionCache
}

// findInstalled asks the programs in home for their release; see [gsconf.DialectOf]. They run with the user and the variables of as.
func findInstalled(ctx context.Context, home string, as Installation, assumed release.Release, log *zap.Logger) (*installed, error) {
	const timeout = time.Minute // the program is large, and may not be in memory yet
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	found, err := FindInstallation(home)
	if err != nil {
		return nil, err
	}
	as.Home = found.Home
	banner, err := readBanner(ctx, as.Run)
	if err != nil {
		return nil, err
	}
	dialect, err := gsconf.DialectOf(banner, assumed)
	if err != nil {
		return nil, fmt.Errorf("%w, or a later patch release; install one of these, or upgrade gausskit; "+
			"for a distribution such as MogDB, set server.release to the release of openGauss that it is based on", err)
	}
	if dialect.Unlisted {
		log.Warn("unknown server release; assuming the features of a similar one", zap.String("installed", buildOf(banner)), zap.Stringer("release", dialect.Release))
	}
	return &installed{Installation: as, Dialect: dialect}, nil
}

// catalog returns the catalog version of the programs, or 0 if they do not report it.
func (in *installed) catalog(ctx context.Context) int {
	return in.cache.Of(ctx, in.cmd(Program{Name: gsproc.Program}))
}

// programs chooses between Config.Home and Config.UpgradeHome.
type programs struct {
	dataDir string
	all     []*installed
	life    context.Context
}

// pinned returns the installation that runs a database with the given pin.
func (p *programs) pinned(pin gausscatalog.Pin) *installed {
	if len(p.all) > 1 && pin.PrefersSecond(p.all[0].catalog(p.life), p.all[1].catalog(p.life)) {
		return p.all[1]
	}
	return p.all[0]
}

// current returns the installation that the next start would use.
func (p *programs) current() *installed {
	if len(p.all) == 1 {
		return p.all[0]
	}
	pin, _ := gausscatalog.ReadPin(p.dataDir) // a start reports the error
	return p.pinned(pin)
}

// run is the [Runner] of the current installation.
func (p *programs) run(ctx context.Context, program Program) (Output, error) {
	return p.current().Run(ctx, program)
}

// server returns the command that starts the database.
func (p *programs) server(ctx context.Context, args ...string) (command.Cmd, error) {
	pin, err := gausscatalog.ReadPin(p.dataDir)
	in := p.pinned(pin)
	var options []string
	if pin != (gausscatalog.Pin{}) {
		options, err = pin.Arguments(in.catalog(ctx))
	}
	return in.cmd(Program{Name: gsproc.Program, Args: append(args, options...)}), err
}

// checkRestore requires a single release. A backup's pin does not show whether the WAL after it includes an upgrade.
func (p *programs) checkRestore(ctx context.Context) error {
	if len(p.all) > 1 && p.all[0].catalog(ctx) != p.all[1].catalog(ctx) {
		return errors.New("a restore cannot choose between two releases; remove server.upgradePrograms, and set server.programs to the release that ran at the recovery target")
	}
	return nil
}

// pinRestored lets a restored backup use all formats of the installed release, because its WAL may have them.
func (p *programs) pinRestored(ctx context.Context, owner Owner) error {
	pin, err := gausscatalog.ReadPin(p.dataDir)
	if err != nil || pin == (gausscatalog.Pin{}) {
		return err
	}
	version := p.pinned(pin).catalog(ctx)
	if _, err := pin.Arguments(version); err != nil {
		return err
	}
	return gausscatalog.Pin{Programs: version, Working: version}.Write(p.dataDir, owner)
}
