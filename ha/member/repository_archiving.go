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

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/repository"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/diskspace"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// withArchiving returns the server's parameters with those for backupRepository.
func (c *Config) withArchiving(parameters map[string]string) map[string]string {
	if !c.hasRepository() || c.sharesStorage() {
		return parameters
	}
	all := map[string]string{"archive_timeout": "60"}
	if c.Engine == OpenGauss {
		all["enable_cbm_tracking"] = "on" // for incremental backups
	}
	maps.Copy(all, parameters)
	maps.DeleteFunc(all, func(name, _ string) bool { return restore.IsArchiveSetting(strings.ToLower(name)) })
	maps.Copy(all, c.host().repositorySetup().Parameters())
	return all
}

// backupRole is like roleOf. The survivor of a DCF group counts as the primary once it writes, because it has the only copy of its commits.
func backupRole(s ha.LocalStatus) string {
	if s.State == ha.StateMinority && s.Writable {
		return "primary"
	}
	return roleOf(s.State)
}

// archiveScript keeps the script for the server's archive commands current.
type archiveScript struct {
	config *Config // from which text was made
	s3     repository.S3
	text   string
}

func (a *archiveScript) write(ctx context.Context, c *Config) error {
	if s3, _ := c.BackupRepository.S3.read(); c != a.config || s3 != a.s3 { // open reports an error
		s, err := c.ownRepository().open(ctx)
		if err != nil {
			return err
		}
		a.text = s.Tool().Script()
		a.config = c
		a.s3 = s3
	}
	file := c.host().repositorySetup().ScriptFile()
	if old, err := os.ReadFile(file); err == nil && string(old) == a.text {
		return nil
	}
	account, err := c.host().account()
	if err != nil {
		return err
	}
	return atomicfile.Write(file, []byte(a.text), 0o600, account.Owner)
}

// archiver makes the server archive to backupRepository as the configuration and the credentials change. It
// never contacts the repository, so it also protects the WAL volume while a tool hangs.
type archiver struct {
	config func() *Config
	server serverControl
	node   localNode
	log    *zap.Logger

	configured bool // the server's parameters are those for a repository
	script     archiveScript
}

func (a *archiver) run(ctx context.Context) {
	logged := ""
	for delay := time.Duration(0); wait.For(ctx, delay); delay = time.Second {
		c := a.config()
		if !a.server.inCharge() {
			continue
		}
		var err error
		if c.hasRepository() {
			err = a.script.write(ctx, c)
			a.protectWALVolume(ctx, c)
		}
		if err == nil && a.configured != c.hasRepository() {
			if err = a.apply(ctx, c); err == nil {
				a.configured = c.hasRepository()
			}
		}
		if text := alarmText(err); text != logged && ctx.Err() == nil {
			logged = text
			if err != nil {
				a.log.Warn("cannot set up the archiving of WAL; retrying", zap.Error(err))
			}
		}
	}
}

// apply writes the server's parameters after backupRepository was added or removed.
func (a *archiver) apply(ctx context.Context, c *Config) error {
	a.server.reloads.Lock()
	defer a.server.reloads.Unlock()
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second) // the engine may be busy with a copy for hours
	defer cancel()
	var err error
	if c.sharesStorage() {
		err = trackChanges(ctx, c)
	} else {
		var waiting []string
		waiting, err = a.server.writeParameters(ctx)
		logPendingRestart(a.log, waiting)
	}
	if err != nil || c.hasRepository() {
		return err
	}
	return atomicfile.Remove(c.host().repositorySetup().ScriptFile()) // it has the credentials
}

// protectWALVolume keeps a failed repository from filling the primary's volume.
func (a *archiver) protectWALVolume(ctx context.Context, c *Config) {
	volume := diskspace.WAL(c.DataDir)
	if _, short := volume.WALLimit(); !short || c.sharesStorage() || backupRole(a.node.Status()) != "primary" {
		return
	}
	account, _ := c.host().account() // the engine has already found it
	count, err := c.host().repositorySetup().DiscardWAL(volume, account.Owner)
	if count > 0 {
		a.log.Error("discarded WAL that was not archived, because it was about to fill the volume; the time until the next backup cannot be restored",
			zap.Int("segments", count), zap.Error(err))
		_, err = c.sqlClient().query(ctx, "CHECKPOINT") // it continues after a timeout
	}
	if err != nil && ctx.Err() == nil {
		a.log.Warn("cannot free the space of unarchived WAL yet", zap.Error(err))
	}
}
