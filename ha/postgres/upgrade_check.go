// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/format/quote"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// Versions returns the version of the running server, and the version that a restart would run. Both
// look like "PostgreSQL 15.18", and may end with the packager's suffix.
func (e *Engine) Versions(ctx context.Context) (running, installed string, err error) {
	running, err = e.local.value(ctx, "SHOW server_version")
	if err == nil {
		installed, err = e.programs.run(ctx, "postgres", nil, "--version")
	}
	_, installed, _ = strings.Cut(strings.TrimSpace(installed), ") ")
	return "PostgreSQL " + running, "PostgreSQL " + installed, e.failed("read the versions of", err)
}

// PrepareUpgrade checks that this member can run a newer major version, while its server keeps
// running. It creates an empty database of that version, starts it with this member's parameters and
// pg_hba.conf, and looks for the extensions and libraries in use. On a primary it also runs
// "pg_upgrade --check". The notes describe work that is left to the operator.
//
// The empty database remains for [Engine.Convert]; [Engine.DiscardUpgrade] removes it.
func (e *Engine) PrepareUpgrade(ctx context.Context, major int) (notes []string, err error) {
	next, err := e.programs.newer(ctx, major)
	if err != nil {
		return nil, err
	}
	old, err := e.local.takeInventory(ctx)
	if err != nil {
		return nil, fmt.Errorf("cannot inspect the databases: %w", err)
	}
	if err := e.DiscardUpgrade(ctx); err != nil { // the remains of an earlier attempt
		return nil, err
	}
	if err := errors.Join(e.upgrader.checkRunningObstacles(ctx, old), e.upgrader.checkTablespacesFree(major)); err != nil {
		return nil, err
	}
	if err := e.upgrader.createNewDatabase(ctx, next, old); err != nil {
		return nil, err
	}
	if err := e.dir.CheckReplaceable(); err != nil {
		return nil, err
	}
	if notes, err = e.upgrader.tryNewServer(ctx, next, old); err != nil {
		return nil, err
	}
	if !old.standby {
		warnings, err := e.upgrader.runPgUpgrade(ctx, next, "--check", "--old-port="+strconv.Itoa(e.cfg.Port))
		if err != nil {
			return nil, err
		}
		notes = slices.Concat(notes, warnings, old.textSearchNotes(e.programs.dataMajor(), major))
		if err := e.upgrader.awaitArchive(ctx, old.archives); err != nil {
			return nil, err
		}
	}
	return append(notes, old.notes()...), e.local.checkpoint(ctx) // the checkpoint shortens the shutdown
}

// inventory is what an upgrade needs to know about the old databases.
type inventory struct {
	standby, archives        bool
	encoding, collate, ctype string
	settings                 map[string]string // from the configuration files
	otherSlots               string
	changedTemplate          bool     // template0 has files that initdb did not create
	databases                []string // those that accept connections
	origins                  int      // replication origins; each subscription has one
	icuVersion               string   // of the ICU collation rules; empty if the server has no ICU
	icuDatabases             []string // databases with indexes that depend on those rules
	searchDatabases          []string // databases with text search indexes, and a collation provider other than libc
	extensions               []extension
	libraries                []string
}

type extension struct{ Database, Name, Version string }

const inventoryQuery = `SELECT pg_is_in_recovery(), current_setting('archive_mode') <> 'off',
	pg_encoding_to_char(encoding)::text, datcollate::text, datctype::text,
	(SELECT jsonb_object_agg(lower(name), setting ORDER BY seqno) FROM pg_file_settings
		WHERE name IS NOT NULL AND NOT (name = 'wal_keep_segments' AND sourcefile LIKE '%/` + pgdata.ManagedFile + `')),
	(SELECT coalesce(string_agg(slot_name, ', '), '') FROM pg_replication_slots WHERE slot_name NOT LIKE 'gausskit\_%' AND NOT temporary),
	(SELECT count(*) FROM pg_replication_origin), ` + icuVersionQuery + `,
	(` + databasesQuery + `),
	EXISTS (SELECT FROM pg_ls_dir('base/' || oid, true, false) f WHERE substring(f FROM '^[0-9]+')::bigint >= 16384)
FROM pg_database WHERE datname = 'template0'`

