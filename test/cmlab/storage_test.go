// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package cmlab

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/sdr/gssdr"
)

// TestSharedStorageUnderCM runs the tasks of gausskit sdr -X on two clusters that CM manages. The
// servers of each cluster share DSS volumes, and the WAL reaches the other cluster by streaming.
func TestSharedStorageUnderCM(t *testing.T) {
	s := newStorageSites(t)
	if s == nil {
		return
	}
	north, south := s.north, s.south
	s.task(north, "start -m primary --disaster_type stream")
	s.paired("start", north)
	s.disconnected()
	s.task(south, "switchover -m primary")
	s.paired("switchover", south)

	// The primary's machine loses power. The failover fences the other machine of that site.
	dead := s.awaitRoles(south, asPrimary)
	s.failOver(north, func() {
		s.cutPower(dead)
		s.task(north, "failover")
	})
	s.skippedByCM(south.running()[0], dead)
	s.boot(dead)
	s.run(`touch $GAUSSHOME/bin/cluster_manual_start;`+startCM, dead)
	s.task(south, "start -m disaster_standby")
	s.paired("return", north)

	s.task(north, "stop")
	s.sameData("stop", s.awaitRoles(north, asPrimary), north.hosts)
	s.agree(north, gssdr.StatusNormal)
	s.agree(south, gssdr.StatusNormal)
}

// storageSites is a lab with two clusters of two hosts on shared storage.
type storageSites struct{ *sites }

const (
	volumeDir = "/opt/huawei/storage"
	// storageParams are the lines that an XML file needs for shared storage.
	storageParams = `  <PARAM name="enable_dss" value="on"/>
    <PARAM name="dss_home" value="/opt/huawei/data/dss"/>
    <PARAM name="ss_dss_vg_name" value="data"/>
    <PARAM name="dss_vg_info" value="data:` + volumeDir + `/data,log:` + volumeDir + `/log"/>
    <PARAM name="votingDiskPath" value="` + volumeDir + `/vote"/>
    <PARAM name="shareDiskDir" value="` + volumeDir + `/share"/>
  `
	// Both clusters are copies of one database, so each gets different rows.
	storageData = gsql + `postgres <<-END
		CREATE USER app SYSADMIN MONADMIN PASSWORD '` + appPassword + `';
		CREATE TABLE app.rows (n bigint PRIMARY KEY);
		CREATE SEQUENCE ids;
		CREATE TABLE notes (id int PRIMARY KEY, note text);
		INSERT INTO notes SELECT -n, '$HOSTNAME' || md5(n::text) FROM generate_series(1, 1000) n;
		END`
	// storageChange prints the sequence's next value.
	storageChange = gsql + `postgres -c "UPDATE notes SET note = md5(note) WHERE id % 7 = 0;
		INSERT INTO notes VALUES (nextval('ids'), now()) RETURNING id"`
	storageDigest = gsql + `postgres -c "SELECT count(*), md5(string_agg(id || note, '' ORDER BY id)) FROM notes"`
)

// newStorageLab boots the hosts of north, and those of south if there are four. Like newLab, it may return nil.
func newStorageLab(t *testing.T, hosts int) *storageSites {
	t.Helper()
	for _, name := range []string{"dssserver", "dss_contrl.sh", "dms_contrl.sh"} {
		if _, err := os.Stat(filepath.Join(os.Getenv("GAUSSHOME"), "bin", name)); err != nil {
			t.Skip("runs clusters on shared storage; needs an installation in GAUSSHOME that has " + name)
		}
	}
	l := newLabOf(t, hosts)
	if l == nil {
		return nil
	}
	l.Timeout, l.Pause = 15*time.Minute, 3*time.Second
	s := &storageSites{&sites{lab: l, lost: map[int64]bool{},
		north: &site{name: "north", vip: virtualIP, hosts: l.hosts[:2]},
		south: &site{name: "south", vip: secondVirtualIP, hosts: l.hosts[2:]}}}
	s.north.other, s.south.other = s.south, s.north
	l.silenceDeadHosts()
	l.local("cp", "testdata/storage.sh", l.Dir)
	xml := l.Replace(l.ReadFile("testdata/north.xml"), "</CLUSTER>", storageParams+"</CLUSTER>", ",(10.77.0.5,10.77.0.5)", "")
	mirror := strings.NewReplacer("north", "south", "db1", "db3", "db2", "db4", ".0.1", ".0.3", ".0.2", ".0.4", ".0.3", ".0.1", ".0.4", ".0.2")
	l.WriteFile(l.Path("north.xml"), xml, 0o644)
	l.WriteFile(l.Path("south.xml"), mirror.Replace(xml), 0o644)
	return s
}

