// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// startAll makes m-1 the primary and the other members its standbys.
func (f *family) startAll() {
	f.Helper()
	f.start("m-1", ha.Tags{})
	f.until("m-1 is primary", func() bool { s := f.status(); return s.Primary == "m-1" && s.Reign.Promoted })
	for name := range f.members {
		if name != "m-1" {
			f.start(name, ha.Tags{})
			f.streams(name, "m-1")
		}
	}
}

func (f *family) switchOver(to ha.MemberID) {
	f.Helper()
	_, err := f.admin.Switchover(f.ctx, to)
	testkit.Must(f, err)
	for name := range f.nodes {
		if name != to {
			f.streams(name, to)
		}
	}
}

// hasSlots waits until a member's server has exactly the named slots. It considers only slots that
// match the given SQL condition.
func (f *family) hasSlots(on ha.MemberID, where string, names ...string) {
	f.Helper()
	slices.Sort(names)
	want := strings.Join(names, " ")
	f.until(string(on)+" has the slots "+want, func() bool {
		return want == f.members[on].ask(f.ctx, f, `SELECT coalesce(string_agg(slot_name, ' ' ORDER BY slot_name), '') FROM pg_replication_slots WHERE `+where)
	})
}

// TestNoSlotIsLeftBehind verifies that unused slots are dropped after a member is removed and after
// the primary loses power. Slots are kept if they belong to a member that is down, to another
// program or to a partner site.
func TestNoSlotIsLeftBehind(t *testing.T) {
	f := newFamily(t, 5)
	f.startAll()
	others := []string{"barman", "gausskit_my_backup", "gausskit__c0123456789abcdef"}
	for _, name := range others {
		f.members["m-1"].exec(f.ctx, t, "SELECT pg_create_physical_replication_slot('"+name+"')")
	}
	slots := func(members ...ha.MemberID) (names []string) {
		for _, m := range members {
			names = append(names, postgres.SlotName(m))
		}
		return names
	}
	f.kill("m-4")
	f.kill("m-5")
	f.until("m-5 is removed", func() bool { return f.admin.Remove(f.ctx, "m-5", true) == nil })
	f.hasSlots("m-1", "true", append(slots("m-2", "m-3", "m-4"), others...)...)
	f.start("m-4", ha.Tags{})
	f.streams("m-4", "m-1")

	f.kill("m-1")
	var next ha.MemberID
	f.until("another member is primary", func() bool {
		s := f.status()
		next = s.Primary
		return s.Writable && s.Reign.Promoted && next != "m-1"
	})
	// Imitate a member that starts before the next primary is promoted.
	testkit.Must(t, f.members["m-1"].engine.Start(f.ctx, ha.StartSpec{Mode: ha.StartStandby}))
	f.start("m-1", ha.Tags{})
	f.streams("m-1", next)
	f.hasSlots("m-1", "slot_name LIKE 'gausskit\\_m\\_d%'")
}

// logicalFamily returns a running cluster with logical decoding enabled.
func logicalFamily(t *testing.T, parameters ...string) *family {
	t.Helper()
	f := newFamily(t, 3)
	for _, m := range f.members {
		m.cfg.Parameters["wal_level"] = "logical"
		for _, name := range parameters {
			m.cfg.Parameters[name] = "on"
		}
		m.replaceEngine()
	}
	f.startAll()
	return f
}

func (f *family) switchoverRisk(to ha.MemberID) string {
	f.Helper()
	p, err := f.admin.Plan(f.ctx, ha.Order{Kind: ha.OrderSwitchover, To: to})
	testkit.Must(f, err)
	return p.Risk
}

// TestLogicalSlotsThatStayBehind verifies that logical slots left on the old primary are named in
// the plan before a switchover, and in an alarm afterwards.
func TestLogicalSlotsThatStayBehind(t *testing.T) {
	f := logicalFamily(t)
	old := f.members["m-1"]
	old.exec(f.ctx, t, "SELECT pg_create_logical_replication_slot('audit', 'pgoutput')", "SELECT pg_create_logical_replication_slot('cdc', 'pgoutput')")
	f.until("the plan names the slots", func() bool { return strings.Contains(f.switchoverRisk("m-2"), "audit, cdc") })
	f.switchOver("m-2")
	f.until("the alarm names the slots", func() bool { return strings.Contains(f.alarm("leftover-logical-slots"), "audit, cdc") })
	old.exec(f.ctx, t, "SELECT pg_drop_replication_slot('audit')", "SELECT pg_drop_replication_slot('cdc')")
	f.until("the alarm ends", func() bool { return f.alarm("leftover-logical-slots") == "" })
}