const icuVersionQuery = `coalesce((SELECT pg_collation_actual_version(oid) FROM pg_collation WHERE collname = 'und-x-icu' LIMIT 1), '')`

// extensionsQuery lists one database's extensions and the libraries of its C functions, and finds out
// whether an index uses ICU, and whether it belongs in searchDatabases. Objects that initdb created have OIDs below 16384.
const extensionsQuery = `SELECT
	(SELECT jsonb_agg(jsonb_build_object('database', current_database(), 'name', extname, 'version', extversion)) FROM pg_extension),
	ARRAY(SELECT DISTINCT probin FROM pg_proc WHERE probin IS NOT NULL AND oid >= 16384),
	EXISTS (SELECT FROM pg_index JOIN pg_collation c ON c.oid = ANY (indcollation::oid[]) WHERE indexrelid >= 16384 AND 'i' = CASE collprovider
		WHEN 'd' THEN (SELECT to_jsonb(d) ->> 'datlocprovider' FROM pg_database d WHERE datname = current_database()) ELSE collprovider::text END),
	EXISTS (SELECT FROM pg_index JOIN pg_opclass c ON c.oid = ANY (indclass::oid[]), pg_database d WHERE datname = current_database()
		AND to_jsonb(d) ->> 'datlocprovider' <> 'c' AND opcname IN ('tsvector_ops', 'gin_trgm_ops', 'gist_trgm_ops'))`

func (s *localServer) takeInventory(ctx context.Context) (*inventory, error) {
	v := new(inventory)
	err := s.withSession(ctx, func(conn *pgx.Conn) error {
		return conn.QueryRow(ctx, inventoryQuery).Scan(&v.standby, &v.archives, &v.encoding, &v.collate, &v.ctype, &v.settings,
			&v.otherSlots, &v.origins, &v.icuVersion, &v.databases, &v.changedTemplate)
	})
	if err != nil {
		return nil, err
	}
	for _, name := range v.databases {
		var extensions []extension
		var libraries []string
		var icu, search bool
		err := s.sessions(ctx)(name, func(conn *pgx.Conn) error {
			return conn.QueryRow(ctx, extensionsQuery).Scan(&extensions, &libraries, &icu, &search)
		})
		if err != nil {
			return nil, err
		}
		if search {
			v.searchDatabases = append(v.searchDatabases, name)
		}
		if icu {
			v.icuDatabases = append(v.icuDatabases, name)
		}
		v.extensions, v.libraries = append(v.extensions, extensions...), append(v.libraries, libraries...)
	}
	slices.Sort(v.libraries)
	v.libraries = slices.Compact(v.libraries)
	return v, nil
}

func (s *localServer) sessions(ctx context.Context) inDatabase {
	return sessionsOf(ctx, func(database string) (*pgx.ConnConfig, error) {
		return s.config(route{database: database}, applicationName)
	})
}

// checkRunningObstacles returns an error if the running server has state that an upgrade cannot keep.
func (ug *upgrader) checkRunningObstacles(ctx context.Context, old *inventory) error {
	err := ug.local.withSession(ctx, func(conn *pgx.Conn) error { return checkObstacles(ctx, conn) })
	if old.standby {
		return errors.Join(err, ug.local.withSession(ctx, func(conn *pgx.Conn) error { return checkReplays(ctx, conn) }))
	}
	for _, name := range old.databases {
		err = errors.Join(err, ug.local.sessions(ctx)(name, func(conn *pgx.Conn) error {
			return errors.Join(checkSequences(ctx, conn), checkSystemSchemas(ctx, conn))
		}))
	}
	_, unfinished := readSubscriberState(ctx, ug.local.sessions(ctx))
	return errors.Join(err, unfinished)
}

// checkReplays returns an error if a standby would not replay the primary's shutdown checkpoint, at which
// it must change to the new version.
func checkReplays(ctx context.Context, conn *pgx.Conn) (err error) {
	var paused bool
	var delay string
	if err := conn.QueryRow(ctx, "SELECT pg_is_wal_replay_paused(), current_setting('recovery_min_apply_delay')").Scan(&paused, &delay); err != nil {
		return err
	}
	if paused {
		err = errors.New("WAL replay is paused, but a standby must replay all WAL to be upgraded")
	}
	if delay != "0" {
		err = errors.Join(err,
			fmt.Errorf("recovery_min_apply_delay is %s, but a standby must replay all WAL to be upgraded; set it to 0 until the upgrade is done", delay))
	}
	return err
}

