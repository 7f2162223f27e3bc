// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package cmlab

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/test/fixture"
)

// TestSharedStorageMigrationFromCM follows the manual from CM to gausskit, with a change of primary under each.
func TestSharedStorageMigrationFromCM(t *testing.T) {
	s := newStorageLab(t, 2)
	if s == nil {
		return
	}
	s.Timeout = 150 * time.Second
	s.install(s.north)
	s.run(startCM, s.hosts...)
	first := s.awaitRoles(s.north, asPrimary)
	second := fixture.Without(s.hosts, first)[0]
	s.run(storageData, first)
	s.app = s.StartWriter("the application", s.client(virtualIP), 100*time.Millisecond, 4*time.Second)

	s.writePoolFiles()
	s.step("gausskit member --check\n   systemctl", first)
	s.awaitOutput(first, "gausskit take-over cm --dry-run", "2 servers share the storage, but the managers observe 1")
	s.step("gausskit member --check\n   systemctl", second)
	s.awaitOutput(first, "gausskit take-over cm --dry-run", "no running server is restarted")
	s.run(fmt.Sprintf("cm_ctl switchover -n %d -D %s", second.number, dataDir), first)
	if now := s.awaitRoles(s.north, asPrimary); now != second {
		t.Fatalf("after CM's switchover the primary is %s, want %s", now.Name, second.Name)
	}
	s.awaitOutput(first, "gausskit history --shadow", second.member+" became primary after "+first.member)
	s.awaitOutput(first, "gausskit take-over cm --dry-run", second.member+" records the member list")
	s.report("switchover by CM")

	const allServers = "pidof gaussdb dssserver"
	servers := s.run(allServers, s.hosts...)
	s.step("cm_ctl pause", first)
	s.refusedTakeOver(second)
	s.step("crontab -l | sed '/om_monitor/s/^/#/'", second)
	s.refusedTakeOver(second) // CM still runs on the standby's host
	s.step("crontab -l | sed '/om_monitor/s/^/#/'", first)
	s.step("gausskit take-over cm", first)
	s.awaitPool(second)
	for _, h := range s.hosts {
		s.step("sed -i '/^shadow:/d'", h)
		s.awaitPool(second)
	}
	s.undisturbed("take-over")
	if now := s.run(allServers, s.hosts...); now != servers {
		t.Errorf("a server was restarted: the processes were %q, and are %q", servers, now)
	}

	// The survivor's servers must accept a list that replaces CM's.
	s.cutPower(second)
	s.WriteFile(s.Path(second.member+".off"), "", 0o644)
	s.report("first failover")
	s.boot(second)
	s.run("systemctl enable --now gausskit-member", second)
	s.awaitPool(first)
	s.run("gausskit switchover --yes", first)
	s.awaitPool(second)
	s.report("switchover")
}

// writePoolFiles writes the manual's member file on each host. Plain files cannot fence, so a program confirms a power cut.
func (s *storageSites) writePoolFiles() {
	s.Helper()
	s.StartEtcd("etcd", "10.77.0.254:2379")
	for _, h := range s.hosts {
		file := s.Replace(fixture.Example(s, "opengauss/shared-storage.md", "cluster: orders"),
			"name: m1", "name: "+h.member, "10.77.0.11:5432", h.Addr+":15400", "/srv/dn", dataDir, "/opt/opengauss", `/opt/huawei/install/app, listen: "*"`,
			"/srv/dss", fmt.Sprintf("/opt/huawei/data/dss, plainFiles: true, fence: {run: [/bin/sh, -c, 'test -e %s/$GAUSSKIT_TARGET.off']}", s.Dir),
			`"10.77.0.1:2379", "10.77.0.2:2379", "10.77.0.3:2379"`, `"10.77.0.254:2379"`)
		s.run(fmt.Sprintf("cd /etc/gausskit; umask 077; echo Between-members-1 >replication-password; cat >member.yaml <<'END'\n%sshadow: true\n%s\nEND",
			file, s.block(migration, "hooks: {writes")), h)
	}
}

func (s *storageSites) refusedTakeOver(h *host) {
	s.Helper()
	if out, err := s.try(h, "gausskit take-over cm --yes"); err == nil || !strings.Contains(out, "CM is still connected") {
		s.Fatalf("the take-over must be refused while CM runs: %v\n%s", err, out)
	}
}

// awaitPool waits until gausskit reports a healthy cluster with the given primary.
func (s *storageSites) awaitPool(primary *host) {
	s.Helper()
	s.Await("gausskit to report a healthy cluster with the primary "+primary.member, func() error {
		out, err := s.try(s.hosts[0], "gausskit status --check; gausskit switchover --dry-run >/dev/null")
		if err == nil && !regexp.MustCompile(primary.member+` .*primary`).MatchString(out) {
			err = fmt.Errorf("it prints:\n%s", out)
		}
		return err
	})
}
