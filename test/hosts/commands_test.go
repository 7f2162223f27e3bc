// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/test/fixture"
)

// TestEverydayCommands runs the commands that have no test of their own, on one cluster under a writer.
func TestEverydayCommands(t *testing.T) {
	fixture.EachEngine(t, newLabOn, func(l *lab) {
		l.create("{name: app, ", "{name: app, options: [login, superuser], ")
		l.inspect()
		l.pauseAndCancel()
		l.maintainAStandby()
		l.weakenCommits()
		l.stopAndStart()
		l.replaceHost(l.approveFailover())
	})
}

func (l *lab) inspect() {
	primary := l.awaitFullRedundancy()
	h, other := l.Others(primary)[0], l.Others(primary)[1]
	l.Expect(h, 0, "gausskit", "version")
	l.Expect(h, 0, other.Name, "list")
	l.Expect(h, 0, "first primary", "history")
	l.Expect(h, 0, "quorum", "show-config")
	l.Expect(h, 0, "done", "edit-config", "-y", "--add-rule", "host all app 10.77.0.0/24 "+l.Engine.PasswordMethod())
	l.AwaitOutput(h, 0, other.Addr, "discover", h.Address(), "-U", "app", "--password-file", l.Path("app-password"), "--timeout", "10s")
}

func (l *lab) pauseAndCancel() {
	primary := l.awaitFullRedundancy()
	watch := l.Spawn(l.Command(primary, "watch"), l.Path("watch.log"))
	defer watch.Kill()
	l.Expect(primary, 0, "done", "pause", "-y", "--reason", "network work")
	l.Until("the pause in the output of watch", func() bool { return strings.Contains(l.ReadFile(l.Path("watch.log")), "pause") })
	l.Expect(primary, 0, "network work", "status")
	l.Expect(primary, 0, "done", "resume", "-y")

	l.AwaitOutput(primary, 0, "", "switchover", "-y", "--at", "2h")
	l.Expect(primary, 0, "done", "cancel", "-y")
	l.Expect(primary, 3, "", "cancel", "-y")
}

// maintainAStandby checks that a downtime and an acceptance both silence the alarms of an absent member.
func (l *lab) maintainAStandby() {
	primary := l.awaitFullRedundancy()
	h := l.Others(primary)[0]
	l.Expect(primary, 0, "done", "downtime", h.Name, "-y", "--reason", "new disk")
	l.Expect(primary, 3, "downtime", "switchover", h.Name, "-y")
	l.Stop(syscall.SIGTERM, h)
	l.verify("the stop of a standby")
	l.ChangeTables()
	l.Expect(primary, 0, "done", "downtime", h.Name, "-y", "--end")
	l.AwaitOutput(primary, 7, "[manager-down", "status", "--check")
	l.Expect(primary, 0, h.Name, "explain")
	l.Expect(primary, 0, "", "accept", "manager-down", h.Name, "--reason", "spare part")
	l.Expect(primary, 0, "spare part", "status", "-o", "json")
	l.Expect(primary, 0, "", "accept", "manager-down", h.Name, "--revoke")
	l.Start(h)
	l.healthy(l.Hosts...)
	l.CheckTables()
}

// weakenCommits lets commits in the database postgres skip the standbys. After the switchover, the managers' own sessions
// have that setting too.
func (l *lab) weakenCommits() {
	primary := l.awaitFullRedundancy()
	next := l.Others(primary)[0]
	l.onSocket(primary, "ALTER DATABASE postgres SET synchronous_commit = 'LOCAL'")
	l.AwaitOutput(primary, 0, `"lossReason": "unconfirmed-commits"`, "status", "-o", "json")
	l.Restart(next)
	l.AwaitOutput(primary, 0, "", "switchover", next.Name, "-y")
	l.verify("a switchover with a weak synchronous_commit")
	l.AwaitOutput(next, 0, "does not wait for standbys for database postgres", "status", "-o", "json")
	l.onSocket(next, "ALTER DATABASE postgres RESET synchronous_commit")
	l.healthy(l.Hosts...)
	l.AwaitOutput(next, 0, `"lossless": true`, "status", "-o", "json")
}

// stopAndStart follows docs/operate/stop-start.md, with a power failure in between.
func (l *lab) stopAndStart() {
	primary := l.awaitFullRedundancy()
	h := l.Others(primary)[0]
	l.onSocket(primary, "CREATE UNLOGGED TABLE cache AS SELECT generate_series(1, 100) n")
	l.Expect(h, 0, "the cluster is stopped", "stop", "-y")
	for _, stopped := range l.Hosts {
		if pid, err := stopped.ReadPID(); err == nil {
			l.Errorf("the server of %s is process %d after the stop, want a clean shutdown", stopped, pid)
		}
	}
	l.PowerOff(l.Hosts...)
	l.Boot(l.Hosts...)
	l.AwaitOutput(h, 7, "[cluster-stopped", "status", "--check")
	l.AwaitOutput(h, 0, primary.Name+" is the primary", "start", "-y")
	l.verify("the start")
	if rows := l.onSocket(primary, "SELECT count(*) FROM cache"); rows != "100" {
		l.Errorf("the unlogged table has %s rows after the start, want 100", rows)
	}
	l.healthy(l.Hosts...)
}

// approveFailover returns the former primary, whose host is off.
func (l *lab) approveFailover() (lost *host) {
	lost = l.awaitFullRedundancy()
	h := l.Others(lost)[0]
	l.Expect(h, 0, "", "edit-config", "-y", "--set", "approve=true")
	l.PowerOff(lost)
	l.AwaitOutput(h, 7, "[approval-needed", "status", "--check")
	l.Expect(h, 0, "", "approve", "-y", "--timeout", l.Timeout.String())
	l.verify("the approved failover")
	return lost
}

// replaceHost removes a member, and adds it again with an empty data directory.
func (l *lab) replaceHost(lost *host) {
	h := l.Others(lost)[0]
	l.AwaitOutput(h, 0, "done", "remove", lost.Name, "-y")
	if s := l.clusterStatus(h); len(s.Members) != 2 {
		l.Errorf("the members after the removal are %+v, want two", s.Members)
	}
	l.ChangeTables()
	l.Expect(lost, 0, "--undo", "set-aside", "-y")
	l.Boot(lost)
	l.healthy(l.Hosts...)
	l.verify("the return of the member")
}
