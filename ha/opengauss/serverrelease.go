// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsconf"
	"github.com/gausskit/gausskit/ha/opengauss/release"
)

// findRelease asks the installed programs for their release. If the release is not recognized, the
// engine uses Config.Release instead, and also accepts parameters that package conf does not list.
func (e *Engine) findRelease(ctx context.Context) error {
	r, err := ReadRelease(ctx, e.in.Run)
	if errors.Is(err, release.ErrUnknown) {
		if e.cfg.Release == release.Unknown {
			return fmt.Errorf("%w; set Release to the most similar known release", err)
		}
		e.log.Warn("unknown server release; using the configured release instead", zap.Stringer("release", e.cfg.Release), zap.Error(err))
		e.dialect = gsconf.Dialect{Release: e.cfg.Release, MayKnow: true}
		return nil
	}
	e.dialect = gsconf.Dialect{Release: r, MayKnow: r != r.Like()}
	return err
}

// checkKnown reports parameters that the release does not support, which would prevent the server
// from starting.
func (e *Engine) checkKnown(v *problems) {
	if len(e.cfg.OtherCluster) > 0 && !e.dialect.Knows(crossPrefix+"1") {
		v.add("OtherCluster", "release %s does not support channels to another cluster", e.dialect.Release)
	}
	e.checkParameters(v, e.cfg.Parameters)
}

func (e *Engine) checkParameters(v *problems, parameters map[string]string) {
	for _, name := range slices.Sorted(maps.Keys(parameters)) {
		switch in := conf.Known(name); {
		case e.dialect.Knows(name):
		case in == 0:
			v.add("Parameters", "%s: not a parameter of any known release", name)
		default:
			v.add("Parameters", "%s: not a parameter of release %s; supported by: %s", name, e.dialect.Release, in)
		}
	}
}
