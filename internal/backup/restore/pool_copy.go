// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/dssdb"
	"github.com/gausskit/gausskit/internal/engine"
)

// copiedFile is in the run directory of the member that has copied another cluster to the volumes.
const copiedFile = "copied"

// Copied reports whether this member has finished [Pool.Copy].
func (p *Pool) Copied() (bool, error) { return engine.Exists(filepath.Join(p.RunDir, copiedFile)) }

// Copy replaces a database that has never run with a copy of another cluster's, and leaves all servers stopped. Only this
// member has the copy's backup_label, so its server must be the first to start.
func (p *Pool) Copy(ctx context.Context) (err error) {
	defer p.step.Store(nil)
	if err := os.RemoveAll(p.Dir); err != nil {
		return err
	}
	for _, dir := range []string{p.RunDir, p.Dir} {
		if err := engine.MakeDir(dir, p.Account.Owner); err != nil {
			return err
		}
	}
	defer func() { err = errors.Join(err, os.RemoveAll(p.Dir)) }()
	p.programs = p.Programs
	stop, err := p.startStorage(ctx, p.Storage.Start, dssdb.Options{Dir: p.Dir, Fenced: p.Fenced})
	if err != nil {
		return err
	}
	defer stop()
	if state, err := p.Storage.State(); err != nil || state.Served {
		return cmp.Or(err, fmt.Errorf("%w: the database on the shared storage has been in use", ha.ErrDataExists))
	}
	p.begin("copying the other cluster's database")
	if err := p.storage.Build(ctx, p.InstanceDir); err != nil {
		return err
	}
	// gs_ctl syncs only the volumes (backup.cpp: BaseBackup), but backup_label is in the instance's directory.
	if err := engine.SyncData(ctx, p.InstanceDir, p.Account.Owner); err != nil {
		return err
	}
	return p.write(filepath.Join(p.RunDir, copiedFile), "")
}
