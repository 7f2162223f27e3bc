// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/internal/backup/repository"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/format/pgformat"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/host/command"
)

// PostgreSQL is the [Engine] that uses pgBackRest.
type PostgreSQL struct{}

// Traits implements [Engine].
func (PostgreSQL) Traits() Traits {
	return Traits{
		Format: walfile.PostgreSQL, Tool: "pgbackrest", WAL: "wal", Version: "pg_catalog.current_setting('server_version_num')::int / 10000",
		ListsIncomplete: true,
	}
}

// FindTool implements [Engine].
func (PostgreSQL) FindTool(string) (string, error) {
	return findProgram("pgbackrest", "install pgBackRest on every host")
}

// IsHeld implements [Engine].
func (PostgreSQL) IsHeld(_ context.Context, m *Member) bool {
	_, err := os.Stat(m.DataDir + "/.") // the backup program reports a directory that it cannot enter
	return err == nil && !custody.MarksIn(m.DataDir).Allow(custody.Backup)
}

// ConfirmPrimary implements [Engine] with a commit, which the synchronous standbys must confirm.
func (PostgreSQL) ConfirmPrimary(ctx context.Context, m *Member, _ io.Writer) error {
	const commit = "BEGIN READ WRITE; SET LOCAL synchronous_commit = on; SELECT pg_catalog.pg_logical_emit_message(true, 'gausskit', ''); COMMIT"
	if _, err := m.Host.Query(ctx, commit); err != nil {
		// The cause is not wrapped, because a timeout would read as a backup that may still complete.
		return fmt.Errorf("%s may have been replaced as the primary: the store does not confirm its role, and a commit failed: %s", m.Name, err.Error())
	}
	return nil
}

// Sample implements [Engine]. The end of a transaction always changes the snapshot.
func (PostgreSQL) Sample(ctx context.Context, m *Member) (repository.Sample, time.Duration, error) {
	return sample(ctx, m, sampleArchiving+"md5(concat(txid_current_snapshot(), (SELECT max(prepared) FROM pg_prepared_xacts))), "+
		"pg_size_bytes(current_setting('wal_segment_size')), pg_current_wal_insert_lsn(), left(pg_walfile_name(pg_current_wal_lsn()), 8)")
}

// LastArchived implements [Engine].
func (PostgreSQL) LastArchived(ctx context.Context, m *Member, local Server, warnings io.Writer) string {
	archived, err := lastArchived(ctx, m, local)
	if err != nil {
		fmt.Fprintf(warnings, "warning: cannot ask the primary what it has archived, so WAL that is missing at the end of the archive is not detected: %v\n", err)
	} else if archived == "" {
		fmt.Fprintln(warnings, "warning: the primary reports no archived WAL, so this verification cannot show that it archives to this backup's archive")
	}
	return archived
}

// lastArchivedQuery returns no row on a standby. The name of a backup history file begins with a segment
// that precedes it in the archive. A promotion archives its timeline's history file, and then a partial segment,
// which not every tool can fetch.
const lastArchivedQuery = `SELECT 'last:' || coalesce(substring(last_archived_wal FROM '^([0-9A-F]{24})(?:$|[.].*backup$)'), CASE
		WHEN last_archived_wal ~ '[.](history|partial)$' THEN nullif(left(pg_catalog.pg_walfile_name(pg_catalog.pg_current_wal_lsn()), 8), '00000001') || '.history' END, '')
	FROM pg_catalog.pg_stat_get_archiver() WHERE NOT pg_catalog.pg_is_in_recovery()`

// lastArchived returns the segment or timeline history file that the PostgreSQL primary has archived last, or "" if it reports none.
func lastArchived(ctx context.Context, m *Member, local Server) (string, error) {
	answer, err := m.Host.Query(ctx, lastArchivedQuery)
	if err != nil {
		return "", fmt.Errorf("cannot query this member's server: %w", err)
	}
	if answer == "" {
		if answer, err = primaryQuery(ctx, m, local, lastArchivedQuery); err != nil {
			return "", err
		}
	}
	segment, primary := strings.CutPrefix(answer, "last:")
	if !primary {
		return "", errors.New("no primary was found")
	}
	return segment, nil
}

// primaryQuery runs a statement on the primary, with the login that this standby replicates with.
func primaryQuery(ctx context.Context, m *Member, local Server, statement string) (string, error) {
	text, err := m.Host.Query(ctx, "SHOW primary_conninfo")
	if err != nil {
		return "", fmt.Errorf("cannot query this member's server: %w", err)
	}
	login, err := pgformat.ParseConninfo(text)
	if err != nil || text == "" {
		return "", errors.New("this member's server has no usable primary_conninfo")
	}
	status, _ := m.Host.Status(ctx) // without the store, the upstream is the best guess
	for i := range status.Members {
		other := &status.Members[i]
		if host, port, err := net.SplitHostPort(other.Status.Address); err == nil && other.Name == status.Primary {
			login["host"], login["port"] = host, port
			delete(login, "hostaddr")
		}
	}
	env := slices.Concat(local.Env, []string{"PGPASSWORD=" + login["password"], "PGOPTIONS=-c statement_timeout=0"})
	delete(login, "password")
	login["dbname"], login["application_name"] = "postgres", "gausskit backup verify"

	const timeout = 10 * time.Second
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("timed out after %v", timeout))
	defer cancel()
	out, err := command.Cmd{Path: filepath.Join(local.BinDir, "psql"), Args: []string{"-d", login.String(), "-w", "-X", "-A", "-t", "-q", "-c", statement},
		Env: env, Dir: m.DataDir, User: local.Account.User}.Run(ctx)
	if err != nil {
		return "", fmt.Errorf("%w: %s", err, strings.Join(strings.Fields(string(out.Stderr)), " "))
	}
	return strings.TrimSpace(string(out.Stdout)), nil
}
