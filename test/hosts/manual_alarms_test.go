// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/gausskit/gausskit/test/fixture"
)

// The methods in this file each cause an alarm for TestManualAsPrinted, and follow the manual until it ends.

// lookUp waits for an alarm, checks that "gausskit explain" and the page of symptoms lead to its section, and opens that.
func (r *reader) lookUp(h *host, code string) {
	r.Helper()
	r.AwaitOutput(h, 0, "["+code, "status")
	r.open("troubleshoot/symptoms.md")
	r.wantIn(r.page, "(alarms.md#"+code+")")
	r.wantIn(r.run(h, "gausskit explain"), "docs/troubleshoot/alarms.md#"+code)
	r.open("troubleshoot/alarms.md#" + code)
}

// fillDisk lets a forgotten slot retain WAL, and shrinks the primary's volume until an eighth of it is free.
func (r *reader) fillDisk() {
	primary := r.awaitFullRedundancy()
	limit := "gausskit edit-config --yes -p " + fixture.ForEngine(r.Engine, "max_wal_size=", "checkpoint_segments=")
	r.enter(primary, limit+fixture.ForEngine(r.Engine, "64MB", "1"))
	r.query(fixture.ForEngine(r.Engine, "SELECT pg_create_physical_replication_slot('forgotten', true)",
		"SELECT pg_create_logical_replication_slot('forgotten', 'mppdb_decoding')")) // a new physical slot retains nothing there
	for range 6 {
		r.query("SELECT txid_current(), pg_switch_" + r.Engine.WAL() + "()")
	}
	r.enter(primary, "mount -o remount,size=$(( $(df -k --output=used /var/lib/gausskit | tail -n 1) * 8 / 7 ))k /var/lib/gausskit")
	r.lookUp(primary, "disk-low")
	r.wantIn(r.page, "(#slot-retention)")
	r.enter(primary, "mount -o remount,size="+volumeSize+" /var/lib/gausskit")
	r.lookUp(primary, "slot-retention")
	r.values["NAME"] = "forgotten"
	r.query(r.fill(r.find("SELECT pg_drop_replication_slot*")[0].command))
	r.enter(primary, limit)
}

func (r *reader) loseBackups() {
	r.awaitBackups(1)
	primary := r.awaitFullRedundancy()
	r.enter(primary, "gausskit backup") // it waits until the member has released the repository
	r.Must(os.Rename(r.Path("backup/orders"), r.Path("lost")))
	r.Signal(syscall.SIGHUP, primary) // the member then reads the repository
	r.lookUp(primary, "backup-failed")
	r.run(primary, "gausskit backup --start-over")
	r.awaitBackups(1)
}

// blockWrites stops one of two required standbys. Without both of them, the store would stop too.
func (r *reader) blockWrites() {
	primary := r.awaitFullRedundancy()
	stopped := r.Others(primary)[0]
	r.enter(primary, "gausskit edit-config --yes --set durability.k=2")
	r.Stop(syscall.SIGTERM, stopped)
	r.lookUp(primary, "writes-blocked")
	r.run(primary, "gausskit edit-config --set durability.degrade=5s")
	output, _ := r.typeIn(primary, "gausskit sql -d orders 'INSERT INTO items VALUES (44)'")
	r.wantIn(output, "INSERT 0 1")
	r.Boot(stopped)
	r.healthy(r.Hosts...)
	r.run(primary, "gausskit edit-config --set durability.degrade=0s")
	r.enter(primary, "gausskit edit-config --yes --set durability.k=1")
}

