// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package take

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup"
	"github.com/gausskit/gausskit/internal/backup/exclusive"
	"github.com/gausskit/gausskit/internal/host/privilege"
)

// supervise surrounds a backup with the checks that every tool needs. It calls take with a timeout, checks that the backup belongs
// to the cluster, and records it. The result of take is the value for [ha.Backups].Stored.
//
// A primary that was replaced can keep running, because it cannot commit without its standbys. Its
// backup would end after the point where the cluster's WAL has left it, and could not be restored.
func supervise(ctx context.Context, m *backup.Member, local backup.Server, out io.Writer, take func(context.Context) (string, error)) error {
	primary := m.RunsAsPrimary(ctx)
	if primary {
		if err := confirmPrimary(ctx, m, out); err != nil {
			return backup.Refusal(fmt.Errorf("member: backup: %w; take the backup on the primary's host", err))
		}
	}
	running, cancel := context.WithTimeoutCause(ctx, m.Timeout, fmt.Errorf("timed out after %v", m.Timeout))
	defer cancel()
	records := m.Records(local.Account)
	database := records.SystemID()
	var stored string
	err := track(m, local, func() (err error) {
		if primary {
			if err := checkpoint(running, m, out); err != nil {
				return err
			}
		}
		stored, err = take(running)
		return err
	})
	if err != nil {
		return err
	}
	if records.SystemID() != database {
		return backup.Failure(errors.New("member: backup: the database was upgraded or replaced during the backup; take another one"))
	}
	if primary {
		if err := confirmPrimary(ctx, m, out); err != nil {
			return backup.Failure(fmt.Errorf("member: backup: %w; the backup may not be restorable, so take another one on the primary's host", err))
		}
	}
	if err := records.Update(ctx, func(b *ha.Backups, now time.Time) { b.Last, b.Stored = now.UnixNano(), stored }); err != nil {
		_, err = fmt.Fprintf(out, "warning: the backup succeeded, but the status will not show it: %v\n", err)
		return err
	}
	return nil
}

// track calls take, and lets an openGauss server recover if that backup is interrupted.
func track(m *backup.Member, local backup.Server, take func() error) error {
	if !m.Engine.Traits().Exclusive {
		return take()
	}
	dirs, owner := exclusive.Dirs{Data: m.DataDir, Run: m.RunDir}, local.Account.Owner
	_ = privilege.In(m.DataDir, owner, func() error { return dirs.Begin(owner) }) // a full disk must not prevent the backup
	if err := take(); err != nil {
		return err
	}
	return privilege.In(m.DataDir, owner, dirs.End)
}

// primaryInStore returns the cluster's primary, or this member if it was the last one. It returns "" if
// the store names neither.
func primaryInStore(ctx context.Context, m *backup.Member) (ha.MemberID, error) {
	status, err := m.Host.Status(ctx)
	if status.Primary == "" && status.Reign.Holder == m.Name {
		return m.Name, err
	}
	return status.Primary, err
}

// confirmPrimary returns an error unless the store or the synchronous standbys confirm that this member's
// server has not been replaced.
func confirmPrimary(ctx context.Context, m *backup.Member, warnings io.Writer) error {
	switch primary, err := primaryInStore(ctx, m); {
	case err == nil && primary == m.Name:
		return nil
	case err == nil && primary != "":
		return fmt.Errorf("%s has been replaced as the primary by %s", m.Name, primary)
	}
	return m.Engine.ConfirmPrimary(ctx, m, warnings)
}
