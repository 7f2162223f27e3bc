// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsconf"
	"github.com/gausskit/gausskit/ha/opengauss/release"
)

// findRelease asks the installed programs for their release; see [gsconf.DialectOf].
func (e *Engine) findRelease(ctx context.Context) error {
	banner, err := readBanner(ctx, e.in.Run)
	if err != nil {
		return err
	}
	if e.dialect, err = gsconf.DialectOf(banner, e.cfg.Release); err != nil {
		return fmt.Errorf("%w, or a later patch release; install one of these, or upgrade gausskit", err)
	}
	if e.dialect.Unlisted {
		e.log.Warn("unknown server release; assuming the features of a similar one", zap.String("installed", buildOf(banner)), zap.Stringer("release", e.dialect.Release))
	}
	return nil
}

// sharesCommitMode reports whether a session's synchronous_commit applies to all sessions (syncrep.cpp: SyncRepWaitMode).
func (e *Engine) sharesCommitMode() bool { return e.dialect.Release == release.V210 }

const sharedCommitWarning = "in openGauss 2.1, a session that lowers synchronous_commit lowers it for all sessions, so a failover can lose acknowledged writes; upgrade openGauss"

// checkKnown reports parameters that the release does not support, which would prevent the server
// from starting.
func (e *Engine) checkKnown(v *problems) {
	if len(e.cfg.OtherCluster) > 0 && !e.dialect.Knows(crossPrefix+"1") {
		v.add("OtherCluster", "release %s does not support channels to another cluster", e.dialect.Release)
	}
	e.checkParameters(v, e.cfg.Parameters)
}

func (e *Engine) checkParameters(v *problems, parameters map[string]string) {
	if err := e.dialect.CheckRedo(parameters); err != nil {
		v.add("Parameters", "%w", err)
	}
	for _, name := range slices.Sorted(maps.Keys(parameters)) {
		switch in := conf.Known(name); {
		case e.dialect.Accepts(name):
		case in == 0:
			v.add("Parameters", "%s: not a parameter of any known release", name)
		default:
			v.add("Parameters", "%s: not a parameter of release %s; supported by: %s", name, e.dialect.Release, in)
		}
	}
}
