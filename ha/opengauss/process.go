// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsproc"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// errAstray means that the server is running, but its directory has moved.
var errAstray = errors.New("its server is still running in a directory that has since been moved or hidden by a mount")

// observeAstray observes a server that has lost its data directory. Such a server cannot be
// reconfigured or restarted, so it is reported as unresponsive. The main purpose is to find out
// whether it can still accept writes.
func (mo *monitor) observeAstray(ctx context.Context, srv gsproc.Server, o *ha.Observation) {
	o.Role = ha.RolePrimary
	if s, err := mo.watch.State(ctx); err == nil && !mo.leads(s.Role) {
		o.Role = s.Role
	}
	o.ProblemCode, o.Problem = cause.Displaced, fmt.Sprintf("%s: %v (process %d)", mo.cfg.DataDir, errAstray, srv.PID)
	if srv.DirErr != nil {
		o.ProblemCode, o.Problem = cause.DataUnreadable, fmt.Sprintf("%s (process %d)", unseenDir(srv.DirErr), srv.PID)
	}
}

func unseenDir(why error) string { return "cannot inspect the data directory: " + why.Error() }
