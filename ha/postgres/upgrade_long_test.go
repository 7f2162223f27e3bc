// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

const newMajor = 18

// upgradePair is a primary and its standby that can be upgraded to the programs in PGBIN.
type upgradePair struct {
	*testing.T
	ctx              context.Context
	primary, standby *member
	hook             string // shell script that runs just before pg_upgrade converts the data
}

func newUpgradePair(t *testing.T, parameters ...string) *upgradePair {
	t.Helper()
	needPostgres(t)
	programs := os.Getenv("PGBIN")
	if programs == "" || release() >= newMajor {
		t.Skip("needs PostgreSQL 18 in PGBIN, and an older version installed")
	}
	base := tempDir(t)
	p := &upgradePair{T: t, ctx: testContext(t), hook: filepath.Join(base, "hook")}
	bin := filepath.Join(base, "bin")
	entries, err := os.ReadDir(programs)
	testkit.Must(t, errors.Join(err, os.Mkdir(bin, 0o755), os.WriteFile(p.hook, nil, 0o644)))
	for _, entry := range entries {
		if entry.Name() != "pg_upgrade" {
			testkit.Must(t, os.Symlink(filepath.Join(programs, entry.Name()), filepath.Join(bin, entry.Name())))
		}
	}
	script := fmt.Sprintf("#!/bin/sh -e\n[ \"$1\" = --check ] || . %s\nexec %s/pg_upgrade \"$@\"\n", p.hook, programs)
	testkit.Must(t, os.WriteFile(filepath.Join(bin, "pg_upgrade"), []byte(script), 0o755))
	p.primary, p.standby = newCopy(t, base, "m1"), newCopy(t, base, "m2")
	for _, m := range []*member{p.primary, p.standby} {
		for i := 0; i < len(parameters); i += 2 {
			m.cfg.Parameters[parameters[i]] = parameters[i+1]
		}
		m.cfg.UpgradeBinDir = bin
		m.replaceEngine()
	}
	p.primary.start(p.ctx, t)
	p.standby.follow(p.ctx, t, p.primary)
	return p
}

// convert prepares and converts the primary, and returns the error of the conversion.
func (p *upgradePair) convert() error {
	p.Helper()
	_, err := p.primary.engine.PrepareUpgrade(p.ctx, newMajor)
	testkit.Must(p, err)
	return p.primary.engine.Convert(p.ctx, newMajor)
}

// finish starts both members on the converted database.
func (p *upgradePair) finish() {
	p.Helper()
	v, err := p.primary.engine.Conversion()
	testkit.Must(p, errors.Join(err, p.primary.engine.FinishUpgrade(p.ctx)))
	p.primary.start(p.ctx, p)
	testkit.Must(p, p.standby.engine.Rejoin(p.ctx, ha.RejoinSpec{Upstream: p.primary.Upstream(), GivenUp: v.From}))
	p.standby.streams(p.ctx, p)
}

