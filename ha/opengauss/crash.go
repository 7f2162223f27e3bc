// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsproc"
	"github.com/gausskit/gausskit/internal/engine"
)

// noteExit reaps the server that this engine started, and records whether it has crashed.
func (e *Engine) noteExit() {
	ended, exit := e.procs.Child.Reap(gsproc.Program)
	e.crashes.Update(ended, exit, func(from int64) string {
		return engine.ReadLogEnd(e.conf.CollectorFile(), 0) + "\n" + engine.ReadLogEnd(e.LogFile(), from)
	})
}
