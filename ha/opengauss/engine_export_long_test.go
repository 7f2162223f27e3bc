// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss

import (
	"context"
	"os"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// LockCtl holds gs_ctl's lock until the returned file is closed.
func LockCtl(dataDir string) (*os.File, error) {
	return lockCtl(dataDir, atomicfile.Owner{}, CommandFailover)
}

// SetPatience sets the timeout for a clean shutdown before a restart.
func (e *Engine) SetPatience(d time.Duration) { e.launcher.patience = d }

// ApplicationName returns the name that the engine would configure for an upstream.
func (e *Engine) ApplicationName(up ha.Upstream) string { return e.managed.applicationName(up) }

// RememberNodeName saves the node name in a marker file, as the tablespace check does on a real
// server.
func (e *Engine) RememberNodeName(name string) error { return e.dir.Mark(gsdata.NodeMarker, name) }

// ConfigureStart writes postgresql.conf as the engine does before it starts the server.
func (e *Engine) ConfigureStart(ctx context.Context) error {
	_, err := e.managed.configure(ctx, duty{sync: guardNames, starts: true})
	return err
}