// unloggedSequencesQuery lists the sequences that a promotion can leave without their row: some releases
// copy the initial state of an unlogged sequence before they have written it to disk.
const unloggedSequencesQuery = `SELECT ARRAY(SELECT format('%I.%I', nspname, relname) FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
	WHERE relkind = 'S' AND relpersistence = 'u' ORDER BY 1)`

// checkSequences returns an error for each sequence that pg_upgrade could not dump. Its own check does
// not read them.
func checkSequences(ctx context.Context, conn *pgx.Conn) (unreadable error) {
	var names []string
	if err := conn.QueryRow(ctx, unloggedSequencesQuery).Scan(&names); err != nil {
		return err
	}
	for _, name := range names {
		const dropped = "42P01"
		var rows int
		err := conn.QueryRow(ctx, "SELECT count(*) FROM "+name).Scan(&rows)
		if err != nil && !sqlstate.Is(err, dropped) {
			return fmt.Errorf("cannot read the sequence %s in database %s: %w", name, conn.Config().Database, err)
		}
		if err == nil && rows == 0 {
			unreadable = errors.Join(unreadable, fmt.Errorf("the unlogged sequence %s in database %s has lost its state in a promotion, so pg_upgrade cannot read it; "+
				"drop and create it again, or the unlogged table that owns it", name, conn.Config().Database))
		}
	}
	return unreadable
}

// systemSchemaTablesQuery lists the tables and sequences that users have created in the schemas that
// pg_dump or pg_upgrade skips. The tables of the SQL standard get new OIDs if information_schema is created again.
const systemSchemaTablesQuery = `SELECT coalesce(string_agg(format('%I.%I', nspname, relname), ', ' ORDER BY nspname, relname), '')
	FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
	WHERE c.oid >= 16384 AND relkind IN ('r', 'p', 'm', 'S') AND relpersistence <> 't'
		AND (nspname ~ '^pg_' OR nspname = 'binary_upgrade' AND relkind IN ('r', 'm')
			OR nspname = 'information_schema' AND relname !~ '` + standardTables + `')
		AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype IN ('e', 'i')
			AND (relkind = 'S' OR pg_relation_size(c.oid) = 0))`

// checkSystemSchemas returns an error for the tables that pg_upgrade would leave out without a message.
func checkSystemSchemas(ctx context.Context, conn *pgx.Conn) error {
	var names string
	if err := conn.QueryRow(ctx, systemSchemaTablesQuery).Scan(&names); err != nil || names == "" {
		return err
	}
	return fmt.Errorf("pg_upgrade does not copy tables in system schemas or in binary_upgrade, and database %s has these: %s; copy them to another schema, and drop them", conn.Config().Database, names)
}

const obstaclesQuery = `SELECT
	(SELECT coalesce(string_agg(slot_name, ', '), '') FROM pg_replication_slots WHERE slot_type = 'logical' AND NOT temporary),
	(SELECT coalesce(string_agg(format('%L in database %I', gid, database), ', '), '')
		FROM (SELECT * FROM pg_prepared_xacts WHERE NOT pg_is_in_recovery() ORDER BY prepared LIMIT 10) oldest)`

func checkObstacles(ctx context.Context, conn *pgx.Conn) (err error) {
	var slots, prepared string
	if err := conn.QueryRow(ctx, obstaclesQuery).Scan(&slots, &prepared); err != nil {
		return err
	}
	if slots != "" {
		err = fmt.Errorf("the upgrade cannot keep logical replication slots (%s); to remove them without losing changes, see docs/operate/upgrade-database.md#logical-replication", slots)
	}
	if prepared != "" {
		err = errors.Join(err, fmt.Errorf("the upgrade cannot keep prepared transactions (%s); let their transaction manager finish them first", prepared))
	}
	return err
}

