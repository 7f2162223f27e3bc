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

	"github.com/gausskit/gausskit/test/fixture"
)

const secondSitePage = "operate/second-site.md"

// sitePair is a newcomer with the sites of the manual, in different subnets.
type sitePair struct {
	*newcomer
	north, south []*host
}

func TestSecondSite(t *testing.T) {
	fixture.EachEngine(t, newSitePair, func(s *sitePair) {
		s.createNorth()
		s.addSouth()
		lost := s.switchAndLosePrimary()
		s.ChangeTables()
		s.Boot(lost)
		s.replicating(s.south...)
		s.CheckTables()
		s.enter(lost, s.example(secondSitePage, "gausskit sdr stop"))
		s.PowerOff(s.north...) // it receives no further changes
	})
}

// newSitePair returns three hosts for each site, or only one for a north with openGauss, whose servers need more
// processor time. Like newLab, it may return nil.
func newSitePair(t *testing.T, e fixture.Engine) *sitePair {
	north := fixture.ForEngine(e, 3, 1)
	n := newNewcomerOf(t, north+3, e)
	if n == nil {
		return nil
	}
	s := &sitePair{newcomer: n, north: n.Hosts[:north], south: n.Hosts[north:]}
	n.MustRun(exec.Command("ip", "addr", "add", "10.2.0.254/24", "dev", "lan"))
	for _, h := range s.north {
		n.MustRun(h.Command(t.Context(), "ip", "route", "add", "10.2.0.0/24", "dev", "eth0"))
	}
	for i, h := range s.south {
		h.Name, h.Addr = fmt.Sprint("s", i+1), fmt.Sprint("10.2.0.", 11+i)
		n.MustRun(h.Command(t.Context(), "sh", "-ec", "ip -4 addr flush dev eth0; ip addr add "+h.Addr+"/24 dev eth0; ip route add 10.77.0.0/24 dev eth0"))
		n.Must(os.Symlink(h.Dir, n.Path(h.Addr)))
	}
	n.oldNew = []string{"$host:/etc/gausskit", n.Dir + "/$host/etc", "gausskit init --partner", n.Program + " init --partner", "gausskit sdr", n.Program + " sdr --yes --time-out 4m"}
	n.Explain = func() string {
		there, _ := n.Gausskit(s.north[0], "status")
		here, _ := n.Gausskit(s.south[0], "status")
		return there + here
	}
	return s
}

// createNorth starts the first site with TLS, and an application that knows the servers of both.
func (s *sitePair) createNorth() {
	create := "gausskit init --tls --timing careful --cluster north --engine " + s.Engine.String()
	for _, h := range s.north {
		create += " " + h.Name + "=" + h.Addr
	}
	first := s.north[0]
	s.enter(first, "mkdir /etc/gausskit/secrets; echo "+appPassword+" >/etc/gausskit/secrets/app-password")
	for _, h := range s.north {
		if h != first {
			s.MustRun(exec.Command("cp", "-rp", first.Dir+"/etc/secrets", h.Dir+"/etc"))
		}
		s.enter(h, create)
	}
	s.Boot(s.north...)
	s.AwaitOutput(first, 0, "", "status", "--check")
	s.Tables.Database = "north"
	s.CreateTables()
	s.rootCert = s.localize(first, clusterCA)
	s.conn = s.connTo(s.Hosts...)
	s.conn.Database = "north"
	s.app = s.StartWriter("the application", s.Table(s.conn, table), 100*time.Millisecond, 10*time.Second)
	s.app.Verify("the start")
}