// newStorageSites starts both clusters and a writer. Like newLab, it may return nil.
func newStorageSites(t *testing.T) *storageSites {
	t.Helper()
	s := newStorageLab(t, 4)
	if s == nil {
		return nil
	}
	l := s.lab
	for _, c := range []*site{s.north, s.south} {
		s.install(c)
	}
	l.run(fmt.Sprintf("cp %s/{north,south}.xml .; %s", l.Dir, startCM), l.hosts...)
	for _, c := range []*site{s.north, s.south} {
		l.run(storageData, s.awaitRoles(c, asPrimary))
	}
	// The application uses south only once that is a copy of north.
	l.run(gsql+`postgres -c "DROP TABLE app.rows"`, s.awaitRoles(s.south, asPrimary))
	l.app = l.StartWriter("the application", &eitherSite{Client: l.client(s.north.vip), other: l.client(s.south.vip)}, 200*time.Millisecond, 4*time.Second)
	return s
}

// install configures the hosts of a cluster, and starts nothing. GAUSSKIT_TEST_POOL caches the volumes
// and the data directories.
func (s *storageSites) install(c *site) {
	s.Helper()
	step := func(name string) {
		for i, h := range c.hosts {
			s.run(fmt.Sprintf("bash %s/storage.sh %s %d %s %s", s.Dir, name, i, c.hosts[0].Addr, c.hosts[1].Addr), h)
		}
	}
	volumes, linked := s.Path(c.hosts[0].Name+volumeDir), s.Path(c.hosts[1].Name+volumeDir)
	step("dss")
	template := filepath.Join(cmp.Or(os.Getenv("GAUSSKIT_TEST_POOL"), s.Dir), "cmlab-storage")
	if _, err := os.Stat(template); err != nil {
		s.run(`sudo install -d -o omm `+volumeDir+`; cd `+volumeDir+`; truncate -s 12G data log; truncate -s 1G vote share`, c.hosts[0])
		s.local("cp", "-al", volumes, linked)
		step("initdb")
		part := template + ".part"
		s.Must(os.RemoveAll(part))
		s.local("cp", "-a", "--sparse=always", volumes, part)
		for i, h := range c.hosts {
			s.local("mv", s.Path(h.Name+dataDir), fmt.Sprint(part, "/dn", i))
		}
		s.local("rm", "-r", volumes, linked)
		s.Must(os.Rename(part, template))
	}
	s.local("cp", "-a", "--sparse=always", template, volumes)
	for i, h := range c.hosts {
		s.local("mv", fmt.Sprint(volumes, "/dn", i), s.Path(h.Name+dataDir))
	}
	s.local("cp", "-al", volumes, linked) // hard links: both hosts have the same files
	for i, h := range c.hosts {
		s.run(fmt.Sprintf("bash %[1]s/install.sh %[2]d %[1]s/%[3]s.xml %[4]s", s.Dir, i+1, c.name, c.vip), h)
	}
	step("cm")
	s.Note("installed")
}

// agree checks that gs_ddr and gausskit print the same query for a site, with the given status.
func (s *storageSites) agree(c *site, want gssdr.Status) {
	s.Helper()
	runID := regexp.MustCompile(`[0-9a-f]{32}`)
	h := c.running()[0]
	theirs, ours := s.run("gs_ddr -t query", h), s.run(sdrCommand(c, "-t query"), h)
	answer, err := gssdr.ParseAnswer(theirs)
	if err != nil || answer.Status != want || runID.ReplaceAllString(ours, "N") != runID.ReplaceAllString(theirs, "N") {
		s.Errorf("want the status %s on %s (%v), but gs_ddr prints\n%s\nand gausskit prints\n%s", want, c.name, err, theirs, ours)
	}
}