func (v *inventory) notes() (notes []string) {
	if v.changedTemplate {
		notes = append(notes, "The database template0 was changed, and the upgrade discards its contents. If it has tables that you need, dump them first.")
	}
	if v.otherSlots != "" {
		notes = append(notes, "Afterwards, create these physical replication slots again, unless they are configured as permanent: "+v.otherSlots+".")
	}
	if v.archives {
		notes = append(notes, "Afterwards, take a full backup, because older backups cannot be recovered past the upgrade. With pgBackRest, run stanza-upgrade first. With backupRepository, the primary does all of this itself.")
	}
	return notes
}

// textSearchNotes warns of the indexes whose entries version 18 computes with the database's collation provider,
// instead of libc.
func (v *inventory) textSearchNotes(from, to int) []string {
	const usesProvider = 18
	if len(v.searchDatabases) == 0 || from >= usesProvider || to < usesProvider {
		return nil
	}
	return []string{"Full-text and pg_trgm indexes can miss rows in the new version. Afterwards, rebuild them in these databases: " +
		strings.Join(v.searchDatabases, ", ") + "."}
}

// checkTablespacesFree ensures that the upgrade will not mistake another server's files for its own.
func (ug *upgrader) checkTablespacesFree(major int) error {
	if found := ug.dir.VersionDirs(major); len(found) > 0 {
		return fmt.Errorf("the upgrade must create the tablespace directory %s, which already exists; move it away", found[0])
	}
	return nil
}

// awaitArchive waits until the archive has the WAL files that are waiting for it now. The upgrade
// deletes the old version's WAL.
func (ug *upgrader) awaitArchive(ctx context.Context, archives bool) error {
	waiting, err := ug.dir.Unarchived()
	if !archives || err != nil {
		return err
	}
	began := time.Now()
	return engine.Poll(ctx, 200*time.Millisecond, "the archive", func() (bool, error) {
		now, err := ug.dir.Unarchived()
		if waiting = slices.DeleteFunc(waiting, func(name string) bool { return !slices.Contains(now, name) }); len(waiting) > 0 &&
			time.Since(began) > archiveTimeout {
			err = fmt.Errorf("WAL file %s has not been archived for %v, and the upgrade would delete it; check archive_command", waiting[0], archiveTimeout)
		}
		return len(waiting) == 0, err
	})
}

// upgradePort is the port of an upgrade's temporary servers. It only names their Unix socket.
func (ug *upgrader) upgradePort() int { return ug.cfg.Port%9999 + 1 }

// createNewDatabase runs the new version's initdb with the options that pg_upgrade requires to match,
// and configures the result like this member's server.
func (ug *upgrader) createNewDatabase(ctx context.Context, next *programs, old *inventory) error {
	c, cerr := ug.control.Read(ctx)
	info, serr := os.Stat(ug.cfg.DataDir)
	if err := errors.Join(cerr, serr, ug.dir.MakeDir(ug.dir.Path(pgdata.UpgradeDir))); err != nil {
		return err
	}
	args := []string{
		"-D", next.cfg.DataDir, "-U", ug.cfg.Superuser, "--no-sync", "--auth=reject", "--encoding=" + old.encoding,
		"--lc-collate=" + old.collate, "--lc-ctype=" + old.ctype, fmt.Sprintf("--wal-segsize=%d", c.SegSize>>20),
	}
	const checksumsByDefault = 18
	if c.Checksums {
		args = append(args, "--data-checksums")
	} else if next.bin().Major >= checksumsByDefault {
		args = append(args, "--no-data-checksums")
	}
	if info.Mode().Perm()&0o050 == 0o050 {
		args = append(args, "--allow-group-access")
	}
	if _, err := next.run(ctx, "initdb", nil, args...); err != nil {
		return err
	}
	settings := map[string]string{"hba_file": ug.dir.Path("pg_hba.conf"), "ident_file": ug.dir.Path("pg_ident.conf")}
	maps.Copy(settings, old.settings)
	for _, s := range engineSettings {
		delete(settings, s.name)
	}
	for _, name := range []string{"data_directory", "external_pid_file", "shared_buffers", "huge_pages", "ssl", "archive_mode", "summarize_wal",
		"logging_collector", "log_destination", pgconf.SyncNames, "synchronized_standby_slots"} {
		delete(settings, name) // the temporary servers must not disturb the real one, or depend on its files
	}
	settings["listen_addresses"], settings["port"] = "", strconv.Itoa(ug.upgradePort())
	text, err := pgconf.Format(settings)
	if err != nil {
		return err
	}
	return next.dir.Write(pgconf.MainFile, text)
}

