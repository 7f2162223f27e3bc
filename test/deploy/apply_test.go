// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package deploy_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/deploy/agent"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/internal/version"
	"github.com/gausskit/gausskit/test/fixture"
)

func TestBareHostsSurviveReboots(t *testing.T) {
	for _, c := range []struct {
		name, engine, members, line, setting string
	}{
		{"streaming", "opengauss", "m1 m2 m3", "tls: true\ncompatibility: PG", "PG"},
		{"dcf", "opengauss", "m1 m2 m3", "dcf: true", "A"},
		{"witness", "opengauss", "m1 m2 w3", "", "A"},
		{"postgresql", "postgresql", "m1 m2 m3", "tls: true", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := newLab(t, c.engine, 3)
			l.describe(c.members, c.line, "tablespaces: [/data/ts1]")
			l.expect(0, "apply cluster.yaml --yes", "4.0 GiB of memory", "shared_buffers 1024MB")
			first := l.hosts[0]
			l.startWriter(3)
			if got := l.on(first, "gausskit sql 'SHOW shared_buffers' -- -At"); got != "1GB" {
				t.Errorf("shared_buffers = %s, want 1GB", got)
			}
			const mode = `gausskit sql "SELECT datcompatibility FROM pg_database WHERE datname = 'orders'" -- -At`
			if got, _ := l.try(first, mode); c.setting != "" && got != c.setting {
				t.Errorf("the compatibility mode is %s, want %s", got, c.setting)
			}
			for _, h := range l.hosts {
				l.reboot(h)
				l.awaitHealth(h)
				l.verify("a reboot of " + h.address)
			}
			l.powerOff(l.hosts...)
			l.boot(l.hosts...)
			l.awaitHealth(first)
			l.verify("a power loss of all hosts")
			if got := l.on(first, "cut -f 3 /proc/sys/kernel/sem"); c.engine == "opengauss" && got != "1000" {
				t.Errorf("the third value of kernel.sem after a boot = %s, want 1000", got)
			}
			l.expect(0, "apply cluster.yaml", "nothing to do")
		})
	}
}

func TestSudoWithAPassword(t *testing.T) {
	l := newLab(t, "postgresql", 1)
	l.on(l.hosts[0], "echo 'admin ALL=(ALL) ALL' >/etc/sudoers.d/admin; echo admin:correct-horse | chpasswd -c SHA512; usermod -s /bin/dash admin")
	program, err := agent.ReadProgram(l.program)
	testkit.Must(t, err)
	dial := func(password string) (*agent.Session, error) {
		return agent.Dial(t.Context(), agent.SSH{Config: l.path("ssh_config")}, "10.0.0.11", program, func() (string, error) { return password, nil })
	}
	if _, err := dial("wrong"); err == nil || !strings.Contains(err.Error(), "sudo rejects") {
		t.Errorf("Dial with a wrong password = %v, want a rejection", err)
	}
	session, err := dial("correct-horse")
	testkit.Must(t, err)
	defer session.Close()
	if _, err := session.Call(t.Context(), agent.Request{Op: agent.OpLock}, nil); err != nil {
		t.Errorf("locking the host, which needs root, failed: %v", err)
	}
}

