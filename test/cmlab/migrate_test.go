// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package cmlab

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/test/fixture"
)

const (
	serverPID = "head -1 " + dataDir + "/postmaster.pid"
	// restoredSettings prints the settings that a hand-back must restore.
	restoredSettings = `gsql -h "$(sed -n 5p ` + dataDir + `/postmaster.pid)" -d postgres -Atc "SELECT name, setting FROM pg_settings
		WHERE name ~ '^(replconninfo|synchronous_standby_names|synchronous_commit|wal_receiver_timeout|application_name)' ORDER BY 1"
		grep ^unix_socket_directory ` + dataDir + `/postgresql.conf || true`
)

// TestMigrationFromCM follows the manual from CM to gausskit and back, with a change of primary
// under each.
func TestMigrationFromCM(t *testing.T) {
	l := newLab(t)
	if l == nil {
		return
	}
	l.install()
	l.run(startCM, l.hosts...)
	first := l.awaitCM()
	l.startWriter()
	servers, settings := l.run(serverPID, l.hosts...), l.run(restoredSettings, l.hosts...)

	l.startShadows()
	l.undisturbed("shadow mode")
	l.step("cm_ctl pause", first)
	if out, err := l.try(first, "gausskit take-over cm --yes"); err == nil || !strings.Contains(out, "CM is still connected") {
		t.Fatalf("the take-over must be refused while CM runs: %v\n%s", err, out)
	}
	l.takeOver(first)
	l.undisturbed("take-over")
	l.sameServers(servers)

	l.cutPower(first)
	l.report("first failover")
	l.boot(first)
	l.run("systemctl enable --now gausskit-member", first)
	second := l.awaitMembers()

	// One host's crontab entry is enabled by mistake.
	l.step("crontab -l | sed '/om_monitor/s/^#//'", second)
	l.awaitOutput(second, "gausskit status", "other-manager")
	l.step("crontab -l | sed '/om_monitor/s/^/#/'", second)
	l.awaitMembers()
	l.undisturbed("return of CM's agent")

	l.step(`gausskit pause --reason "back to CM"`, second)
	servers = l.run(serverPID, l.hosts...)
	l.run("gausskit hand-back --yes", fixture.Without(l.hosts, second)...)
	l.step("gausskit hand-back --yes &&", second)
	l.step("crontab -l | sed '/om_monitor/s/^#//'", l.hosts...)
	l.awaitOutput(second, "cm_ctl query -Cv", "cluster_state   : Normal")
	l.step("cm_ctl resume", second)
	l.run("systemctl disable --now gausskit-member", l.hosts...)
	if now := l.awaitCM(); now != second {
		t.Errorf("after the hand-back the primary is %s, want %s", now.Name, second.Name)
	}
	l.undisturbed("hand-back")
	if now := l.run(restoredSettings, l.hosts...); now != settings {
		t.Errorf("the settings after the hand-back are\n%s\nwant\n%s", now, settings)
	}
	l.sameServers(servers)

	// CM must be able to move the address that the manual added, and to control a server that
	// gausskit started.
	l.run(switchoverByCM(first), first)
	l.report("switchover by CM")
	if now := l.awaitCM(); now != first {
		t.Fatalf("after the switchover the primary is %s, want %s", now.Name, first.Name)
	}
	l.cutPower(first)
	l.report("failover by CM")
	l.boot(first)
	l.run(startCM, first)
	l.awaitCM()
	l.report("return of the former primary under CM")
}

// sameServers checks that no server was restarted since serverPID printed before.
func (l *lab) sameServers(before string) {
	l.Helper()
	if now := l.run(serverPID, l.hosts...); now != before {
		l.Errorf("a server was restarted: the processes were %q, and are %q", before, now)
	}
}

const migration = "deploy/migrate-cm.md"

// block returns the indented code block of a manual page that starts with begin, with the lab's addresses.
func (l *lab) block(page, begin string) string {
	l.Helper()
	return strings.NewReplacer("10.0.0.100", virtualIP, "10.0.0.1", "10.77.0.").Replace(fixture.Step(l, page, begin))
}

// step runs a block of the migration page on each host.
func (l *lab) step(begin string, hosts ...*host) {
	l.Helper()
	l.Note("%s\n%s", begin, l.run(l.block(migration, begin), hosts...))
}

// startShadows writes the member files as the manual says, and starts the managers in shadow mode.
func (l *lab) startShadows() {
	l.Helper()
	example := l.block("opengauss/opengauss-adopt.md", "cluster: orders\n   name: dn_6001")
	example = regexp.MustCompile(`listen: \S+`).ReplaceAllString(example, `listen: "*"`)
	store := regexp.MustCompile(`store: .*`)
	for _, h := range l.hosts {
		// The example is for the first host. Exchange that host with this one.
		file := strings.NewReplacer("dn_6001", h.member, h.member, "dn_6001", "10.77.0.1:", h.Addr+":", h.Addr+":", "10.77.0.1:").Replace(example)
		file = store.ReplaceAllString(file, store.FindString(example))
		l.run(fmt.Sprintf("cd /etc/gausskit; umask 077; echo Between-members-1 >replication-password; cat >member.yaml <<'END'\n%s\n%s\n%s\nEND",
			file, l.block(migration, "shadow: true"), l.block(migration, "hooks: {writes")), h)
	}
	l.step("gausskit member --check\n   systemctl", l.hosts...)
	l.awaitOutput(l.hosts[0], "gausskit take-over cm --dry-run", "synchronous set is recorded")
}

// takeOver stops a paused CM, and puts the managers in charge.
func (l *lab) takeOver(primary *host) {
	l.Helper()
	l.step("crontab -l | sed '/om_monitor/s/^/#/'", l.hosts...)
	l.Await("a possible take-over", func() error {
		_, err := l.try(primary, "gausskit take-over cm --dry-run")
		return err
	})
	l.step("gausskit take-over cm", primary)
	l.awaitMembers()
	for _, h := range l.hosts {
		l.step("sed -i '/^shadow:/d'", h)
		l.awaitMembers()
	}
}

// awaitMembers waits until gausskit reports a healthy cluster whose primary has the virtual IP
// address, and returns the primary.
func (l *lab) awaitMembers() (primary *host) {
	l.Helper()
	l.Await("gausskit to report a healthy cluster", func() error {
		out, err := l.try(l.hosts[0], "gausskit status --check; gausskit switchover --dry-run >/dev/null")
		if err != nil {
			return err
		}
		for _, h := range l.hosts {
			if regexp.MustCompile(h.member+` .*primary`).MatchString(out) && strings.Count(out, "standby  standby") == 2 {
				primary = h
				return l.onlyHolder(h)
			}
		}
		return fmt.Errorf("no primary with two standbys:\n%s", out)
	})
	return primary
}
