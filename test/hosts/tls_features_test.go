// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/hostlab"
	"github.com/gausskit/gausskit/internal/testinfra/s3test"
	"github.com/gausskit/gausskit/test/fixture"
)

// newSecured is like newNewcomer, for the tests that combine TLS with another feature.
func newSecured(t *testing.T) *newcomer { return newSecuredOn(t, fixture.PostgreSQL) }

func newSecuredOn(t *testing.T, e fixture.Engine) *newcomer {
	if !*encrypted {
		t.Skip("combines TLS with another feature; needs the flag -tls")
	}
	return newNewcomer(t, e)
}

// TestSecuredLease changes the store's secret in lease mode, where the primary depends on the store. It then
// turns on fail-safe mode, and stops the store.
func TestSecuredLease(t *testing.T) {
	n := newSecured(t)
	if n == nil {
		return
	}
	first, wire := n.Hosts[0], hostlab.Capture(t)
	n.writeFiles("")
	n.addKeys("settings: {durability: {k: 1}, ttl: 15s, heartbeat: 2s}") // a manager's restart must fit into the lease on a busy machine
	for _, h := range n.Hosts {
		n.enter(h, "cd /etc/gausskit/secrets; echo "+appPassword+" >app-password; cp -p store-secret store-secret-2; echo the second secret of the store >store-secret-2")
	}
	n.Boot(n.Hosts...)
	n.healthy(n.Hosts...)
	app := n.StartWriter("the application", n.Table(n.connTo(n.Hosts...), table), 50*time.Millisecond, time.Minute)
	app.Gaps.Mark()
	n.WriteFile(n.Path("old.yaml"), n.ReadFile(first.File), 0o644)
	both := fixture.Step(n, "deploy/rotate-secrets.md", "store:")
	swapped := strings.NewReplacer("secret}", "secret-2}", "secret-2}", "secret}").Replace(both)
	for _, keys := range []string{both, swapped, n.Replace(swapped, "acceptedSecret", "#")} {
		n.addKeys(keys)
		for _, h := range n.Hosts {
			n.Restart(h)
			n.healthy(append([]*host{h}, n.Others(h)...)...)
		}
	}
	n.sees(first, "! gausskit store status --check -c "+n.Path("old.yaml"), "secret")

	n.enter(first, strings.TrimSpace(n.example("start/fail-safe.md", "failSafe"))+" --yes")
	n.healthy(n.Hosts...)
	primary, began := n.awaitFullRedundancy(), time.Now()
	n.Until("two leases without the store", func() bool {
		for _, h := range n.Hosts {
			h.Signal(t, syscall.SIGSTOP, isStoreNode)
		}
		return time.Since(began) > 30*time.Second
	})
	n.sees(primary, "! gausskit store status --check", "")
	app.AwaitCommit()
	for _, h := range n.Hosts {
		h.Signal(t, syscall.SIGCONT, isStoreNode)
	}
	n.healthy(n.Hosts...)
	gap, _ := app.Blocked()
	if n.Logf("RESULT longest gap: %v", gap); app.Outages.Load() > 0 {
		t.Errorf("the application had %d outages, want none", app.Outages.Load())
	}
	app.Verify("the outage of the store")
	n.readable(wire)
}

func isStoreNode(pid int) bool {
	line, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	return strings.HasPrefix(string(line), "gausskit-store")
}

// TestSecuredSites pairs two clusters with different authorities, and switches over.
func TestSecuredSites(t *testing.T) {
	fixture.EachEngine(t, newSecuredOn, (*newcomer).pairTwoAuthorities)
}

func (n *newcomer) pairTwoAuthorities() {
	north, south, wire := n.Hosts[0], n.Hosts[1], hostlab.Capture(n.T)
	n.enter(north, "gausskit init --tls --cluster north m1=10.0.0.11 --engine "+n.Engine.String())
	n.enter(south, "gausskit init --tls --cluster south m2=10.0.0.12 --engine "+n.Engine.String())
	if n.IsOpenGauss() {
		for h, other := range map[*host]*host{north: south, south: north} {
			n.Configure(h, n.Replace(n.ReadFile(h.File), "replication:\n", "replication:\n  otherCluster: ['"+other.Address()+"']\n"))
		}
	}
	n.enter(north, "scp /etc/gausskit/secrets/replication-password 10.0.0.12:/etc/gausskit/secrets")
	n.Boot(north, south)
	n.AwaitOutput(north, 0, "", "status", "--check")
	n.AwaitOutput(south, 0, "", "status", "--check")
	authorities := n.ReadFile(n.localize(north, clusterCA)) + n.ReadFile(n.localize(south, clusterCA))
	for _, h := range []*host{north, south} {
		n.WriteFile(n.localize(h, clusterCA), authorities, 0o644)
		n.Until("both authorities", func() bool { return strings.Count(n.ReadFile(h.Data+".run/tls-ca.crt"), "BEGIN") == 2 })
	}
	n.enter(north, "gausskit sdr start -m primary --yes --partner south --partner-config "+south.File)
	n.AwaitOutput(south, 0, "", "status", "--check")
	n.readable(wire, fixture.ForEngine(n.Engine, nil, []string{"copy"})...)
	n.Expect(north, 0, "", "sql", "CREATE TABLE cards AS SELECT upper('a confidential row')")
	n.AwaitOutput(south, 0, "", "sdr", "switchover", "-m", "primary", "--yes", "--partner", "north", "--partner-config", north.File)
	n.AwaitOutput(south, 0, "INSERT", "sql", "INSERT INTO cards SELECT * FROM cards")
	n.AwaitOutput(north, 0, "(2 rows)", "sql", "SELECT * FROM cards")
	n.readable(wire)
}