// The publisher writes throughout the upgrade. The table has no key, so a change that is applied twice
// shows as an extra row.
func TestUpgradeKeepsSubscriptions(t *testing.T) {
	p := newUpgradePair(t)
	ctx, publisher := p.ctx, newPublisher(p.ctx, t)
	const (
		tables  = `CREATE TABLE "Feed 'é'" (n bigserial); CREATE TABLE later (n int)`
		insert  = `INSERT INTO "Feed 'é'" DEFAULT VALUES`
		summary = `SELECT count(*) || ' rows, sum ' || coalesce(sum(n), 0) || ', later ' || (SELECT count(*) FROM later) FROM "Feed 'é'"`
	)
	publisher.exec(ctx, t, tables, `CREATE PUBLICATION feed FOR TABLE "Feed 'é'"`, "CREATE PUBLICATION later FOR TABLE later")
	p.primary.exec(ctx, t, tables, "CREATE EXTENSION amcheck", "SELECT pg_replication_origin_create('other tool')", "SELECT pg_replication_origin_advance('other tool', '7/7')")
	p.primary.subscribe(ctx, t, publisher, `"My feed"`, "PUBLICATION feed WITH (slot_name = feed)")
	p.primary.subscribe(ctx, t, publisher, "paused", "PUBLICATION later")
	p.primary.exec(ctx, t, "ALTER SUBSCRIPTION paused DISABLE")
	eventually(ctx, t, func() bool {
		return publisher.ask(ctx, t, "SELECT active::text FROM pg_replication_slots WHERE slot_name = 'paused'") == "false"
	})
	publisher.exec(ctx, t, "INSERT INTO later VALUES (1)")

	conn, err := publisher.connect(ctx)
	testkit.Must(t, err)
	writing, stop := context.WithCancel(ctx)
	var writer sync.WaitGroup
	defer writer.Wait()
	defer stop()
	writer.Go(func() {
		defer conn.Close(ctx)
		for writing.Err() == nil {
			if _, err := conn.Exec(ctx, insert+"; SELECT pg_sleep(0.01)"); err != nil {
				t.Error(err)
				return
			}
		}
	})
	testkit.Must(t, p.convert())
	p.finish()
	stop()
	writer.Wait()

	if got := p.primary.ask(ctx, t, "SELECT string_agg(subname || ' ' || subenabled, ', ' ORDER BY subname) FROM pg_subscription"); got != "My feed true, paused false" {
		t.Errorf("the subscriptions and whether they are enabled: got %q, want only the first one enabled", got)
	}
	if got := p.primary.ask(ctx, t, "SELECT coalesce(max(remote_lsn::text), '') FROM pg_replication_origin_status WHERE external_id = 'other tool'"); got != "7/7" {
		t.Errorf("the position of another program's origin is %q, want 7/7", got)
	}
	// After a plain pg_upgrade, these statements discard the backlog.
	p.primary.exec(ctx, t, `ALTER SUBSCRIPTION "My feed" ENABLE`, "ALTER SUBSCRIPTION paused ENABLE")
	publisher.awaitConfirmed(ctx, t)
	p.primary.exec(ctx, t, `ALTER SUBSCRIPTION "My feed" REFRESH PUBLICATION WITH (copy_data = false)`, "ALTER SUBSCRIPTION paused REFRESH PUBLICATION")
	testkit.Must(t, p.primary.Write(ctx, "last"))
	p.standby.has(ctx, t, "last")
	want := publisher.ask(ctx, t, summary)
	for _, m := range []*member{p.primary, p.standby} {
		if got := m.ask(ctx, t, summary); got != want {
			t.Errorf("%s has %s; the publisher has %s", m.cfg.Member, got, want)
		}
		if got := m.ask(ctx, t, `SELECT count(*)::text FROM verify_heapam('"Feed ''é''"')`); got != "0" {
			t.Errorf("verify_heapam finds %s damaged rows on %s", got, m.cfg.Member)
		}
	}
}

// A write that no standby receives must fail the conversion, and leave the old version usable.
func TestWriteAfterShutdownFailsTheUpgrade(t *testing.T) {
	p := newUpgradePair(t)
	testkit.Must(t, p.primary.Write(p.ctx, "a"))
	for _, c := range []struct{ statement, want string }{
		{"VACUUM FREEZE rows", "table file base/"}, // uses no transaction ID
		{"CREATE ROLE late", "next transaction ID"},
	} {
		script := fmt.Sprintf("echo '%s' | %s/postgres --single -D %s postgres\n", c.statement, p.primary.engine.Binaries().Dir, p.primary.cfg.DataDir)
		testkit.Must(t, os.WriteFile(p.hook, []byte(script), 0o644))
		if err := p.convert(); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Fatalf("conversion after %q: got %v, want an error with %q", c.statement, err, c.want)
		}
		testkit.Must(t, p.primary.engine.DiscardUpgrade(p.ctx))
		p.primary.start(p.ctx, t)
		testkit.Must(t, p.primary.Write(p.ctx, c.statement))
		p.standby.has(p.ctx, t, c.statement)
	}
}

