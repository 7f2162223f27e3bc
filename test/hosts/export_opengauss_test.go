// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/test/fixture"
)

// TestOpenGaussRowsAreExported loses a primary that has acknowledged a row alone, and follows the manual to get that row back.
func TestOpenGaussRowsAreExported(t *testing.T) {
	fixture.OnOpenGauss(t, newNewcomer, (*newcomer).exportHeldRows)
}

func (n *newcomer) exportHeldRows() {
	const lostRow = "1234567"
	n.oldNew = []string{"/opt/opengauss", os.Getenv("GAUSSHOME")}
	n.writeFiles(" --timing balanced")
	n.start()
	held := n.awaitFullRedundancy()
	other := n.Others(held)[0]
	n.enter(held, "gausskit sql -U app -d orders 'CREATE TABLE items (id int)'")
	n.enter(held, "gausskit edit-config --yes --set durability.k=0 --set durability.quorum=false")
	n.Until("asynchronous commits", func() bool {
		return !slices.ContainsFunc(n.clusterStatus(other).Members, func(m ha.MemberReport) bool { return m.Status.SyncK > 0 })
	})
	n.ip(held, "rule add ipproto tcp sport 5433 blackhole") // the WAL reaches no standby
	n.enter(held, "gausskit sql -U app -d orders 'INSERT INTO items VALUES ("+lostRow+")'")
	n.PowerOff(held)
	n.ip(held, "rule del ipproto tcp sport 5433 blackhole")
	n.Until("a new primary", func() bool { return n.primaryAmong(n.Others(held)) != nil })
	n.enter(n.primaryAmong(n.Others(held)), "gausskit edit-config --yes --timeout 1m --set durability.k=1 --set durability.quorum=true")
	n.wholeAmong(n.Others(held))
	n.Boot(held)
	n.AwaitOutput(other, 0, "[rejoin-held", "status")

	stop, export, _ := strings.Cut(n.example("troubleshoot/saved-wal.md", "gs_dump"), "\n")
	if stop != "systemctl stop gausskit-member" {
		n.Fatalf("the example begins with %q, want the stop of the member", stop)
	}
	n.Stop(syscall.SIGTERM, held)
	n.enter(held, "setpriv --reuid omm --regid omm --init-groups sh -e <<'SCRIPT'\n"+export+"SCRIPT")
	if dump := n.ReadFile(held.Dir + "/lib/orders.sql"); !strings.Contains(dump, "\n"+lostRow+"\n") {
		n.Errorf("the dump of %d bytes lacks the row %s", len(dump), lostRow)
	}
	n.enter(held, "rm -r /var/lib/gausskit/export")

	n.Boot(held)
	n.AwaitOutput(other, 0, "[rejoin-held", "status")
	n.Expect(other, 0, "", "reinit", held.Name, "--yes")
	n.healthy(n.Hosts...)
}
