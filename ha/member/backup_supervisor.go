// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/exclusive"
	"github.com/gausskit/gausskit/internal/host/privilege"
)

// backupSupervisor surrounds a backup with the checks that every tool needs.
//
// A primary that was replaced can keep running, because it cannot commit without its standbys. Its
// backup would end after the point where the cluster's WAL has left it, and could not be restored.
type backupSupervisor struct {
	name      ha.MemberID
	host      localHost
	sql       sqlClient
	status    statusReader
	timeout   time.Duration
	exclusive bool // an interrupted backup can keep the server from starting
}

func (c *Config) backupSupervisor() backupSupervisor {
	return backupSupervisor{
		name: c.Name, host: c.host(), sql: c.sqlClient(), status: c.statusReader(),
		timeout: cmp.Or(time.Duration(c.Backup.Limit), DefaultCopyLimit), exclusive: c.Engine == OpenGauss,
	}
}

// run calls take with a timeout, checks that its backup belongs to the cluster, and records it.
// The result of take is the value for [ha.Backups].Stored.
func (s backupSupervisor) run(ctx context.Context, local localServer, out io.Writer, take func(context.Context) (string, error)) error {
	primary := s.sql.runsAsPrimary(ctx)
	if primary {
		if err := s.confirmPrimary(ctx, out); err != nil {
			return refusal{fmt.Errorf("member: backup: %w; take the backup on the primary's host", err)}
		}
	}
	running, cancel := context.WithTimeoutCause(ctx, s.timeout, fmt.Errorf("timed out after %v", s.timeout))
	defer cancel()
	records := s.host.backupRecords(local.account)
	database := records.SystemID()
	var stored string
	err := s.track(local, func() (err error) {
		stored, err = take(running)
		return err
	})
	if err != nil {
		return err
	}
	if records.SystemID() != database {
		return failure{errors.New("member: backup: the database was upgraded or replaced during the backup; take another one")}
	}
	if primary {
		if err := s.confirmPrimary(ctx, out); err != nil {
			return failure{fmt.Errorf("member: backup: %w; the backup may not be restorable, so take another one on the primary's host", err)}
		}
	}
	if err := records.Update(ctx, func(b *ha.Backups, now time.Time) { b.Last, b.Stored = now.UnixNano(), stored }); err != nil {
		_, err = fmt.Fprintf(out, "warning: the backup succeeded, but the status will not show it: %v\n", err)
		return err
	}
	return nil
}

// track calls take, and lets an openGauss server recover if that backup is interrupted.
func (s backupSupervisor) track(local localServer, take func() error) error {
	if !s.exclusive {
		return take()
	}
	dirs, owner := exclusive.Dirs{Data: s.host.dataDir, Run: s.host.runDir}, local.account.Owner
	_ = privilege.In(s.host.dataDir, owner, func() error { return dirs.Begin(owner) }) // a full disk must not prevent the backup
	if err := take(); err != nil {
		return err
	}
	return privilege.In(s.host.dataDir, owner, dirs.End)
}

// primaryInStore returns the cluster's primary, or this member if it was the last one. It returns "" if
// the store names neither.
func (s backupSupervisor) primaryInStore(ctx context.Context) (ha.MemberID, error) {
	status, err := s.status.read(ctx)
	if status.Primary == "" && status.Reign.Holder == s.name {
		return s.name, err
	}
	return status.Primary, err
}

// confirmPrimary returns an error unless the store or the synchronous standbys confirm that this member's
// server has not been replaced.
func (s backupSupervisor) confirmPrimary(ctx context.Context, warnings io.Writer) error {
	switch primary, err := s.primaryInStore(ctx); {
	case err == nil && primary == s.name:
		return nil
	case err == nil && primary != "":
		return fmt.Errorf("%s has been replaced as the primary by %s", s.name, primary)
	case s.host.gauss:
		_, err := fmt.Fprintf(warnings, "warning: the store does not confirm that %s is still the primary\n", s.name)
		return err
	}
	const commit = "BEGIN READ WRITE; SET LOCAL synchronous_commit = on; SELECT pg_catalog.pg_logical_emit_message(true, 'gausskit', ''); COMMIT"
	if _, err := s.sql.query(ctx, commit); err != nil {
		// The cause is not wrapped, because a timeout would read as a backup that may still complete.
		return fmt.Errorf("%s may have been replaced as the primary: the store does not confirm its role, and a commit failed: %s", s.name, err.Error())
	}
	return nil
}