// The upgrade deletes the old version's WAL, which a restore of the last backup needs.
func TestUpgradeWaitsForTheLastWALToBeArchived(t *testing.T) {
	script := filepath.Join(tempDir(t), "archive")
	archiveWith := func(text string) { testkit.Must(t, os.WriteFile(script, []byte(text), 0o644)) }
	archiveWith("true")
	p := newUpgradePair(t, "archive_mode", "on", "archive_command", "sh "+script+" %f")
	for _, c := range []struct{ script, want string }{{"false", "was not archived during the shutdown"}, {"sleep 4", "<nil>"}} {
		testkit.Must(t, p.primary.Write(p.ctx, c.script))
		_, err := p.primary.engine.PrepareUpgrade(p.ctx, newMajor)
		testkit.Must(t, err)
		archiveWith(c.script)
		if err := p.primary.engine.Convert(p.ctx, newMajor); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Fatalf("conversion with the archive command %q: got %v, want %s", c.script, err, c.want)
		}
		archiveWith("true")
		testkit.Must(t, p.primary.engine.DiscardUpgrade(p.ctx))
		p.primary.start(p.ctx, t)
	}
}

// The worker of pg_prewarm writes autoprewarm.blocks whenever it exits.
func TestUpgradeStartsNoBackgroundWorkers(t *testing.T) {
	p := newUpgradePair(t, "shared_preload_libraries", "pg_prewarm")
	old := filepath.Join(p.primary.cfg.DataDir, "autoprewarm.blocks")
	testkit.Must(t, os.WriteFile(p.hook, []byte("rm -f "+old+"\n"), 0o644))
	testkit.Must(t, p.convert())
	for _, file := range []string{old, filepath.Join(p.primary.cfg.DataDir, "pgsql_tmp.upgrade/new/autoprewarm.blocks")} {
		if _, err := os.Stat(file); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("a background worker ran during the upgrade and wrote %s (%v)", file, err)
		}
	}
	p.finish()
}

func TestUpgradeOfStandbyWithoutChecksums(t *testing.T) {
	p := newUpgradePair(t)
	p.standby.disableChecksums(p.ctx, t)
	p.standby.follow(p.ctx, t, p.primary)
	testkit.Must(t, p.primary.Write(p.ctx, "a"))
	p.standby.has(p.ctx, t, "a")
	testkit.Must(t, p.convert())
	p.finish()
	p.standby.has(p.ctx, t, "a")
}

func TestUpgradeRefusesUnfinishedWork(t *testing.T) {
	p := newUpgradePair(t, "max_prepared_transactions", "2")
	ctx, publisher := p.ctx, newPublisher(p.ctx, t)
	publisher.exec(ctx, t, "CREATE PUBLICATION feed FOR TABLE rows", "INSERT INTO rows VALUES ('conflict')")
	p.primary.exec(ctx, t, "INSERT INTO rows VALUES ('conflict')", "BEGIN; CREATE TABLE pending (); PREPARE TRANSACTION 'pay 7'",
		fmt.Sprintf("CREATE SUBSCRIPTION stuck CONNECTION $$%s$$ PUBLICATION feed", publisher.engine.ConnString("postgres")),
		"SELECT pg_replication_origin_create('tool ' || n) FROM generate_series(1, 11) n")
	eventually(ctx, t, func() bool { return p.primary.ask(ctx, t, "SELECT srsubstate::text FROM pg_subscription_rel") == "d" })
	refused := func(reasons ...string) {
		t.Helper()
		_, err := p.primary.engine.PrepareUpgrade(ctx, newMajor)
		for _, want := range reasons {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want a refusal with %q", err, want)
			}
		}
	}
	refused("'pay 7' in database postgres", "subscription stuck in database postgres is still synchronizing table public.rows")
	p.primary.exec(ctx, t, "ROLLBACK PREPARED 'pay 7'", "DROP SUBSCRIPTION stuck")
	refused("11 subscriptions and other replication origins")
}