// paired checks the state of both sites after a task that leaves primary as the primary site.
func (s *storageSites) paired(event string, primary *site) {
	s.Helper()
	leader := s.awaitRoles(primary, asPrimary)
	s.awaitRoles(primary.other, asStandby)
	s.sameData(event, leader, slices.Concat(primary.hosts, primary.other.hosts))
	s.agree(primary, gssdr.StatusArchive)
	s.agree(primary.other, gssdr.StatusRecovery)
}

// disconnected compares the queries while south cannot replicate from north. The hosts still reach
// each other by ssh.
func (s *storageSites) disconnected() {
	s.Helper()
	const rules = "for n in 3 4; do sudo ip rule %s to 10.77.0.$n ipproto tcp sport 15400-15405 blackhole; done"
	s.run(fmt.Sprintf(rules, "add"), s.north.hosts...)
	main := s.awaitRoles(s.south, asStandby)
	const detail = gsql + `postgres -c "SELECT db_state, detail_information FROM pg_stat_get_stream_replications()"`
	s.awaitOutput(main, detail, "Normal|Disconnected")
	s.awaitOutput(s.awaitRoles(s.north, asPrimary), gsql+`postgres -c "SELECT count(*) FROM pg_stat_get_wal_senders()"`, "0")
	s.agree(s.north, gssdr.StatusArchiveFail)
	s.agree(s.south, gssdr.StatusRecovery) // CM reports the cluster as Normal, and gs_ddr looks no further
	s.run(fmt.Sprintf(rules, "del"), s.north.hosts...)
	s.awaitOutput(main, gsql+`postgres -c "SELECT peer_role FROM pg_stat_get_wal_receiver()"`, asPrimary)
}

// sameData changes the data on the primary. It then checks that the hosts have the same data, and
// every acknowledged row.
func (s *storageSites) sameData(event string, primary *host, hosts []*host) {
	s.Helper()
	gap, _ := s.measure()
	last := s.sequence
	out := s.run(storageChange, primary)
	if _, err := fmt.Sscan(out, &s.sequence); err != nil || s.sequence <= last {
		s.Errorf("%s: the sequence returns %q, want more than %d", event, out, last)
	}
	digest, acks := s.run(storageDigest, primary), s.app.Ledger.Snapshot()
	for _, h := range hosts {
		s.awaitOutput(h, storageDigest, digest)
		s.awaitRows(h, acks)
	}
	s.Note("RESULT %s: longest gap %v; %d acknowledged rows, %d lost by the failover", event, gap, len(acks), len(s.lost))
}

// failOver calls f, which must make a site the primary site. Only rows that the site had not received
// before may be lost.
func (s *storageSites) failOver(to *site, f func()) {
	s.Helper()
	safe := s.app.Ledger.Snapshot()
	s.awaitRows(to.hosts[0], safe)
	f()
	leader := s.awaitRoles(to, asPrimary)
	for _, n := range s.missingRows(leader, s.app.Ledger.Snapshot()[len(safe):]) {
		s.lost[n] = true
	}
	s.sameData("failover", leader, to.hosts)
}

// skippedByCM checks a fenced site with a dead machine. No server runs, and cm_ctl has
// neither set nor listed the run mode on the dead machine.
func (s *storageSites) skippedByCM(fenced, dead *host) {
	s.Helper()
	mode := regexp.MustCompile(`(?m)^ss_double_cluster_mode *= *(\d)`)
	out := s.run("! pgrep -x gaussdb || exit 1; cm_ctl list --param --agent || true", fenced)
	if got := mode.FindAllStringSubmatch(out, -1); len(got) != 1 || got[0][1] != "2" {
		s.Errorf("cm_ctl lists the run modes %q, want only 2 (standby)", got)
	}
	if conf := s.ReadFile(s.Path(dead.Name + dataDir + "/postgresql.conf")); !strings.Contains(conf, secondVirtualIP) {
		s.Errorf("the dead primary does not have the virtual IP address in listen_addresses, so its return tests less")
	}
	conf := s.ReadFile(s.Path(dead.Name + "/opt/huawei/data/cmserver/cm_agent/cm_agent.conf"))
	if got := mode.FindStringSubmatch(conf); got == nil || got[1] != "1" {
		s.Errorf("the dead machine has the run mode %q, want 1 (primary)", got)
	}
}