// TestSecuredUpgrade upgrades a cluster with a bucket to version 18, and restores it from the new archive. The pgBackRest
// in PATH must be too old for that version.
func TestSecuredUpgrade(t *testing.T) {
	newest, newTool := os.Getenv("PGBIN"), os.Getenv("NEWPGBACKREST")
	oldTool, err := exec.LookPath("pgbackrest")
	if err != nil || newest == "" || newTool == "" {
		t.Skip("needs PostgreSQL 18 in PGBIN, pgBackRest 2.45 in PATH, and the program of 2.55 or later in NEWPGBACKREST")
	}
	s3test.Program(t)
	n := newSecured(t)
	if n == nil {
		return
	}
	first, s3 := n.Hosts[0], s3test.Start(t, n.Path("s3"), "10.77.0.254")
	n.shell(`mkdir tool; ln -s "$0" tool/pgbackrest`, oldTool)
	t.Setenv("PATH", n.Path("tool")+":"+os.Getenv("PATH"))
	n.writeFilesWithBucket(s3, s3test.SecretKey)
	n.addKeys("server: {upgradePrograms: " + newest + "}")
	s3.Await(t)
	n.Boot(n.Hosts...)
	n.AwaitOutput(first, 0, "\nverified", "status")
	n.query("CREATE TABLE steps AS SELECT 1 AS n")
	n.sees(first, "! gausskit upgrade --to 18 --yes", "needs pgBackRest 2.55")
	n.shell(`ln -sf "$0" tool/pgbackrest`, newTool)
	wire := hostlab.Capture(t)
	n.enter(first, "gausskit upgrade --to 18 --yes")
	n.useSecrets("https", n.standby())
	n.awaitBackups(1)
	n.readable(wire)
	n.query("INSERT INTO steps VALUES (2)")
	n.enter(n.awaitFullRedundancy(), "gausskit backup; gausskit backup verify")
	if all := n.backupList().Archives; len(all) != 2 || !all[1].Current {
		t.Errorf("the repository has %v, want the old archive and the current one", all)
	}

	n.loseEverything()
	n.addKeys("setup: {restore: {cluster: orders}}")
	n.Boot(n.Hosts...)
	n.hasSteps("1 2")
	n.awaitBackups(1)
}

// TestSecuredFullBucket lets the bucket exceed its quota, and then blocks the route to its server.
func TestSecuredFullBucket(t *testing.T) {
	fixture.Programs(t, "pgbackrest")
	s3test.Program(t)
	n := newSecured(t)
	if n == nil {
		return
	}
	s3 := s3test.Start(t, n.Path("s3"), "10.77.0.254")
	n.writeFilesWithBucket(s3, s3test.SecretKey)
	n.addKeys("backupRepository: {verify: off}")
	s3.Await(t)
	n.Boot(n.Hosts...)
	n.awaitBackups(1)
	s3.SetQuota(t, 1)
	n.query("CREATE TABLE steps (); SELECT pg_switch_wal()")
	n.awaitAlarm("the S3 server reports an error, and may be full")
	s3.SetQuota(t, 1000)
	block := func(verb string) {
		for _, h := range n.Hosts {
			n.ip(h, "rule "+verb+" ipproto tcp dport "+s3.Endpoint[strings.LastIndex(s3.Endpoint, ":")+1:]+" unreachable")
		}
	}
	block("add")
	n.Expect(n.Hosts[0], 1, "the repository is unreachable", "backup", "list")
	n.query("DROP TABLE steps; SELECT pg_switch_wal()")
	n.awaitAlarm("the repository is unreachable")
	block("del")
	n.enter(n.awaitFullRedundancy(), "gausskit backup")
	n.healthy(n.Hosts...)
	if a := n.awaitBackups(2); len(a.Periods) != 1 {
		t.Errorf("the list has the periods %v, want one without a gap", a.Periods)
	}
}