func TestUpgradeRefusesAStandbyThatDoesNotReplay(t *testing.T) {
	p := newUpgradePair(t, "recovery_min_apply_delay", "1h")
	p.standby.exec(p.ctx, t, "SELECT pg_wal_replay_pause()")
	_, err := p.standby.engine.PrepareUpgrade(p.ctx, newMajor)
	for _, want := range []string{"replay is paused", "recovery_min_apply_delay is 1h"} {
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want a refusal with %q", err, want)
		}
	}
}

// An unreadable sequence is refused by the check. If it appears later, the error names it.
func TestUpgradeWithAnUnreadableSequence(t *testing.T) {
	p := newUpgradePair(t)
	if release() < 15 {
		t.Skip("needs unlogged sequences")
	}
	p.primary.exec(p.ctx, t, "CREATE UNLOGGED SEQUENCE lost")
	file := filepath.Join(p.primary.cfg.DataDir, p.primary.ask(p.ctx, t, "SELECT pg_relation_filepath('lost')"))
	testkit.Must(t, os.WriteFile(p.hook, []byte("dd if=/dev/zero of="+file+" bs=8k count=1 conv=notrunc\n"), 0o644))
	err := p.convert()
	log := filepath.Join(p.primary.cfg.DataDir+".run", "pg_upgrade.log")
	if text := fmt.Sprint(err); !strings.Contains(text, `sequence "lost"`) || !strings.Contains(text, log) || strings.Contains(text, "pgsql_tmp") {
		t.Errorf("got %v, want an error that names the sequence and only the log %s", err, log)
	}
	testkit.Must(t, p.primary.engine.DiscardUpgrade(p.ctx))
	if text, err := os.ReadFile(log); !strings.Contains(string(text), `sequence "lost"`) {
		t.Errorf("the log does not name the sequence (%v):\n%s", err, text)
	}
	p.primary.start(p.ctx, t)
	if _, err := p.primary.engine.PrepareUpgrade(p.ctx, newMajor); !strings.Contains(fmt.Sprint(err), "unlogged sequence public.lost") {
		t.Errorf("got %v, want a refusal that names the sequence", err)
	}
}

func TestUpgradeWarnsOfTablesInTemplate0(t *testing.T) {
	p := newUpgradePair(t)
	warns := func() bool {
		notes, err := p.primary.engine.PrepareUpgrade(p.ctx, newMajor)
		testkit.Must(t, err)
		return strings.Contains(fmt.Sprint(notes), "template0")
	}
	if warns() {
		t.Error("the notes mention template0, although it is unchanged")
	}
	p.primary.exec(p.ctx, t, "ALTER DATABASE template0 ALLOW_CONNECTIONS true")
	p.primary.execIn(p.ctx, t, "template0", "CREATE TABLE mine AS SELECT 1")
	p.primary.exec(p.ctx, t, "ALTER DATABASE template0 ALLOW_CONNECTIONS false")
	if !warns() {
		t.Error("the notes do not mention template0, although it has a table")
	}
}

func TestUpgradeWarnsOfTextSearchIndexes(t *testing.T) {
	p := newUpgradePair(t)
	p.primary.exec(p.ctx, t, "CREATE DATABASE shop TEMPLATE template0 LOCALE_PROVIDER icu ICU_LOCALE 'en'")
	for _, database := range []string{"postgres", "shop"} {
		p.primary.execIn(p.ctx, t, database, "CREATE TABLE docs (words tsvector); CREATE INDEX ON docs USING gin (words)")
	}
	notes, err := p.primary.engine.PrepareUpgrade(p.ctx, newMajor)
	if testkit.Must(t, err); !strings.Contains(strings.Join(notes, " "), "rebuild them in these databases: shop.") {
		t.Errorf("the notes are %q, want one about the indexes in shop", notes)
	}
}

