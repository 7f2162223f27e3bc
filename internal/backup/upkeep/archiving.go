// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upkeep

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/backup"
	"github.com/gausskit/gausskit/internal/backup/repository"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/diskspace"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// archiveScript keeps the script for the server's archive commands current.
type archiveScript struct {
	member *backup.Member // from which text was made
	s3     repository.S3
	text   string
}

func (a *archiveScript) write(ctx context.Context, m *backup.Member) error {
	if s3, _ := m.Repository.S3(); m != a.member || s3 != a.s3 { // open reports an error
		s, err := m.Own().Open(ctx)
		if err != nil {
			return err
		}
		a.text = s.Tool().Script()
		a.member = m
		a.s3 = s3
	}
	file := m.Local().ScriptFile()
	if old, err := os.ReadFile(file); err == nil && string(old) == a.text {
		return nil
	}
	account, err := m.Host.Account()
	if err != nil {
		return err
	}
	return atomicfile.Write(file, []byte(a.text), 0o600, account.Owner)
}

// archiving makes the server archive to backupRepository as the configuration and the credentials change. It
// never contacts the repository, so it also protects the WAL volume while a tool hangs.
type archiving struct {
	Manager
	configured bool // the server's parameters are those for a repository
	script     archiveScript
}

func (a *archiving) run(ctx context.Context) {
	logged := ""
	for delay := time.Duration(0); wait.For(ctx, delay); delay = time.Second {
		m := a.Member()
		if !a.InCharge() {
			continue
		}
		var err error
		if m.HasRepository() {
			err = a.script.write(ctx, m)
			a.protectWALVolume(ctx, m)
		}
		if err == nil && a.configured != m.HasRepository() {
			if err = a.apply(ctx, m); err == nil {
				a.configured = m.HasRepository()
			}
		}
		if text := alarmText(err); text != logged && ctx.Err() == nil {
			logged = text
			if err != nil {
				a.Log.Warn("cannot set up the archiving of WAL; retrying", zap.Error(err))
			}
		}
	}
}

// apply writes the server's parameters after backupRepository was added or removed.
func (a *archiving) apply(ctx context.Context, m *backup.Member) error {
	a.Reloads.Lock()
	defer a.Reloads.Unlock()
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second) // the engine may be busy with a copy for hours
	defer cancel()
	var err error
	if m.Engine.Traits().ManagerArchives {
		err = trackChanges(ctx, m)
	} else {
		err = a.WriteParameters(ctx)
	}
	if err != nil || m.HasRepository() {
		return err
	}
	return atomicfile.Remove(m.Local().ScriptFile()) // it has the credentials
}

// protectWALVolume keeps a failed repository from filling the primary's volume.
func (a *archiving) protectWALVolume(ctx context.Context, m *backup.Member) {
	volume := diskspace.WAL(m.DataDir)
	if _, short := volume.WALLimit(); !short || m.Engine.Traits().ManagerArchives || !backsUp(a.Node.Status()) {
		return
	}
	account, _ := m.Host.Account() // the engine has already found it
	count, err := m.Local().DiscardWAL(volume, account.Owner)
	if count > 0 {
		a.Log.Error("discarded WAL that was not archived, because it was about to fill the volume; the time until the next backup cannot be restored",
			zap.Int("segments", count), zap.Error(err))
		_, err = m.Host.Query(ctx, "CHECKPOINT") // it continues after a timeout
	}
	if err != nil && ctx.Err() == nil {
		a.Log.Warn("cannot free the space of unarchived WAL yet", zap.Error(err))
	}
}

// trackChanges turns enable_cbm_tracking on for incremental backups, or removes it. It is the only
// parameter of a pool that a repository needs.
func trackChanges(ctx context.Context, m *backup.Member) error {
	const name = "enable_cbm_tracking"
	err := conf.Edit(ctx, filepath.Join(m.DataDir, "postgresql.conf"), func(f *conf.File) error {
		if m.HasRepository() {
			return f.Set(name, "on")
		}
		f.Unset(name)
		return nil
	})
	if err != nil {
		return err
	}
	if _, err := os.Stat(filepath.Join(m.DataDir, "postmaster.pid")); err != nil {
		return nil // no server runs
	}
	if _, err := m.Host.Query(ctx, "SELECT pg_catalog.pg_reload_conf()"); err != nil {
		return fmt.Errorf("cannot reload the server: %w", err)
	}
	return nil
}