// setUpByHand follows the manual of release 0.6.0 on three hosts.
func (l *lab) setUpByHand() {
	var release version.Release
	for _, release = range version.Releases() {
		if release.Version == "0.6.0" {
			break
		}
	}
	l.write(l.path("unit"), l.local("git", "show", release.Commit+":packaging/systemd/gausskit-member.service"), 0o644)
	program, flags := fixture.Released(l, release.Commit, "cmd/gausskit"), ""
	for i, h := range l.hosts[:3] {
		l.send(h, program, "/usr/bin/gausskit")
		l.send(h, l.path("unit"), "/usr/lib/systemd/system/gausskit-member.service")
		if l.engine == "opengauss" {
			flags = "--engine opengauss --programs /opt/opengauss"
			l.send(h, os.Getenv("GAUSSKIT_ARCHIVE"), "/root/server.tar")
			l.on(h, "useradd --system -m omm; mkdir /opt/opengauss; tar -C /opt/opengauss -xf /root/server.tar; chown -R omm /opt/opengauss\n"+
				`d=/etc/systemd/system/gausskit-member.service.d; mkdir $d; printf '[Service]\nUser=omm\n' >$d/10-package.conf`)
		} else {
			l.on(h, "mkdir -p /etc/postgresql-common/createcluster.d; echo create_main_cluster = false >/etc/postgresql-common/createcluster.d/no.conf\n"+
				"DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends postgresql")
		}
		if l.on(h, "mkdir /etc/gausskit"); i > 0 {
			l.send(h, l.path("secrets"), "/etc/gausskit/")
		}
		l.on(h, "gausskit init "+flags+" --timing balanced --cluster orders m1=10.0.0.11 m2=10.0.0.12 m3=10.0.0.13; systemctl enable --now gausskit-member")
		if i == 0 {
			l.local("scp", "-qrp", "-F", l.path("ssh_config"), "root@"+h.address+":/etc/gausskit/secrets", l.dir)
		}
	}
	l.awaitHealth(l.hosts[0])
}

func (l *lab) edit(old, replacement string) {
	l.Helper()
	text := l.read(l.path("cluster.yaml"))
	if !strings.Contains(text, old) {
		l.Fatalf("the cluster file lacks %q:\n%s", old, text)
	}
	l.write(l.path("cluster.yaml"), strings.Replace(text, old, replacement, 1), 0o644)
}

func (l *lab) add(line string) { l.edit("\nhosts:\n", "\n"+line+"\nhosts:\n") }

func (l *lab) primary(h *host) string {
	return l.on(h, `gausskit status -o json | sed -n 's/^  "primary": "\(.*\)",/\1/p'`)
}

func TestChangesUnderAWriter(t *testing.T) {
	longtest.Timed(t)
	eachEngine(t, 4, func(l *lab) {
		l.setUpByHand()
		l.startWriter(4)
		first := l.hosts[0]
		switchover := l.switchoverGap()
		step := func(what string, parts ...string) {
			l.Helper()
			l.apply(parts...)
			l.verifyWithin(switchover, what)
		}

		l.write(l.path("cluster.yaml"), l.expect(0, "export 10.0.0.12"), 0o644)
		before := l.on(first, "cat /etc/gausskit/member.yaml")
		step("the upgrade from 0.6.0", "install gausskit")
		if after := l.on(first, "cat /etc/gausskit/member.yaml"); after != before {
			l.Errorf("the exported file has changed the member file to\n%s\nwant\n%s", after, before)
		}
		if got := l.on(first, "gausskit status -o json | grep -c 'managerVersion.*"+version.Next()+"'"); got != "3" {
			l.Errorf("%s managers have the new version, want 3", got)
		}

		for _, h := range l.hosts[:3] {
			l.on(h, "install -d -m 700 -o $(stat -c %U /var/lib/gausskit/data) /data/ts1")
		}
		primary := l.hosts[l.primary(first)[1]-'1']
		l.on(primary, `gausskit sql "CREATE TABLESPACE ts1 LOCATION '/data/ts1'"; gausskit sql -d orders 'CREATE TABLE far TABLESPACE ts1 AS SELECT 42 AS n'`)
		if l.engine == "opengauss" {
			l.add("archive: " + os.Getenv("GAUSSKIT_ARCHIVE"))
		}
		l.edit("hosts:\n", "hosts:\n- {name: m4, address: 10.0.0.14}\n")
		step("a fourth member", "/data/ts1")
		if got := l.on(l.hosts[3], "gausskit sql -d orders 'SELECT n FROM far' -- -At"); got != "42" {
			l.Errorf("the table in the tablespace of m4 has %q, want 42", got)
		}

		l.add("backupRepository: {location: /mnt/backup, retention: 14d}")
		l.apply("backupRepository.location: (not set) -> /mnt/backup")
		gap := l.verify("backups")
		testkit.Await(l, 3*time.Minute, "the first backup", func() bool {
			out, _ := l.try(first, "gausskit backup list") // it fails until then
			return strings.Contains(out, " full")
		})
		l.verifyWithin(switchover, "the first backup")
		// From now on, PostgreSQL consults the archive in every promotion, including the one of that run.
		l.checkGap("backups", gap, l.switchoverGap())
	})
}

