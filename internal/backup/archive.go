// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha/params"
	"github.com/gausskit/gausskit/internal/backup/repository"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/host/privilege"
)

// Archive is the local database's archive in backupRepository.
type Archive struct {
	repository.Archive
	Exists  bool
	Member  *Member
	Setup   repository.Setup
	Catalog repository.Catalog
}

// ReadArchive reads the repository's catalog. The archive itself may be absent or unreadable.
func (m *Member) ReadArchive(ctx context.Context) (*Archive, error) {
	s, err := m.Own().Open(ctx)
	if err != nil {
		return nil, err
	}
	if err := s.CheckRelease(ctx, s.ServerMajor(ctx)); err != nil {
		return nil, err
	}
	name, err := s.Archive()
	if err != nil {
		return nil, err
	}
	a := &Archive{Archive: repository.Archive{Name: name}, Member: m, Setup: s}
	return a, InRepository(s, a.Refresh(ctx))
}

// Refresh reads the catalog again.
func (a *Archive) Refresh(ctx context.Context) error {
	all, err := a.Setup.Tool().List(ctx)
	if err != nil {
		return err
	}
	a.Catalog = all
	a.Archive, a.Exists = all.Find(a.Name)
	return nil
}

// ensure creates the archive if it is missing, and records it in the primary's data directory with the cluster's values.
func (a *Archive) ensure(ctx context.Context) error {
	m := a.Member
	if !a.Exists {
		former, _ := restore.ReadOrigin(m.DataDir) // a damaged file proves no descent
		predecessors := []string{former.Archive}
		if upgraded := m.Host.UpgradedFrom(ctx); upgraded != "" {
			predecessors = append(predecessors, upgraded)
		}
		err := a.Catalog.Admit(predecessors...)
		if err == nil {
			err = a.Setup.Tool().Create(ctx, a.Name)
		}
		a.Exists = err == nil
		if err != nil {
			return InRepository(a.Setup, err)
		}
	}
	account, err := m.Host.Account()
	if err == nil {
		err = a.Permit()
	}
	if err != nil {
		return err
	}
	if !m.RunsAsPrimary(ctx) { // the data directory may be about to be replaced
		return errors.New("the server no longer runs as the primary")
	}
	origin, _ := m.Origin()
	origin.Archive = a.Name
	return privilege.In(m.DataDir, account.Owner, func() error { return origin.Write(m.DataDir, account.Owner) })
}

// Origin returns the values that a restore takes from a backup, and a digest of them and of the tablespaces.
func (m *Member) Origin() (o restore.Origin, digest string) {
	cluster, _ := params.Saved(m.ParametersFile) // the running member logs the error, and writes the file again
	own := params.Set{Parameters: map[string]string{}}
	for _, name := range restore.ReplayParameters() {
		if value, set := m.Parameters[name]; set {
			own.Parameters[name] = value
		}
	}
	all := cluster.Under(own)
	text := fmt.Appendf(nil, "%q %q", all.Parameters, all.Access)
	tablespaces, _ := os.ReadDir(filepath.Join(m.DataDir, "pg_tblspc")) // the backup reports an error
	for _, entry := range tablespaces {
		text = fmt.Appendf(text, " %s", entry.Name())
	}
	return restore.Origin{Parameters: all.Parameters, Access: all.Access}, fmt.Sprintf("%.8x", sha256.Sum256(text))
}

// needs checks that the server archives to the repository, and returns what decides the next backup.
func (a *Archive) needs(ctx context.Context) (n repository.Needs, err error) {
	m := a.Member
	answer, err := m.Host.Query(ctx, "SELECT "+m.Engine.Traits().Version+", pg_catalog.current_setting('archive_mode'), pg_catalog.string_agg(setting, '') "+
		"FROM pg_catalog.pg_settings WHERE name IN ('archive_command', 'archive_library', 'archive_dest')")
	fields := strings.SplitN(answer, "|", 3)
	switch {
	case err != nil || len(fields) < 3:
		return n, fmt.Errorf("cannot query the server's archive parameters: %w", cmp.Or(err, io.ErrUnexpectedEOF))
	case a.Setup.Storage != nil: // the manager archives
	case fields[1] == Off:
		return n, ErrArchivingOff
	case fields[2] != a.Setup.Parameters()["archive_command"]:
		return n, errors.New("the server does not archive to backupRepository; " +
			"remove the archive parameters that ALTER SYSTEM or postgresql.conf sets, and reload the member")
	}
	n = repository.Needs{Full: Due(m.Repository.Full, "@weekly"), Incremental: Due(m.Repository.Incremental, "@daily"), Discarded: a.Setup.Discarded()}
	_, n.Note.Digest = m.Origin()
	n.Note.Days = a.Setup.Days
	n.Note.Version, err = strconv.Atoi(fields[0])
	return n, err
}

// NoteDamage records the damage of the newest backup like a failed verification, which raises the alarm.
func (a *Archive) NoteDamage(ctx context.Context, damage error) error {
	account, err := a.Member.Host.Account()
	if err != nil {
		return err
	}
	return a.Member.Records(account).NoteUnusable(ctx, damage)
}

// Prepare returns what decides the next backup. It creates a missing archive even if the server does not archive yet, so
// that the server can begin as soon as it has the parameters.
func (a *Archive) Prepare(ctx context.Context) (repository.Needs, error) {
	needs, unready := a.needs(ctx)
	if err := a.ensure(ctx); err != nil {
		return needs, err
	}
	return needs, unready
}
