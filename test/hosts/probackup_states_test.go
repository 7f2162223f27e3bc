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

// TestRepositoryStatesWithProbackup leads an openGauss member through each alarm about its archive, and back.
func TestRepositoryStatesWithProbackup(t *testing.T) {
	fixture.OnOpenGauss(t, newNewcomer, (*newcomer).passRepositoryStates)
}

func (n *newcomer) passRepositoryStates() {
	h := n.Hosts[0]
	n.enter(h, "install -d -o omm /mnt/backup; gausskit init --engine opengauss --timing careful --cluster orders m1="+h.Addr)
	for _, unused := range n.Others(h) {
		n.Configure(unused, "{}\n") // addKeys edits every file
	}
	n.Boot(h)
	n.AwaitOutput(h, 0, "", "status", "--check")
	n.CreateTables()
	n.addKeys("backupRepository: {location: /mnt/backup, retention: 7d, verify: off}\nserver: {parameters: {archive_timeout: 6}}")
	n.Signal(syscall.SIGHUP, h)
	n.AwaitOutput(h, 0, "has all commits up to", "status", "--check")
	inRepository := func(script, alarm string) {
		n.Helper()
		n.enter(h, "cd /mnt/backup/orders; "+script)
		n.Signal(syscall.SIGHUP, h) // the member then reads the repository
		n.AwaitOutput(h, 7, alarm, "status", "--check")
	}
	recovers := func(flag string) {
		n.Helper()
		n.Expect(h, 0, "backed up", "backup", flag)
		n.enter(h, "gausskit sql 'INSERT INTO steps VALUES (1)'")
		n.awaitRecoveryPoint()
		n.AwaitOutput(h, 0, "", "status", "--check")
	}
	n.enter(h, "gausskit sql 'CREATE TABLE steps (n int)'")
	n.awaitRecoveryPoint()

	inRepository("grep -x "+h.Address()+" owners/*; echo 10.9.9.9:5432 >owners/$(ls owners)", "archive-not-owned")
	n.Expect(h, 3, "other hosts", "backup")
	recovers("--take-over")

	inRepository("rm backups/*/pg_probackup.conf", "archive-damaged")
	recovers("--start-over")

	inRepository(`sed -i "s/^end-time = '..../end-time = '2090/" $(ls backups/*/*/backup.control | tail -n 1)`, "backup-in-future")
	n.awaitBackups(4)
	recovers("--drop-future")
	if list := n.enter(h, "gausskit backup list"); strings.Contains(list, "2090") {
		n.Errorf("the list still has the backup from the future:\n%s", list)
	}
	n.enter(h, "gausskit backup verify")
}