// losePrimaryInPause powers the primary off during a pause, after it has acknowledged rows that no standby has.
func (r *reader) losePrimaryInPause() (lost *host) {
	lost = r.awaitFullRedundancy()
	h := r.Others(lost)[0]
	r.query("ALTER ROLE app SET synchronous_commit = local")
	r.AwaitOutput(h, 0, "[unconfirmed-commits", "status")
	r.enter(h, "gausskit pause --yes --reason forgotten")
	if r.IsOpenGauss() { // its WAL senders are threads
		r.ip(lost, "rule add ipproto tcp sport 5433 blackhole")
		defer r.ip(lost, "rule del ipproto tcp sport 5433 blackhole")
	} else {
		r.enter(lost, "kill -STOP $(gausskit sql 'SELECT pid FROM pg_stat_replication' -- -At)")
	}
	r.enter(lost, "gausskit sql -U app -d orders 'INSERT INTO items VALUES (45); COMMIT; INSERT INTO items VALUES (1234567)'")
	r.PowerOff(lost)
	r.lookUp(h, "no-primary")
	r.run(h, "gausskit failover --dry-run")
	r.open("troubleshoot/symptoms.md")
	r.run(h, "gausskit resume")
	r.Until("a new primary", func() bool { return r.primaryAmong(r.Others(lost)) != nil })
	r.enter(r.primaryAmong(r.Others(lost)), "gausskit sql 'ALTER ROLE app RESET synchronous_commit'")
	r.wholeAmong(r.Others(lost)) // no standby counts as synchronous while a role's commits do not wait
	return lost
}

// exportAndRejoin saves the rows that losePrimaryInPause has left on a host.
func (r *reader) exportAndRejoin(held *host) {
	h := r.Others(held)[0]
	r.Boot(held)
	r.lookUp(h, "rejoin-held")
	r.wantIn(r.page, "(saved-wal.md#")
	r.open("troubleshoot/saved-wal.md")
	r.run(held, "gausskit history")
	fixture.ForEngine(r.Engine, r.exportPostgres, r.exportOpenGauss)(held)

	r.Boot(held)
	r.AwaitOutput(h, 0, "[rejoin-held", "status")
	r.values["reinit m1"] = "reinit " + held.Name
	r.run(h, "gausskit reinit m1")
}

func (r *reader) exportOpenGauss(held *host) {
	stop, export, _ := strings.Cut(r.example("troubleshoot/saved-wal.md", "gs_dump"), "\n")
	r.perform(held, printed{command: stop})
	r.enter(held, "setpriv --reuid omm --regid omm --init-groups sh -e <<'SCRIPT'\n"+export+"SCRIPT")
	r.wantIn(r.ReadFile(held.Dir+"/lib/orders.sql"), " 1234567 ")
	r.enter(held, "rm -r /var/lib/gausskit/export")
}

func (r *reader) exportPostgres(held *host) {
	steps := r.find("systemctl stop*")
	r.perform(held, steps[0])
	r.asServerUser(held, steps[1:])
	r.wantIn(r.ReadFile(held.Dir+"/lib/orders.sql"), " 1234567 ")

	sets, err := filepath.Glob(held.Data + ".run/saved-wal/*/saved-wal.json")
	if err != nil || len(sets) != 1 {
		r.Fatalf("%s has the saved sets %q (%v), want one", held, sets, err)
	}
	var set struct {
		Timeline int
		Fork     string
	}
	r.Must(json.Unmarshal([]byte(r.ReadFile(sets[0])), &set))
	r.values["m1-20260302T021245Z-9f3c1a7e"] = filepath.Base(filepath.Dir(sets[0]))
	r.values["--timeline 3 --start 0/60B4FA0"] = fmt.Sprintf("--timeline %d --start %s", set.Timeline, set.Fork)
	r.wantIn(r.asServerUser(held, r.find("cd /var/lib/gausskit/data.run/*")), "desc: COMMIT")
}

// asServerUser runs commands in one shell of the server's user. It ignores their exit codes, because pg_waldump
// always fails where the WAL ends.
func (r *reader) asServerUser(h *host, steps []printed) string {
	var script strings.Builder
	for _, step := range steps {
		script.WriteString(r.fill(step.command) + "\n")
	}
	output, _ := r.typeIn(h, "setpriv --reuid "+r.Engine.User()+" --regid "+r.Engine.User()+" --init-groups sh <<'END'\n"+script.String()+"END")
	return output
}
