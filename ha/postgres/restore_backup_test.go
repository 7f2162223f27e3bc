// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestInitRestoresABackup restores one backup to reachable and unreachable targets, with an engine
// that has the source's archive settings.
func TestInitRestoresABackup(t *testing.T) {
	needPostgres(t)
	ctx, base := testContext(t), tempDir(t)
	a, source := newArchive(t, base), newCopy(t, base, "m1")
	a.use(source, true)
	source.start(ctx, t)
	conn, err := source.connect(ctx)
	testkit.Must(t, err)
	defer conn.Close(ctx)
	for _, statement := range []string{"ALTER SYSTEM SET archive_mode = on", "ALTER SYSTEM SET archive_command = '" + source.cfg.Parameters["archive_command"] + "'",
		"CREATE SUBSCRIPTION s CONNECTION 'host=" + base + "' PUBLICATION p WITH (connect = false)", "ALTER SUBSCRIPTION s ENABLE"} {
		_, err := conn.Exec(ctx, statement)
		testkit.Must(t, err)
	}
	early, backup := time.Now(), filepath.Join(base, "backup")
	source.backup(ctx, t, backup)
	testkit.Must(t, source.Write(ctx, "kept"))
	source.ask(ctx, t, "SELECT pg_create_restore_point('it''s here')::text")
	source.fill(ctx, t, "late", 1)
	eventually(ctx, t, func() bool { return len(source.waiting(t)) == 0 })
	const systemID = "SELECT system_identifier::text FROM pg_control_system()"
	sourceID := source.ask(ctx, t, systemID)
	sourcePid, err := source.pid()
	testkit.Must(t, err)

	for i, c := range []struct {
		restore ha.Restore
		then    string // runs after the backup is copied
		late    bool
		failure string
	}{
		{restore: ha.Restore{Name: "it's here"}, then: `printf "archive_library = 'basic_archive'\nbasic_archive.archive_directory = '/source'\n" >> postgresql.auto.conf`},
		{then: "rm postgresql.conf pg_hba.conf; echo \"recovery_target = 'immediate'\" >> postgresql.auto.conf", late: true},
		{restore: ha.Restore{WALCommand: `test -n "$HOME" && cp "$WAL_DIR/%f" %p`}, late: true},
		{restore: ha.Restore{Name: "misspelled"}, failure: "before the target"},
		{restore: ha.Restore{Time: early}, failure: "after the target time"},
		{restore: ha.Restore{WALCommand: "cp /misspelled/%f %p"}, failure: "cannot restore the backup"},
	} {
		m := newMember(t, base, ha.MemberID(fmt.Sprint("r", i)))
		m.cfg.Restore, m.cfg.Env = c.restore, map[string]postgres.Secret{"WAL_DIR": postgres.Secret(a.dir)}
		// The server of an interrupted restore leaves its lock file, whose process ID may be in use.
		lock := fmt.Sprintf(`printf '%d\n%s\n1700000000\n5432\n' >%[2]s.run/.s.PGSQL.%d.lock; `, sourcePid, m.cfg.DataDir, m.cfg.Port)
		m.cfg.Restore.Run = []string{"/bin/sh", "-ec", lock + "cp -a " + backup + "/. .; " + c.then}
		a.use(m, true)
		err := m.engine.Init(ctx)
		if c.failure != "" {
			if left, _ := os.ReadDir(m.cfg.DataDir); !strings.Contains(fmt.Sprint(err), c.failure) || len(left) > 0 {
				t.Errorf("case %d: got %v and %d files, want %q and no files", i, err, len(left), c.failure)
			}
			continue
		}
		testkit.Must(t, err)
		m.start(ctx, t)
		for key, want := range map[string]bool{"kept": true, "late0": c.late} {
			if got, err := m.Has(ctx, key); err != nil || got != want {
				t.Errorf("case %d: row %s exists: %v, %v; want %v and no error", i, key, got, err, want)
			}
		}
		got := m.ask(ctx, t, "SELECT concat_ws(',', current_setting('archive_mode'), current_setting('restore_command'), subenabled) FROM pg_subscription")
		if got != "off,,f" || m.ask(ctx, t, systemID) == sourceID || a.has("00000002.history") {
			t.Errorf("case %d: the restored database is not separated from its source: %s", i, got)
		}
		if got, want := m.ask(ctx, t, "SELECT (subslotname IS NOT NULL)::text FROM pg_subscription"), fmt.Sprint(c.late); got != want {
			t.Errorf("case %d: the subscription has its slot: %s, want %s", i, got, want)
		}
		if auto := m.file(t, "postgresql.auto.conf"); strings.Contains(auto, "archive") {
			t.Errorf("case %d: the source's archive settings remain:\n%s", i, auto)
		}
		if i == 0 {
			standby := newMember(t, base, "standby")
			a.use(standby, true)
			testkit.Must(t, standby.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: m.Upstream(), Term: 1}))
			standby.streams(ctx, t)
			for _, each := range []*member{m, standby} { // cluster parameters reach the engine in this way
				_, err := each.engine.SetParameters(ctx, each.with(map[string]string{"archive_mode": "always"}))
				testkit.Must(t, err)
				const query = "SELECT string_agg(setting, ',') FROM pg_file_settings WHERE name IN ('archive_mode', 'archive_command', 'restore_command')"
				if got := each.ask(ctx, t, query); got != "off" {
					t.Errorf("%s has the archive settings %s", each.cfg.Member, got)
				}
			}
			testkit.Must(t, standby.engine.Stop(ctx, ha.StopImmediate))
		}
		testkit.Must(t, m.engine.Stop(ctx, ha.StopImmediate))
	}
}

