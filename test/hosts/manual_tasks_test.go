// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"fmt"
	"net/http"
	"os/exec"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/gausskit/gausskit/test/fixture"
)

// TestManualAsPrinted runs one cluster through the everyday tasks and five alarms, with the commands of the manual.
// The output that the pages show must appear, apart from its numbers. With -v, it prints the output for new examples.
func TestManualAsPrinted(t *testing.T) { fixture.EachEngine(t, newReader, (*reader).followManual) }

// setUp starts three members, and returns the fourth host.
func (r *reader) setUp() (spare *host) {
	r.Setenv("GAUSSKIT_DISK_ALARMS", "") // each host has a volume of its own
	for _, h := range r.Hosts {
		r.mountVolume(h.Dir+"/lib", r.Engine.User(), volumeSize)
	}
	all, spare := r.Hosts, r.Hosts[3]
	r.Hosts = all[:3]
	r.Cleanup(func() { r.PowerOff(all...) })
	if r.IsOpenGauss() {
		r.oldNew = []string{"/opt/opengauss", fixture.GaussHome(r)}
		r.writeFiles("")
		r.addKeys("server: {parameters: {wal_level: logical}}") // for fillDisk
		r.start()
		return spare
	}
	r.releases = findReleases(r.T)
	fixture.Programs(r.T, "pgbackrest")
	r.writeFiles(" --timing balanced")
	r.addKeys("server: {programs: " + r.older + "}")
	for _, h := range r.Hosts {
		r.enter(h, r.example(initPage, "--check"))
	}
	return spare
}

func (r *reader) followManual() {
	t, spare := r.T, r.setUp()
	type task struct {
		name string
		run  func()
	}
	for _, task := range []task{
		{"connect", r.connect},
		{"check health", r.checkHealth},
		{"change parameters", r.changeParameters},
		{"patch a host", r.patchHost},
		{"restart and reinit", r.restartAndReinit},
		fixture.ForEngine(r.Engine, task{"upgrade", r.upgrade}, task{"connect with gsql", r.connectWithGsql}), // see TestUpgradeOpenGauss
		{"disk-low", r.fillDisk},
		{"back up", r.backUp},
		{"restore to a time", r.restoreInPlace},
		{"switch over", r.switchOver}, // after the restore, which begins a new history
		{"fail over", r.failOver},
		{"backup-failed", r.loseBackups},
		{"add and remove a member", func() { r.exchangeMember(spare) }},
		{"writes-blocked", r.blockWrites},
		{"no-primary and rejoin-held", func() { r.exportAndRejoin(r.losePrimaryInPause()) }},
	} {
		r.healthy(r.Hosts...)
		t.Run(task.name, func(subtest *testing.T) {
			r.T = subtest
			defer func() { r.T = t }()
			clear(r.values)
			task.run()
		})
	}
	r.healthy(r.Hosts...)
}

const volumeSize = "4g"

func (r *reader) connect() {
	h := r.standby()
	r.open(firstPage)
	r.run(h, "gausskit status")
	r.follow(h, "gausskit sql -U app*")
	if !r.IsOpenGauss() {
		r.wantIn(r.run(h, "PGPASSWORD=*"), "42")
	}
}

func (r *reader) connectWithGsql() {
	r.open("opengauss/setup.md")
	environment := printed{command: "export GAUSSHOME=/opt/opengauss PATH=/opt/opengauss/bin:$PATH LD_LIBRARY_PATH=/opt/opengauss/lib"}
	connect := printed{command: "echo 'SELECT 6 * 9;' | " + r.find("gsql -h*")[0].command}
	r.wantIn(r.asServerUser(r.standby(), []printed{environment, connect}), "54 (1 row)")
}

func (r *reader) checkHealth() {
	h := r.standby()
	r.open("operate/status.md")
	for _, command := range []string{"status", "explain", "status --check", "history"} {
		r.run(h, "gausskit "+command)
	}
	r.open("operate/dashboard.md")
	address := strings.Replace(r.find("https://HOST*")[0].command, "HOST", h.Addr, 1)
	r.wantIn(r.request(http.MethodGet, address+"api/v1/clusters/orders/history", "admin-token", http.StatusOK), "term")
}