func TestUpgradeRefusesTablesInSystemSchemas(t *testing.T) {
	p := newUpgradePair(t)
	p.primary.exec(p.ctx, t, "CREATE TABLE information_schema.mine AS SELECT 1", "SET allow_system_table_mods = on; CREATE TABLE pg_catalog.mine AS SELECT 1")
	p.primary.exec(p.ctx, t, "CREATE SCHEMA binary_upgrade", "CREATE TABLE binary_upgrade.mine AS SELECT 1")
	const want = "binary_upgrade.mine, information_schema.mine, pg_catalog.mine;"
	if _, err := p.primary.engine.PrepareUpgrade(p.ctx, newMajor); !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("PrepareUpgrade() = %v, want a refusal with %q", err, want)
	}
	p.primary.exec(p.ctx, t, "DROP TABLE binary_upgrade.mine, information_schema.mine, pg_catalog.mine")
	if _, err := p.primary.engine.PrepareUpgrade(p.ctx, newMajor); err != nil {
		t.Fatalf("PrepareUpgrade() without those tables = %v, want success", err)
	}
	// The conversion checks its result, whatever the preparation has missed.
	p.primary.exec(p.ctx, t, "CREATE TABLE binary_upgrade.late AS SELECT 1")
	if err := p.primary.engine.Convert(p.ctx, newMajor); !strings.Contains(fmt.Sprint(err), "binary_upgrade.late in database postgres;") {
		t.Errorf("Convert() = %v, want an error that names the table that pg_upgrade has left out", err)
	}
}

// The standby of the pair takes over, and is upgraded while the former primary is down.
func TestUpgradeSavesTheWALOfADivergedMember(t *testing.T) {
	p := newUpgradePair(t)
	old, next := p.primary, p.standby
	testkit.Must(t, old.Write(p.ctx, "shared"))
	next.has(p.ctx, t, "shared")
	testkit.Must(t, next.engine.Detach(p.ctx))
	old.commitRows(p.ctx, t, "lost", 25)
	testkit.Must(t, errors.Join(old.engine.Stop(p.ctx, ha.StopKill), next.engine.Promote(p.ctx, ha.PromoteSpec{Term: 2})))
	p.primary, p.standby = next, old
	testkit.Must(t, errors.Join(next.engine.SetSync(p.ctx, ha.SyncSet{}), p.convert()))
	v, err := next.engine.Conversion()
	testkit.Must(t, errors.Join(err, next.engine.FinishUpgrade(p.ctx)))
	next.start(p.ctx, t)

	spec := ha.RejoinSpec{Upstream: next.Upstream(), GivenUp: v.From, Reviewer: refusing{}}
	if err := old.engine.Rejoin(p.ctx, spec); !errors.Is(err, ha.ErrDataAtRisk) {
		t.Fatalf("Rejoin = %v, want %v", err, ha.ErrDataAtRisk)
	}
	if saved := old.onlySavedWAL(p.ctx, t); saved.Commits != 25 {
		t.Errorf("saved WAL: %+v, want 25 commits", saved)
	}
	testkit.Must(t, old.engine.Start(p.ctx, ha.StartSpec{Mode: ha.StartStandby}))
	old.has(p.ctx, t, "lost24")

	spec.Reviewer = nil
	testkit.Must(t, old.engine.Rejoin(p.ctx, spec))
	old.has(p.ctx, t, "shared")
}

func TestUpgradeDoesNotHoldAMemberThatIsOnlyBehind(t *testing.T) {
	p := newUpgradePair(t)
	testkit.Must(t, errors.Join(p.standby.engine.Stop(p.ctx, ha.StopFast), p.primary.Write(p.ctx, "a"), p.convert()))
	v, err := p.primary.engine.Conversion()
	testkit.Must(t, errors.Join(err, p.primary.engine.FinishUpgrade(p.ctx)))
	p.primary.start(p.ctx, t)
	testkit.Must(t, p.standby.engine.Rejoin(p.ctx, ha.RejoinSpec{Upstream: p.primary.Upstream(), GivenUp: v.From, Reviewer: refusing{}}))
	p.standby.has(p.ctx, t, "a")
}