func TestTLSAndRemovalUnderAWriter(t *testing.T) {
	eachEngine(t, 4, func(l *lab) {
		l.describe("m1 m2 w3")
		l.apply()
		l.startWriter(4)
		l.describe("m1 m2 m4")
		l.apply("durability.quorum: (not set) -> true", "remove w3")
		l.verify("a third member in place of the witness")
		l.describe("m1 m2 m4", "tls: true", "server: {parameters: {max_connections: 300}}")
		l.apply("offer TLS")
		l.verify("turning on TLS")
		first := l.hosts[0]
		if got := l.on(first, "gausskit sql 'SHOW max_connections' -- -At; gausskit sql 'SHOW ssl' -- -At"); got != "300\non" {
			l.Errorf("max_connections and ssl = %q, want 300 and on", got)
		}
		l.awaitHealth(first)
		if status := l.on(first, "gausskit status"); strings.Contains(status, "restart pending") {
			l.Errorf("a restart is still pending:\n%s", status)
		}
		remaining := strings.Replace("m1 m2 m4", l.primary(first), "", 1)
		l.describe(remaining+" w3", "tls: true", "server: {parameters: {max_connections: 300}}")
		l.apply("switching over")
		l.verify("the removal of the primary")
		l.awaitHealth(l.hosts[strings.TrimSpace(remaining)[1]-'1'])
	})
}

func TestLostHostsAreReplaced(t *testing.T) {
	eachEngine(t, 4, func(l *lab) {
		l.describe("m1 m2 m3")
		l.apply()
		l.startWriter(4)
		l.powerOff(l.hosts[2])
		l.edit("10.0.0.13", "10.0.0.14")
		testkit.Await(l, time.Minute, "the loss of m3 to show", func() bool {
			out, _ := l.try(l.hosts[0], "gausskit status") // it may fail during an election
			return strings.Contains(out, "manager-down")
		})
		l.apply("m3 (10.0.0.13) is unreachable")
		l.verify("a new host with another address")

		l.powerOff(l.hosts[1])
		l.format(l.hosts[1])
		l.boot(l.hosts[1])
		l.apply("add m2")
		l.verify("a new host with the same address")
		l.awaitHealth(l.hosts[1])
	})
}

func TestGroupGrowsAndShrinks(t *testing.T) {
	longtest.Timed(t)
	l := newLab(t, "opengauss", 4)
	l.describe("m1 m2 m3", "dcf: true")
	l.apply()
	l.startWriter(4)
	switchover := l.switchoverGap()
	first := l.hosts[0]
	const server = "head -n 1 /var/lib/gausskit/data/postmaster.pid"
	before := l.on(first, server)
	l.describe("m1 m2 m3 m4", "dcf: true")
	l.apply("give it a vote")
	l.verifyWithin(switchover, "a fourth node")
	if after := l.on(first, server); after != before {
		t.Errorf("the server of m1 has the process ID %s, want %s as before", after, before)
	}
	remaining := strings.Replace("m1 m2 m3 m4", l.primary(first), "", 1)
	l.describe(remaining, "dcf: true")
	l.apply("remove it from the DCF group", "switching over")
	l.verifyWithin(switchover, "the removal of the leader")
	staying := l.hosts[strings.TrimSpace(remaining)[1]-'1']
	l.reboot(staying)
	l.awaitHealth(staying)
	l.verify("a reboot with the new list of nodes")
}