func (r *reader) switchOver() {
	first := r.Hosts[0]
	r.makePrimary(first)
	r.open("operate/switchover.md")
	r.follow(first, "gausskit switchover m2 --at*")
	r.run(first, "gausskit switchover m2 --reason*")
	if got := r.awaitFullRedundancy(); got.Name != "m2" {
		r.Errorf("the primary is %s, want m2", got)
	}
	r.healthy(r.Hosts...)
	r.run(first, "gausskit switchover")
}

func (r *reader) changeParameters() {
	h := r.standby()
	r.values["10.0.0.0/24"] = "10.77.0.0/24"
	r.open("operate/parameters.md")
	r.run(h, "gausskit edit-config -p work_mem*")
	r.run(h, "gausskit edit-config -p shared_buffers*")
	r.wantIn(r.query("SELECT current_setting('work_mem'), current_setting('shared_buffers')"), "32MB|256MB")
	rules := "SELECT count(*) || ' rules' FROM pg_hba_file_rules WHERE address = '10.77.0.0' AND database = '{orders}'"
	if r.IsOpenGauss() {
		r.wantIn(r.page, "`sha256`")
		r.values["scram-sha-256"] = "sha256"
		rules = `SELECT count(*) || ' rules' FROM regexp_matches(pg_read_file('pg_hba.conf'), 'host\s+orders\s+app\s+10.77.0.0', 'g')`
	}
	r.run(h, "gausskit edit-config --add-rule*")
	r.wantIn(r.query(rules), "1 rules")
	r.run(h, "gausskit edit-config --remove-rule*")
	r.wantIn(r.query(rules), "0 rules")
	r.follow(h, "gausskit show-config --server")
	r.wantIn(r.query("SHOW work_mem"), fixture.ForEngine(r.Engine, "4MB", "64MB"))
}

func (r *reader) patchHost() {
	first, third := r.Hosts[0], r.Hosts[2]
	r.makePrimary(first)
	r.open("operate/patch-hosts.md")
	r.follow(first, "gausskit status --check")
	r.run(third, "gausskit downtime m3 --reason*")
	r.run(third, "systemctl stop*")
	r.PowerOff(third)
	r.Boot(third)
	r.run(third, "gausskit downtime m3 --end")
}

func (r *reader) restartAndReinit() {
	first := r.Hosts[0]
	r.makePrimary(first)
	r.open("operate/operations.md")
	r.follow(first, "gausskit pause*")
	r.run(first, "gausskit restart m3")
	r.healthy(r.Hosts...)
	r.open("operate/reinit.md")
	r.run(first, "gausskit reinit m3*")
	r.healthy(r.Hosts...)
	r.open("operate/verify.md")
	r.run(first, "gausskit verify --quick")
}

// upgrade stops at the check of a major upgrade. TestUpgrade runs the rest of the page.
func (r *reader) upgrade() {
	first := r.Hosts[0]
	r.open(upgradePage)
	r.reconfigure("server: {programs: " + r.installed + ", upgradePrograms: " + r.newest + "}")
	before := r.query("SHOW server_version")
	r.run(first, minorCommand+"*")
	if r.query("SHOW server_version") == before {
		r.Errorf("the primary still runs %s, want a later release", before)
	}
	r.run(first, checkCommand)
}

func (r *reader) backUp() {
	first := r.Hosts[0]
	r.open("operate/backup.md")
	r.enter(first, "install -d -o "+r.Engine.User()+" /mnt/backup")
	r.addKeys(r.example("operate/backup.md", "location: /mnt/backup"))
	r.Expect(first, 0, "", "backup", "list")
	for _, h := range r.Hosts {
		r.run(h, "systemctl reload*")
	}
	if r.IsOpenGauss() {
		r.wantIn(r.page, "`pg_switch_xlog()`")
		r.values["pg_switch_wal"] = "pg_switch_xlog"
	} else {
		r.Until("three pending restarts", func() bool {
			status, _ := r.Gausskit(first, "status", "-o", "json")
			return strings.Count(status, `"pendingRestart": true`) == len(r.Hosts)
		})
		r.run(first, "gausskit restart --pending*")
	}
	r.AwaitOutput(first, 0, "\nverified", "status")
	primary := r.awaitFullRedundancy()
	r.run(primary, "gausskit backup")
	r.query("CREATE TABLE after_backup (n int)") // the manual's verification replays a transaction
	r.run(primary, `gausskit sql "SELECT pg_create_restore_point*`)
	r.AwaitOutput(primary, 0, "unarchived0", "sql",
		"SELECT 'unarchived' || count(*) FROM pg_ls_dir('pg_"+r.Engine.WAL()+"/archive_status') AS f (file) WHERE file LIKE '%.ready'")
	r.values["s3://backups/production"] = "/mnt/backup"
	r.run(first, "gausskit backup list")
	r.run(r.standby(), "gausskit backup verify")
}