// addSouth runs the steps of the manual, which must not restart a server of north.
func (s *sitePair) addSouth() {
	step := func(begin string) string { return fixture.Step(s, secondSitePage, begin) + "\n" }
	for _, h := range s.north {
		server := s.ServerPID(h)
		s.enter(h, s.Replace(step("gausskit init --partner"), "systemctl restart gausskit-member\n", ""))
		s.Restart(h)
		s.app.Verify("the restart of a manager")
		s.AwaitOutput(h, 0, h.Name, "status")
		if s.ServerPID(h) != server {
			s.Errorf("the server of %s was restarted, want only its manager", h)
		}
	}
	s.sees(s.south[0], "! gausskit init --standby-of "+s.north[0].File, "both sites need the same secrets")
	s.enter(s.north[0], step("for host in"))
	for _, h := range s.south {
		if out := s.enter(h, step("gausskit init --standby-of")); strings.Contains(out, "warning:") {
			s.Errorf("the new file causes %q, want no warning", out)
		}
	}
	s.awaitCopies(s.south...)
	s.awaitCopies(s.south[0]) // these rows are newer than the copy
	copied := s.ServerPID(s.south[0])
	s.tryDryRuns()
	s.enter(s.north[0], step("gausskit sdr start"))
	if s.ServerPID(s.south[0]) != copied {
		s.Error("sdr start restarted a server of south, want it to keep the copy")
	}
	for _, site := range [][]*host{s.north, s.south} {
		s.AwaitOutput(site[0], 0, "", "status", "--check")
	}
	s.ChangeTables()
	s.sees(s.north[0], "gausskit sdr query", "A failover would lose")
}

// tryDryRuns checks that a dry run fails while south has another password or is unreachable, and passes afterwards.
func (s *sitePair) tryDryRuns() {
	const file, dryRun = "/etc/gausskit/secrets/replication-password", "gausskit sdr start -m primary --dry-run"
	inSouth := func(commands string) {
		for _, h := range s.south {
			s.Stop(syscall.SIGUSR1, h)
			s.enter(h, commands+"; rm -f /var/lib/gausskit/data.run/passwords.json") // otherwise the member still knows its former password
			s.Start(h)
		}
		s.awaitCopies(s.south...)
	}
	if s.IsOpenGauss() { // PostgreSQL admits the members by their certificates
		inSouth("cp " + file + " " + file + ".right; echo Another_secret1 >" + file)
		s.Await("the refusal of the other password", func() error {
			if out := s.enter(s.north[0], dryRun+" 2>&1 || echo refused"); !strings.Contains(out, "replication.password") || !strings.Contains(out, "refused") {
				return fmt.Errorf("the dry run printed %q", out)
			}
			return nil
		})
		inSouth("cat " + file + ".right >" + file)
	}
	s.MustRun(s.north[0].Command(s.Context(), "ip", "route", "add", "unreachable", "10.2.0.0/25"))
	s.sees(s.north[0], "! "+dryRun, "south")
	s.MustRun(s.north[0].Command(s.Context(), "ip", "route", "del", "unreachable", "10.2.0.0/25"))
	s.awaitCopies(s.south...)
	s.Await("a dry run that passes", func() error {
		if out := s.enter(s.north[0], dryRun+" 2>&1 || echo refused"); strings.Contains(out, "refused") {
			return fmt.Errorf("the dry run printed %q", out)
		}
		return nil
	})
}

// switchAndLosePrimary makes south the primary site, and returns the host of its first primary, which is powered off.
func (s *sitePair) switchAndLosePrimary() (lost *host) {
	s.enter(s.south[0], s.example(secondSitePage, "gausskit sdr switchover"))
	s.app.Verify("the switchover between the sites")
	s.replicating(s.south...)
	lost = s.wholeAmong(s.south)
	s.PowerOff(lost)
	s.app.Verify("the loss of the primary")
	s.awaitCopies(s.north...)
	return lost
}

// awaitCopies waits until the hosts have all rows that are acknowledged now.
func (s *sitePair) awaitCopies(hosts ...*host) {
	acks := s.app.Ledger.Snapshot()
	query := fmt.Sprintf("SELECT 'copied' || count(*) FROM %s WHERE n = %d", table, acks[len(acks)-1].N)
	for _, h := range hosts {
		s.AwaitOutput(h, 0, "copied1", "sql", "-d", "north", query)
	}
}