// failingUpstream loses the upstream while it checks that upstream's data.
type failingUpstream struct {
	ha.RejoinEvidence
	fail func() error
}

func (f failingUpstream) CheckUpstream(context.Context) error { return f.fail() }

// newPairThatNeedsACopy returns an upgraded primary, and a standby with the row "a" whose files cannot be reused.
func newPairThatNeedsACopy(t *testing.T) (*upgradePair, *ha.Conversion) {
	t.Helper()
	p := newUpgradePair(t)
	p.standby.disableChecksums(p.ctx, t)
	p.standby.follow(p.ctx, t, p.primary)
	testkit.Must(t, p.primary.Write(p.ctx, "a"))
	p.standby.has(p.ctx, t, "a")
	testkit.Must(t, p.convert())
	v, err := p.primary.engine.Conversion()
	testkit.Must(t, errors.Join(err, p.primary.engine.FinishUpgrade(p.ctx)))
	p.primary.start(p.ctx, t)
	return p, v
}

// The standby needs a full copy, and its old database is the last one if the upgrade is abandoned.
func TestUpgradeKeepsTheOldDatabaseIfACopyCannotBegin(t *testing.T) {
	p, v := newPairThatNeedsACopy(t)
	evidence := failingUpstream{fail: func() error { return p.primary.engine.Stop(p.ctx, ha.StopKill) }}
	if err := p.standby.engine.Rejoin(p.ctx, ha.RejoinSpec{Upstream: p.primary.Upstream(), GivenUp: v.From, Reviewer: refusing{}, Evidence: evidence}); err == nil {
		t.Fatal("Rejoin succeeded without an upstream, want an error")
	}
	if o := p.standby.observe(p.ctx, t); o.Data != ha.DataPresent || o.SystemID != v.From {
		t.Fatalf("the data is %v with database %s, want it present with database %s", o.Data, o.SystemID, v.From)
	}
	testkit.Must(t, p.standby.engine.Start(p.ctx, ha.StartSpec{Mode: ha.StartPrimary}))
	p.standby.has(p.ctx, t, "a")
}

// The copy records what a manager would find in the run directory after a crash.
func TestUpgradeKeepsTheOldDatabaseDuringACopy(t *testing.T) {
	p, v := newPairThatNeedsACopy(t)
	run, program := p.standby.cfg.DataDir+".run", filepath.Join(p.standby.cfg.UpgradeBinDir, "pg_basebackup")
	script := fmt.Sprintf("#!/bin/sh\nls %[1]s >%[1]s/listing\nexit 1\n", run)
	testkit.Must(t, errors.Join(os.Remove(program), os.WriteFile(program, []byte(script), 0o755)))
	if err := p.standby.engine.Rejoin(p.ctx, ha.RejoinSpec{Upstream: p.primary.Upstream(), GivenUp: v.From}); err == nil {
		t.Fatal("Rejoin succeeded although the copy failed, want an error")
	}
	listing, err := os.ReadFile(filepath.Join(run, "listing"))
	if testkit.Must(t, err); strings.Contains(string(listing), "incomplete") {
		t.Errorf("the data was marked incomplete during the copy; the run directory had:\n%s", listing)
	}
	testkit.Must(t, p.standby.engine.Start(p.ctx, ha.StartSpec{Mode: ha.StartPrimary}))
	p.standby.has(p.ctx, t, "a")
}

func TestUpgradeIgnoresSettingsForOtherClients(t *testing.T) {
	p := newUpgradePair(t)
	p.primary.exec(p.ctx, t, "ALTER ROLE postgres SET statement_timeout = '1ms'")
	p.primary.cfg.Env = map[string]postgres.Secret{"PGHOST": "127.0.0.2"}
	p.primary.replaceEngine()
	testkit.Must(t, p.convert())
}