func (r *reader) restoreInPlace() {
	h := r.standby()
	r.query("INSERT INTO items VALUES (43)")
	r.values["2026-12-31 14:10:37+00"] = r.query("SELECT now()")
	r.query("DROP TABLE items")
	r.open(restoreManual)
	r.run(h, "gausskit restore --to *")
	r.wantIn(r.query("SELECT sum(id) FROM items"), "85")
	r.run(h, "gausskit restore --discard")
	if found := r.setAside(); found != nil {
		r.Errorf("the discard has left %q, want nothing", found)
	}
}

// exchangeMember adds the spare host as m4, and removes m3.
func (r *reader) exchangeMember(spare *host) {
	first, third := r.Hosts[0], r.Hosts[2]
	r.makePrimary(first)
	r.open("operate/members.md")
	r.MustRun(exec.Command("cp", "-rp", first.Dir+"/etc", spare.Dir))
	text := strings.ReplaceAll(r.ReadFile(first.File), first.Dir, spare.Dir)
	r.WriteFile(spare.File, r.Replace(text, "name: m1", "name: m4", first.Address(), spare.Address()), 0o644)
	old := r.Hosts
	r.Hosts = append(r.Hosts, spare)
	r.listPeers(spare)
	if r.IsOpenGauss() {
		for _, h := range old {
			r.editKey(h, "replication", "peers", r.replicationPeers(h))
			r.run(h, "systemctl restart*")
			r.wholeAmong(old)
		}
	}
	r.run(spare, "gausskit member --check")
	r.run(spare, "systemctl enable*")
	r.wholeAmong(r.Hosts)
	for _, h := range old {
		r.listPeers(h)
		r.run(h, "systemctl restart*")
		r.replicating(r.Hosts...)
	}

	r.run(third, "systemctl disable*")
	r.run(first, "gausskit remove m3")
	r.Hosts = r.Others(third)
	for _, h := range r.Hosts {
		r.listPeers(h)
		if r.IsOpenGauss() {
			r.run(h, "systemctl restart*")
			r.replicating(r.Hosts...)
		}
	}
}

// listPeers sets the peers in one member file to the lab's hosts.
func (r *reader) listPeers(h *host) {
	var peers []string
	for _, peer := range r.Hosts {
		peers = append(peers, fmt.Sprintf("%s=%s", peer, peer.Addr))
	}
	r.editKey(h, "store.embedded", "peers", peers)
	if r.IsOpenGauss() {
		r.editKey(h, "replication", "peers", r.replicationPeers(h))
	}
}

func (r *reader) replicationPeers(h *host) (peers any) {
	r.Must(yaml.Load([]byte(fixture.Peers(r.Others(h))), &peers))
	return peers
}

// editKey sets a key in an existing section of one member file.
func (r *reader) editKey(h *host, section, key string, value any) {
	var file map[string]any
	r.Must(yaml.Load([]byte(r.ReadFile(h.File)), &file))
	keys := file
	for name := range strings.SplitSeq(section, ".") {
		keys = keys[name].(map[string]any)
	}
	keys[key] = value
	text, err := yaml.Dump(file)
	r.Must(err)
	r.WriteFile(h.File, string(text), 0o644)
}

func (r *reader) failOver() {
	lost := r.awaitFullRedundancy()
	r.PowerOff(lost)
	primary := r.wholeAmong(r.Others(lost))
	r.open("operate/failover.md")
	r.values["anna"] = "root"
	r.values["first primary"] = "restore by root" // restoreInPlace has begun this history
	r.run(primary, "gausskit history")
	r.Boot(lost)
}