// The restore command unpacks the backup, adapts it to another host, and leaves the tablespace's link to the server.
func TestRestoreComparesTheFilesWithTheManifest(t *testing.T) {
	if needPostgres(t); release() < 13 {
		t.Skip("backups have a manifest from PostgreSQL 13 on")
	}
	ctx, base := testContext(t), tempDir(t)
	a, source := newArchive(t, base), newCopy(t, base, "m1")
	a.use(source, true)
	source.start(ctx, t)
	space, backup := filepath.Join(base, "space"), filepath.Join(base, "backup")
	source.makeSpace(t, space)
	source.exec(ctx, t, "CREATE TABLESPACE s LOCATION '"+space+"'", "CREATE TABLE near AS SELECT generate_series(1, 9999)", "CREATE TABLE far TABLESPACE s AS TABLE near")
	id := source.ask(ctx, t, "SELECT oid::text FROM pg_tablespace WHERE spcname = 's'")
	near, far := source.ask(ctx, t, "SELECT pg_relation_filepath('near')"), source.ask(ctx, t, "SELECT pg_relation_filepath('far')")
	source.backup(ctx, t, backup, "--format=tar")
	const zero = "dd if=/dev/zero bs=8k seek=7 count=1 conv=notrunc of="
	for i, c := range []struct {
		then, failure string
		is            error
	}{
		{},
		{then: zero + near, failure: near},
		{then: zero + "$space" + strings.TrimPrefix(far, "pg_tblspc/"+id), failure: far},
		{then: "rm " + near, failure: near},
		{then: "echo 99 >PG_VERSION", is: postgres.ErrVersion}, // not damage
	} {
		m, moved := newMember(t, base, ha.MemberID(fmt.Sprint("r", i))), fmt.Sprint(space, i)
		source.makeSpace(t, moved)
		script := fmt.Sprintf(`backup=%s id=%s space=%s; tar -xf $backup/base.tar; tar -xf $backup/$id.tar -C $space; cp $backup/backup_manifest .
			echo "$id $space" >tablespace_map; echo "# edited" >>postgresql.conf; %s`, backup, id, moved, c.then)
		m.cfg.Restore.Run = []string{"/bin/sh", "-ec", script}
		a.use(m, true)
		err := m.engine.Init(ctx)
		if c.is != nil {
			if !errors.Is(err, c.is) {
				t.Errorf("Init() after %q = %v, want %v", c.then, err, c.is)
			}
			continue
		}
		if c.failure != "" {
			if !strings.Contains(fmt.Sprint(err), `"`+c.failure+`"`) {
				t.Errorf("Init() after %q = %v, want an error that names %s", c.then, err, c.failure)
			}
			continue
		}
		testkit.Must(t, err)
		m.start(ctx, t)
		if got := m.ask(ctx, t, "SELECT count(*)::text FROM far"); got != "9999" {
			t.Errorf("the restored table has %s rows, want 9999", got)
		}
	}
}
