// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"io/fs"
	"os"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/internal/engine"
)

// leftRole returns the role in which the data was last used.
func (e *Engine) leftRole(ctx context.Context) (ha.Role, error) {
	if built, err := engine.Exists(e.dir.RunPath(gsdata.BuiltMarker)); err != nil || built {
		return ha.RoleStandby, err
	}
	d, err := e.readControl(ctx)
	if err != nil {
		return ha.RoleUnknown, err
	}
	if d.State.isStandby() {
		return ha.RoleStandby, nil
	}
	return ha.RolePrimary, nil
}

// controlCache caches the output of pg_controldata until the control file changes.
type controlCache struct {
	mu struct {
		sync.Mutex
		data  ControlData
		stamp fs.FileInfo
		read  time.Time
	}
}

// readControl runs pg_controldata, unless the control file is unchanged. A file that was written
// very recently is read again, because its timestamp may be too coarse to reveal a second write.
func (e *Engine) readControl(ctx context.Context) (ControlData, error) {
	info, err := os.Stat(e.dir.Path(gsdata.ControlFile))
	if err != nil {
		return ControlData{}, err
	}
	const settled = 100 * time.Millisecond
	c := &e.control.mu
	c.Lock()
	if old := c.stamp; old != nil && os.SameFile(old, info) && old.ModTime().Equal(info.ModTime()) && c.read.Sub(info.ModTime()) > settled {
		defer c.Unlock()
		return c.data, nil
	}
	c.Unlock()
	read := time.Now()
	d, err := e.tool.ControlData(ctx)
	if err != nil {
		return ControlData{}, err
	}
	c.Lock()
	defer c.Unlock()
	c.data, c.stamp, c.read = d, info, read
	return d, nil
}
