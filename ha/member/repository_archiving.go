// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"maps"
	"os"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/data/backuprepo"
	"github.com/gausskit/gausskit/internal/data/restore"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/diskspace"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// withArchiving returns the server's parameters with those for backupRepository.
func (c *Config) withArchiving(parameters map[string]string) map[string]string {
	if !c.hasRepository() {
		return parameters
	}
	all := map[string]string{"archive_timeout": "60"}
	if c.Engine == OpenGauss {
		all["enable_cbm_tracking"] = "on" // for incremental backups
	}
	maps.Copy(all, parameters)
	maps.DeleteFunc(all, func(name, _ string) bool { return restore.IsArchiveSetting(strings.ToLower(name)) })
	maps.Copy(all, c.localSetup().Parameters())
	return all
}

// archiveScript keeps the script for the server's archive commands current.
type archiveScript struct {
	config *Config // from which text was made
	s3     backuprepo.S3
	text   string
}

func (a *archiveScript) write(ctx context.Context, c *Config) error {
	if s3, _ := c.BackupRepository.S3.read(); c != a.config || s3 != a.s3 { // ownRepository reports an error
		s, err := c.ownRepository(ctx)
		if err != nil {
			return err
		}
		a.text = s.Tool().Script()
		a.config = c
		a.s3 = s3
	}
	file := c.localSetup().ScriptFile()
	if old, err := os.ReadFile(file); err == nil && string(old) == a.text {
		return nil
	}
	account, err := c.account()
	if err != nil {
		return err
	}
	return atomicfile.Write(file, []byte(a.text), 0o600, account.Owner)
}

// keepArchiving makes the server archive to backupRepository as the configuration and the credentials change, until the
// member closes. It never contacts the repository, so it also protects the WAL volume while a tool hangs.
func (m *Member) keepArchiving(configured bool) {
	var script archiveScript
	logged := ""
	for delay := time.Duration(0); wait.For(m.life, delay); delay = time.Second {
		c := m.Config()
		if !m.inCharge() {
			continue
		}
		var err error
		if c.hasRepository() {
			err = script.write(m.life, c)
			m.protectWALVolume(c)
		}
		if err == nil && configured != c.hasRepository() {
			if err = m.applyArchiving(c); err == nil {
				configured = c.hasRepository()
			}
		}
		if text := alarmText(err); text != logged && m.life.Err() == nil {
			logged = text
			if err != nil {
				m.log.Warn("cannot set up the archiving of WAL; retrying", zap.Error(err))
			}
		}
	}
}

// applyArchiving writes the server's parameters after backupRepository was added or removed.
func (m *Member) applyArchiving(c *Config) error {
	m.reloads.Lock()
	defer m.reloads.Unlock()
	ctx, cancel := context.WithTimeout(m.life, 10*time.Second) // the engine may be busy with a copy for hours
	defer cancel()
	waiting, err := m.parameters.SetParameters(ctx, m.Config().ownParameters())
	m.logPendingRestart(waiting)
	if err != nil || c.hasRepository() {
		return err
	}
	return atomicfile.Remove(c.localSetup().ScriptFile()) // it has the credentials
}

// protectWALVolume keeps a failed repository from filling the primary's volume.
func (m *Member) protectWALVolume(c *Config) {
	volume := diskspace.WAL(c.DataDir)
	if _, short := volume.WALLimit(); !short || roleOf(m.node.Status().State) != "primary" {
		return
	}
	account, _ := c.account() // the engine has already found it
	count, err := c.localSetup().DiscardWAL(volume, account.Owner)
	if count > 0 {
		m.log.Error("discarded WAL that was not archived, because it was about to fill the volume; the time until the next backup cannot be restored",
			zap.Int("segments", count), zap.Error(err))
		_, err = c.localQuery(m.life, "CHECKPOINT") // it continues after a timeout
	}
	if err != nil && m.life.Err() == nil {
		m.log.Warn("cannot free the space of unarchived WAL yet", zap.Error(err))
	}
}

// discardWarning describes the gap that protectWALVolume has left since the last backup, or returns "".
func (c *Config) discardWarning(lastBackup int64) string {
	if !c.hasRepository() || !c.localSetup().Discarded().After(time.Unix(0, lastBackup)) {
		return ""
	}
	return "the WAL archive has a gap, because unarchived WAL was discarded before it could fill the volume; repair the backup repository, and the primary takes a new backup"
}
