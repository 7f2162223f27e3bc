// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsproc"
	"github.com/gausskit/gausskit/internal/engine"
)

// noteExit reaps the server that this engine started, and records whether it has crashed.
func (in *instance) noteExit() {
	ended, exit := in.procs.Child.Reap(gsproc.Program)
	in.crashes.Update(ended, exit, func(from int64) string {
		return engine.ReadLogEnd(in.conf.CollectorFile(), 0) + "\n" + engine.ReadLogEnd(in.dir.RunPath(logName), from)
	})
}