func TestKilledRunsComplete(t *testing.T) {
	eachEngine(t, 4, func(l *lab) {
		l.describe("m1 m2 m3")
		l.applyWithKills()
		l.startWriter(4)
		l.describe("m2 m3 m4", "backupRepository: {location: /mnt/backup, retention: 14d}")
		l.applyWithKills()
		l.verify("the killed runs")
		l.awaitHealth(l.hosts[3])
	})
}

func TestMistakesChangeNothing(t *testing.T) {
	l := newLab(t, "opengauss", 4)
	whole := l.read(os.Getenv("GAUSSKIT_ARCHIVE"))
	l.write(l.path("damaged.tar.gz"), whole[:len(whole)/2], 0o644)
	l.on(l.hosts[0], "mkdir -p /var/lib/gausskit/data; echo 9.2 >/var/lib/gausskit/data/PG_VERSION")
	l.on(l.hosts[1], "mkdir /var/lib/gausskit; mount -t tmpfs -o size=50m none /var/lib/gausskit; rm /lib/*/libaio.so.1*; ldconfig")
	l.on(l.hosts[2], "systemd-run --socket-property=ListenStream=5432 sleep infinity") // the check of the ports connects to it
	l.on(l.hosts[2], "ip rule add to 10.0.0.11 ipproto 6 dport 7380 prohibit")
	l.on(l.hosts[3], "rm /etc/sudoers.d/admin")
	l.describe("m1 m2 m3 m4 m9", "backupRepository: {location: /mnt/typo, retention: 14d}")
	l.expect(3, "apply cluster.yaml --yes", "m1 (10.0.0.11): /var/lib/gausskit/data has the data of another cluster", "m2 (10.0.0.12): the disk of",
		"libaio.so.1", "m3 (10.0.0.13): port 5432 is in use", "m4 (10.0.0.14): sudo asks for a password", "m9 (10.0.0.19): ssh:", "/mnt/typo does not exist",
		"m3 (10.0.0.13): cannot reach m1 (10.0.0.11) on port 7380:")
	l.describe("m3")
	l.expect(3, "apply cluster.yaml --yes --archive damaged.tar.gz", "damaged.tar.gz is damaged")

	program := []byte(l.read(l.program))
	program[18] = 183 + 62 - program[18] // the machine in the ELF header: arm64 for amd64, and the reverse
	l.write(l.path("foreign"), string(program), 0o755)
	l.describe("m3", "gausskit: foreign")
	l.expect(3, "apply cluster.yaml --yes", "m3 (10.0.0.13): the host's architecture is")
	l.describe("m1 m3")
	l.edit("name: m1,", "name: m1, ssh: 10.0.0.13,")
	l.expect(3, "apply cluster.yaml --yes", "ssh reaches the same host as for another entry")
	l.describe("m3", "tsl: true")
	l.expect(2, "apply cluster.yaml --yes", "tsl: no such key; did you mean tls?")
	l.describe("m3", "server: {parameters: {shared_bufers: 1GB}}")
	l.expect(2, "apply cluster.yaml --yes", "server.parameters.shared_bufers: not a parameter")
	l.describe("m3")
	l.write(l.path("known_hosts"), "10.0.0.* "+l.read(l.path("user-key.pub")), 0o600)
	l.expect(3, "apply cluster.yaml --yes", "Host key verification failed")

	l.write(l.path("known_hosts"), "10.0.0.* "+l.read(l.path("host-key.pub")), 0o600)
	for _, h := range l.hosts {
		if left, _ := l.try(h, "getent passwd omm; ls -d /etc/gausskit /opt/opengauss /usr/bin/gausskit /var/tmp/gausskit* 2>/dev/null"); left != "" {
			t.Errorf("the refused runs have left on %s: %s", h.address, left)
		}
	}
}

