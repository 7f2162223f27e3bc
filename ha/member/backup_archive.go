// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/archivesetup"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/format/pgformat"
	"github.com/gausskit/gausskit/internal/host/command"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// lastArchivedQuery returns no row on a standby. The name of a backup history file begins with a segment
// that precedes it in the archive. A promotion archives its timeline's history file, and then a partial segment,
// which not every tool can fetch.
const lastArchivedQuery = `SELECT 'last:' || coalesce(substring(last_archived_wal FROM '^([0-9A-F]{24})(?:$|[.].*backup$)'), CASE
		WHEN last_archived_wal ~ '[.](history|partial)$' THEN nullif(left(pg_catalog.pg_walfile_name(pg_catalog.pg_current_wal_lsn()), 8), '00000001') || '.history' END, '')
	FROM pg_catalog.pg_stat_get_archiver() WHERE NOT pg_catalog.pg_is_in_recovery()`

// lastArchived returns the segment or timeline history file that the PostgreSQL primary has archived last, or "" if it reports none.
func (v backupVerifier) lastArchived(ctx context.Context, local localServer) (string, error) {
	answer, err := v.sql.query(ctx, lastArchivedQuery)
	if err != nil {
		return "", fmt.Errorf("cannot query this member's server: %w", err)
	}
	if answer == "" {
		if answer, err = v.primaryQuery(ctx, local, lastArchivedQuery); err != nil {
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
func (v backupVerifier) primaryQuery(ctx context.Context, local localServer, statement string) (string, error) {
	text, err := v.sql.query(ctx, "SHOW primary_conninfo")
	if err != nil {
		return "", fmt.Errorf("cannot query this member's server: %w", err)
	}
	login, err := pgformat.ParseConninfo(text)
	if err != nil || text == "" {
		return "", errors.New("this member's server has no usable primary_conninfo")
	}
	status, _ := v.status.read(ctx) // without the store, the upstream is the best guess
	for i := range status.Members {
		if m := &status.Members[i]; m.Name == status.Primary && m.Status.Address != "" {
			host, port := splitAddress(m.Status.Address)
			login["host"], login["port"] = host, strconv.Itoa(port)
			delete(login, "hostaddr")
		}
	}
	env := slices.Concat(local.env, []string{"PGPASSWORD=" + login["password"], "PGOPTIONS=-c statement_timeout=0"})
	delete(login, "password")
	login["dbname"], login["application_name"] = "postgres", "gausskit backup verify"

	const timeout = 10 * time.Second
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("timed out after %v", timeout))
	defer cancel()
	out, err := command.Cmd{Path: filepath.Join(local.bin, "psql"), Args: []string{"-d", login.String(), "-w", "-X", "-A", "-t", "-q", "-c", statement},
		Env: env, Dir: v.host.dataDir, User: local.account.User}.Run(ctx)
	if err != nil {
		return "", fmt.Errorf("%w: %s", err, strings.Join(strings.Fields(string(out.Stderr)), " "))
	}
	return strings.TrimSpace(string(out.Stdout)), nil
}

// warnOfArchiveAlarms repeats the alarms about faults that a verification cannot find: a gap at the end of the
// archive, a member that does not archive, and a foreign timeline that has no segment yet.
func warnOfArchiveAlarms(out io.Writer, alarms []ha.Alarm) {
	for _, a := range alarms {
		if a.Code == ha.AlarmArchiveFailing || a.Code == archivesetup.Alarm || a.Code == ha.AlarmForeignTimeline {
			fmt.Fprintf(out, "warning: a restore may lack commits: %s [%s]\n", a.Text, a.Code)
		}
	}
}

// archiveGapWatch keeps the alarm about WAL that a former primary has not archived. The next primary
// archives normally, so nothing else shows the gap.
type archiveGapWatch struct {
	config func() *Config
	node   localNode
}

func (w archiveGapWatch) run(ctx context.Context) {
	const interval = 5 * time.Second
	dir := w.config().runDir()
	// A promoted openGauss server passes all segments that it has received through the backlog, also those that the archive has.
	patience := interval
	if w.config().Engine == OpenGauss {
		patience = 6 * interval
	}
	var (
		head, before string
		since        time.Time // when head became the oldest segment of the backlog
		stuck        bool      // since the backlog was last empty
	)
	for {
		status, _ := w.node.Cluster()
		last, backlog := status.Backups.Last, filepath.Join(dir, restore.BacklogDir)
		if oldest := first(restore.SegmentsAfter(backlog, last)); oldest != head {
			head, since = oldest, time.Now()
		}
		stuck = head != "" && (stuck || time.Since(since) >= patience)
		text := cmp.Or(w.discardWarning(last), inheritedGapWarning(filepath.Join(dir, restore.GapDir), last))
		switch {
		case stuck:
			w.node.Warn(ha.AlarmArchiveFailing, cmp.Or(w.discardWarning(last), gapWarning(backlog, last), text))
		case text == "" || before != "": // a working archive takes the files within one interval
			w.node.Warn(ha.AlarmArchiveFailing, text)
		}
		before = text
		if !wait.For(ctx, interval) {
			return
		}
	}
}

// discardWarning describes the gap that archiver.protectWALVolume has left since the last backup, or returns "".
func (w archiveGapWatch) discardWarning(lastBackup int64) string {
	c := w.config()
	if !c.hasRepository() || !c.host().repositorySetup().Discarded().After(time.Unix(0, lastBackup)) {
		return ""
	}
	return "the WAL archive has a gap, because unarchived WAL was discarded before it could fill the volume; " +
		"repair the backup repository, and the primary takes a new backup"
}

// gapWarning describes the segments in dir that are newer than the last backup, or returns "".
func gapWarning(dir string, lastBackup int64) string {
	needed := restore.SegmentsAfter(dir, lastBackup)
	if len(needed) == 0 {
		return ""
	}
	return fmt.Sprintf("the WAL archive has a gap from %s to %s, which this member could not archive as the primary, so no backup can be restored past it; "+
		"repair the archive, or run gausskit backup. The segments are in %s", needed[0], needed[len(needed)-1], dir)
}

// inheritedGapWarning describes the first gap in a [restore.GapDir] that is newer than the last backup, or returns "".
func inheritedGapWarning(dir string, lastBackup int64) string {
	gaps := restore.SegmentsAfter(dir, lastBackup)
	if len(gaps) == 0 {
		return ""
	}
	return fmt.Sprintf("the WAL archive has a gap up to %s, which a former primary has not archived, so no backup can be restored past it; "+
		"start that member with its data, or run gausskit backup. The gap is recorded in %s", gaps[0], dir)
}