// Before PostgreSQL 16, a slot that has lost its catalog rows skips changes without an error. After a
// switch back, the slot must either be unusable or return every change.
func TestSlotSkipsNoChangeAfterASwitchBack(t *testing.T) {
	for name, parameters := range map[string][]string{"without feedback": nil, "with feedback": {"hot_standby_feedback"}} {
		t.Run(name, func(t *testing.T) {
			f := logicalFamily(t, parameters...)
			old, next := f.members["m-1"], f.members["m-2"]
			old.exec(f.ctx, t, "CREATE TABLE feed (id int PRIMARY KEY)", "CREATE PUBLICATION feed FOR TABLE feed", "SELECT pg_create_logical_replication_slot('cdc', 'pgoutput')")
			f.until("the plan names the slot", func() bool { return strings.Contains(f.switchoverRisk("m-2"), "cdc") })
			f.switchOver("m-2")
			f.streams("m-1", "m-2")
			f.until("the alarm names the slot", func() bool { return strings.Contains(f.alarm("leftover-logical-slots"), "cdc") })
			f.until("the slot is protected, or known to be unprotected", func() bool {
				_, err := os.Stat(filepath.Join(old.cfg.DataDir, "gausskit.stale_slots"))
				protected := next.ask(f.ctx, t, "SELECT count(catalog_xmin)::text FROM pg_replication_slots") == "1"
				return err == nil || protected || (parameters == nil && release() >= 16)
			})
			next.exec(f.ctx, t, "INSERT INTO feed VALUES (1)", "ALTER PUBLICATION feed DROP TABLE feed; ALTER PUBLICATION feed ADD TABLE feed", "INSERT INTO feed VALUES (2)", "VACUUM")
			f.switchOver("m-1")
			usable := old.ask(f.ctx, t, "SELECT count(*)::text FROM pg_replication_slots s WHERE slot_name = 'cdc' AND to_jsonb(s)->>'conflicting' IS DISTINCT FROM 'true'") == "1"
			if want := parameters != nil; usable != want {
				t.Fatalf("the slot is usable: %v, want %v", usable, want)
			}
			const inserts = `SELECT count(*)::text FROM pg_logical_slot_peek_binary_changes('cdc', NULL, NULL, 'proto_version', '1', 'publication_names', 'feed')
				WHERE get_byte(data, 0) = ascii('I')`
			if usable {
				if got := old.ask(f.ctx, t, inserts); got != "2" {
					t.Errorf("the slot returns %s inserts, want 2", got)
				}
			}
		})
	}
}

// A subscriber that has continued on the other primary may be ahead of the WAL that survives a failover.
func TestFailoverDropsALeftoverSlot(t *testing.T) {
	f := logicalFamily(t, "hot_standby_feedback")
	old := f.members["m-1"]
	old.exec(f.ctx, t, "SELECT pg_create_logical_replication_slot('cdc', 'pgoutput')")
	f.until("the plan names the slot", func() bool { return strings.Contains(f.switchoverRisk("m-2"), "cdc") })
	f.switchOver("m-2")
	f.streams("m-1", "m-2")
	f.streams("m-3", "m-2")
	f.until("the alarm names the slot", func() bool { return strings.Contains(f.alarm("leftover-logical-slots"), "cdc") })
	testkit.Must(t, f.members["m-2"].Kill())
	f.kill("m-2")
	f.until("another member is promoted", func() bool { s := f.status(); return s.Primary != "" && s.Primary != "m-2" && s.Reign.Promoted })
	if f.status().Primary == "m-3" { // a later switchover does not make the slot safe again
		f.streams("m-1", "m-3")
		f.switchOver("m-1")
	}
	if got := old.ask(f.ctx, t, "SELECT count(*)::text FROM pg_replication_slots WHERE slot_name = 'cdc'"); got != "0" {
		t.Errorf("the promoted member has %s leftover slots, want none", got)
	}
}

// consume reads a slot on the primary until the standbys have usable copies of it.
func (f *family) consume(ctx context.Context, primary ha.MemberID, slot string) {
	f.Helper()
	m := f.members[primary]
	for name := range f.nodes {
		f.until(string(name)+" has a copy of "+slot, func() bool {
			m.exec(ctx, f, "SELECT pg_log_standby_snapshot()", "SELECT pg_replication_slot_advance('"+slot+"', pg_current_wal_flush_lsn())")
			return name == primary || f.members[name].ask(ctx, f,
				"SELECT count(*)::text FROM pg_replication_slots WHERE synced AND NOT temporary AND slot_name = '"+slot+"'") == "1"
		})
	}
}

// TestFailoverSlotsSurviveThereAndBack verifies that failover slots survive a switchover and a
// switch back. It needs PostgreSQL 17 or later.
func TestFailoverSlotsSurviveThereAndBack(t *testing.T) {
	if needPostgres(t); release() < 17 {
		longtest.NeedsNewer(t, "standbys synchronize logical slots from PostgreSQL 17 on")
	}
	f := logicalFamily(t, "sync_replication_slots", "hot_standby_feedback")
	create := func(on ha.MemberID, slot string) {
		f.members[on].exec(f.ctx, t, "SELECT pg_create_logical_replication_slot('"+slot+"', 'pgoutput', failover => true)")
		f.consume(f.ctx, on, slot)
	}
	waitsFor := func(on ha.MemberID, want string) {
		t.Helper()
		f.until("subscribers wait for "+want, func() bool { return f.members[on].ask(f.ctx, t, "SHOW synchronized_standby_slots") == want })
	}
	create("m-1", "first")
	waitsFor("m-1", "gausskit_m_d2,gausskit_m_d3")
	f.members["m-1"].exec(f.ctx, t, "SELECT pg_create_logical_replication_slot('plain', 'pgoutput')")
	f.until("the plan names the plain slot alone", func() bool { return strings.HasSuffix(f.switchoverRisk("m-2"), ": plain") })
	f.members["m-1"].exec(f.ctx, t, "SELECT pg_drop_replication_slot('plain')")

	f.switchOver("m-2")
	waitsFor("m-1", "")
	create("m-2", "second")
	f.consume(f.ctx, "m-2", "first")
	f.switchOver("m-1")
	f.hasSlots("m-1", "slot_type = 'logical'", "first", "second")
	if text := f.alarm("leftover-logical-slots"); text != "" {
		t.Errorf("alarm about leftover logical slots = %q, want none", text)
	}

	f.kill("m-3") // subscribers must not wait for the failed standby
	waitsFor("m-1", "gausskit_m_d2")
}