func TestEditsBundlesAndUninstallation(t *testing.T) {
	l := newLab(t, "opengauss", 3)
	first, second := l.hosts[0], l.hosts[1]
	l.write(l.path("ssh_config"), l.read(l.path("ssh_config"))+"Host 10.0.0.12\nProxyCommand ssh -F "+l.path("ssh_config")+" -W %h:%p 10.0.0.13\n", 0o600)
	l.describe("m1 m2 w3", "backupRepository: {location: /mnt/backup, retention: 14d}")
	running := l.command("apply", "cluster.yaml", "--yes")
	testkit.Must(t, running.Start())
	testkit.Await(t, time.Minute, "the first run to begin", func() bool {
		_, err := l.try(first, "test -e /etc/gausskit")
		return err == nil
	})
	l.expect(3, "apply cluster.yaml --yes", "m1 (10.0.0.11): another run is changing this host: started by")
	testkit.Must(t, running.Wait())
	l.startWriter(2)

	l.on(second, "echo 'log: {level: debug}' >>/etc/gausskit/member.yaml")
	l.expect(3, "apply cluster.yaml --yes", "was edited on the host (log.level: (not set) -> debug)")
	l.expect(0, "apply cluster.yaml --yes --overwrite", "log.level: debug -> (not set)")
	l.on(second, "grep debug /etc/gausskit/member.yaml.before-*")

	l.expect(0, "support-bundle all.tar.gz --hosts cluster.yaml --since 1h")
	for _, name := range []string{"m1/server-2.log", "m2/manager.log", "w3/store.log"} {
		if text := l.local("tar", "-xOf", l.path("all.tar.gz"), "gausskit-support/"+name); len(text) < 200 {
			t.Errorf("%s of the bundle = %q, want a log", name, text)
		}
	}
	l.expect(0, "support-bundle early.tar.gz --hosts cluster.yaml --since 3h --until 2h")
	if text := l.local("tar", "-xOf", l.path("early.tar.gz"), "gausskit-support/m1/server-2.log", "gausskit-support/w3/store.log"); text != "" {
		t.Errorf("the logs of an earlier period = %q, want none", text)
	}

	l.expect(0, "uninstall cluster.yaml --yes", "The backups in /mnt/backup/orders are kept")
	const traces = "pgrep -l 'gauss'; ls -d /opt/opengauss /usr/bin/gausskit /etc/systemd/system/{,*/}gausskit* /etc/sysctl.d/*gausskit* 2>/dev/null"
	for _, h := range l.hosts {
		if left, _ := l.try(h, traces); left != "" {
			t.Errorf("the uninstallation has left on %s: %s", h.address, left)
		}
	}
	l.apply()
	l.verify("an uninstallation and a new installation")
	l.expect(2, "uninstall cluster.yaml --yes --delete-data order", "nothing was changed")
	l.expect(0, "uninstall cluster.yaml --yes --delete-backups orders")
	l.on(first, "test ! -e /mnt/backup/orders; test -d /var/lib/gausskit/data")
	l.expect(0, "uninstall cluster.yaml --yes --delete-data orders")
	l.on(first, "test ! -e /var/lib/gausskit/data; test ! -e /etc/gausskit")
}

func TestSecondSite(t *testing.T) {
	eachEngine(t, 4, func(l *lab) {
		l.describe("m1 m2 w3", "tls: true")
		l.apply()
		l.startWriter(2)
		l.add("secondSite: {cluster: south, hosts: [{name: s4, address: 10.0.0.14}]}")
		l.apply("pair the sites")
		l.verify("a second site")
		l.on(l.hosts[0], "gausskit sdr query")
		if got := l.on(l.hosts[3], "gausskit sql -d orders 'SELECT sign(count(*)) FROM app.items' -- -At"); got != "1" {
			l.Errorf("the sign of the number of rows at the second site = %s, want 1", got)
		}
		l.write(l.path("cluster.yaml"), l.expect(0, "export 10.0.0.14", "secondSite:"), 0o644)
		l.expect(0, "apply cluster.yaml", "nothing to do")
	})
}
