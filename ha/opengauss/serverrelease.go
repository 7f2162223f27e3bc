// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"fmt"
	"maps"
	"slices"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/release"
)

// sharesCommitMode reports whether a session's synchronous_commit applies to all sessions (syncrep.cpp: SyncRepWaitMode).
func (in *instance) sharesCommitMode() bool { return in.programs.current().Release == release.V210 }

const sharedCommitWarning = "in openGauss 2.1, a session that lowers synchronous_commit lowers it for all sessions, so a failover can lose acknowledged writes"

// checkKnown reports parameters that the release does not support, which would prevent the server
// from starting.
func (in *instance) checkKnown(v *problems) {
	if len(in.cfg.OtherCluster) > 0 && !in.programs.current().Knows(crossPrefix+"1") {
		v.add("OtherCluster", "release %s does not support channels to another cluster", in.programs.current().Release)
	}
	in.programs.current().checkParameters(v, in.cfg.Parameters)
}

func (in *installed) checkParameters(v *problems, parameters map[string]string) {
	if err := in.CheckRedo(parameters); err != nil {
		v.add("Parameters", "%w", err)
	}
	for _, name := range slices.Sorted(maps.Keys(parameters)) {
		switch known := conf.Known(name); {
		case in.Accepts(name):
		case known == 0:
			v.doubt(name, fmt.Errorf("%s: not a parameter of any known release", name))
		default:
			v.doubt(name, fmt.Errorf("%s: not a parameter of release %s; supported by: %s", name, in.Release, known))
		}
	}
}