// tryNewServer starts the empty database, and checks that it has what the old databases use.
func (ug *upgrader) tryNewServer(ctx context.Context, next *programs, old *inventory) (notes []string, err error) {
	major, icu := next.bin().Major, ""
	err = ug.withTemporaryServer(ctx, next, "-F", func(in inDatabase) error {
		return in(fallbackDatabase, func(conn *pgx.Conn) (err error) {
			var origins int
			if err := conn.QueryRow(ctx, newServerQuery).Scan(&icu, &origins); err != nil {
				return err
			}
			notes, err = old.checkExtensions(ctx, conn, major)
			if old.origins > origins {
				err = errors.Join(err, fmt.Errorf("the databases have %d subscriptions and other replication origins, but PostgreSQL %d would start with room for %d; "+
					"see docs/operate/upgrade-database.md#logical-replication", old.origins, major, origins))
			}
			return err
		})
	})
	switch databases := strings.Join(old.icuDatabases, ", "); {
	case err != nil:
		return nil, err
	case databases == "":
		icu = ""
	case icu == "":
		return nil, fmt.Errorf("indexes in these databases use ICU collations, but PostgreSQL %d was built without ICU: %s", major, databases)
	case icu != old.icuVersion:
		notes = append(notes, fmt.Sprintf("The new programs use other ICU collation rules (version %s), so indexes can return wrong results. "+
			"Afterwards, run REINDEX DATABASE CONCURRENTLY in these databases at once: %s. "+
			"Then refresh the collation versions that gausskit status names; see docs/operate/upgrade-database.md#changed-collation-rules.", icu, databases))
	}
	return notes, ug.recordBuild(ctx, next, icu)
}

// newServerQuery also returns how many replication origins the server can track. That has its own
// parameter from version 18 on.
const newServerQuery = `SELECT ` + icuVersionQuery + `,
	coalesce(current_setting('max_active_replication_origins', true), current_setting('max_replication_slots'))::int`

// checkExtensions checks that the server of conn has the extensions and libraries of the inventory.
func (v *inventory) checkExtensions(ctx context.Context, conn *pgx.Conn, major int) (notes []string, err error) {
	var available map[string]string
	if err := conn.QueryRow(ctx, "SELECT jsonb_object_agg(name, default_version) FROM pg_available_extensions").Scan(&available); err != nil {
		return nil, err
	}
	for _, x := range v.extensions {
		if version, ok := available[x.Name]; !ok {
			err = errors.Join(err, fmt.Errorf("database %s uses extension %s, which is not installed for PostgreSQL %d; install or drop the extension",
				x.Database, x.Name, major))
		} else if version != x.Version {
			notes = append(notes, fmt.Sprintf("Afterwards, run ALTER EXTENSION %q UPDATE in database %q.", x.Name, x.Database))
		}
	}
	if err != nil {
		return nil, err
	}
	for _, library := range v.libraries {
		if _, failed := conn.Exec(ctx, "LOAD "+quote.Literal(library)); failed != nil {
			err = errors.Join(err, fmt.Errorf("a function uses library %s, which PostgreSQL %d cannot load: %w", library, major, failed))
		}
	}
	return notes, err
}

// startProblems extracts from a server's log why it did not start. Unknown parameters are named
// without their location, which is in a temporary file.
func startProblems(log string) string {
	var unknown []string
	for line := range strings.Lines(log) {
		if _, rest, ok := strings.Cut(line, `unrecognized configuration parameter "`); ok {
			name, _, _ := strings.Cut(rest, `"`)
			unknown = append(unknown, name)
		}
	}
	if len(unknown) > 0 {
		return "remove the parameters that it does not have: " + strings.Join(unknown, ", ")
	}
	return pgdata.FailureLines(log)
}
