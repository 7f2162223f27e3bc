// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package cmlab

import (
	"context"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/sdr/gssdr"
	"github.com/gausskit/gausskit/test/testbed"
)

const drPassword = "Between_sites_1"

// site is a cluster with its own CM.
type site struct {
	name, vip string
	hosts     []*host
	other     *site
}

// sites is a lab with two clusters. North has a primary and a standby, the fewest that CM accepts.
// South has two standbys. Their databases have different identifiers and node names.
type sites struct {
	*lab
	north, south *site

	lost     map[int64]bool // acknowledged rows that a failover was allowed to lose
	sequence int            // the last value of the sequence in shopData
}

// newSites starts both clusters, loads north, and starts a writer. Like newLab, it may return nil.
func newSites(t *testing.T) *sites {
	t.Helper()
	l := newLabOf(t, 5)
	if l == nil {
		return nil
	}
	l.Timeout, l.Pause = 15*time.Minute, 2*time.Second
	s := &sites{lab: l, lost: map[int64]bool{},
		north: &site{name: "north", vip: virtualIP, hosts: l.hosts[:2]},
		south: &site{name: "south", vip: secondVirtualIP, hosts: l.hosts[2:]}}
	s.north.other, s.south.other = s.south, s.north
	l.silenceDeadHosts()
	for _, c := range []*site{s.north, s.south} {
		l.installCluster(c.name+".xml", c.vip, c.hosts)
	}
	l.run(fmt.Sprintf(`cp %s/{north,south}.xml .; echo %s >password
		sed -i 's/^datastorage_threshold_value_check.*/datastorage_threshold_value_check = 99/' /opt/huawei/data/cmserver/cm_server/cm_server.conf
		%s`, l.Dir, drPassword, startCM), l.hosts...)
	l.run(shopData, s.awaitRoles(s.north, asPrimary))
	s.awaitRoles(s.south, asPrimary)
	l.app = l.StartWriter("the application", &eitherSite{Client: l.client(s.north.vip), other: l.client(s.south.vip)}, 100*time.Millisecond, 4*time.Second)
	return s
}

// silenceDeadHosts gives each host permanent ARP entries for the others. A connection to a dead host
// then times out, as it does across routers, instead of failing with "no route to host".
func (l *lab) silenceDeadHosts() {
	l.Helper()
	var script strings.Builder
	for _, h := range l.hosts {
		mac := strings.TrimSpace(l.run(`ip -br link show eth0 | awk '{print $3}'`, h))
		fmt.Fprintf(&script, "sudo ip neighbour replace %s lladdr %s dev eth0 nud permanent\n", h.Addr, mac)
	}
	l.run(script.String(), l.hosts...)
}

// eitherSite is a client that tries the other site's virtual IP address after each failure.
type eitherSite struct {
	testbed.Client
	other testbed.Client
}

func (c *eitherSite) Insert(ctx context.Context, n int64) (testbed.Ack, error) {
	ack, err := c.Client.Insert(ctx, n)
	if err != nil {
		c.Close()
		c.Client, c.other = c.other, c.Client
	}
	return ack, err
}

const (
	gsql = "gsql -X -q -At -v ON_ERROR_STOP=1 -d "
	// shopData creates the user for replication, and objects that a copy or a promotion could lose.
	shopData = gsql + `postgres <<-END
		CREATE USER dr_user WITH REPLICATION PASSWORD '` + drPassword + `';
		CREATE TABLESPACE fast RELATIVE LOCATION 'fast';
		CREATE DATABASE shop;
		END
		` + gsql + `shop <<-END
		CREATE SEQUENCE ids;
		CREATE TABLE plain (id int PRIMARY KEY, note text) TABLESPACE fast;
		CREATE TABLE parts (id int, note text) PARTITION BY RANGE (id) (PARTITION low VALUES LESS THAN (500), PARTITION high VALUES LESS THAN (MAXVALUE));
		CREATE TABLE columnar (id int, note text) WITH (orientation = column);
		CREATE TABLE pending (id int);
		INSERT INTO plain SELECT -n, md5(n::text) FROM generate_series(1, 1000) n;
		INSERT INTO parts SELECT -id, note FROM plain;
		INSERT INTO columnar SELECT * FROM plain;
		BEGIN; INSERT INTO pending VALUES (1); PREPARE TRANSACTION 'order-1';
		END`
	// shopChange changes each table. It prints the prepared transactions and the sequence's next value.
	shopChange = gsql + `shop <<-END
		INSERT INTO plain VALUES (nextval('ids'), now());
		INSERT INTO columnar SELECT * FROM plain WHERE id = currval('ids');
		UPDATE parts SET note = md5(note) WHERE id % 7 = 0;
		SELECT (SELECT string_agg(gid, ',') FROM pg_prepared_xacts) || ' ' || currval('ids');
		END`
	shopDigest = gsql + `shop -c "SELECT count(*), md5(string_agg(id || note, '' ORDER BY id, note))
		FROM (SELECT * FROM plain UNION ALL SELECT * FROM parts UNION ALL SELECT * FROM columnar)"`
)

// running returns the hosts that have power.
func (c *site) running() []*host {
	return slices.DeleteFunc(slices.Clone(c.hosts), func(h *host) bool { return h.first == nil })
}

// The role of the server that leads a site.
const (
	asPrimary = "Primary"
	asStandby = "Main Standby"
)

// awaitRoles waits until CM reports one server in the role, and the servers of all running hosts as
// healthy. Only a primary may have the site's virtual IP address. It returns that server's host.
func (s *sites) awaitRoles(c *site, role string) (leader *host) {
	s.Helper()
	s.Await(fmt.Sprintf("CM of %s to report a %s", c.name, role), func() error {
		out, _ := s.try(c.running()[0], "cm_ctl query -Cv") // the exit status is unreliable
		status, err := opengauss.ParseClusterStatus(out)
		if err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		var leaders []*host
		for i, d := range status.Datanodes {
			if c.hosts[i].first != nil && fmt.Sprint(d.State) != "Normal" {
				return fmt.Errorf("the server on %s is not healthy: %s", c.hosts[i].Name, out)
			}
			if fmt.Sprint(d.Role) == role {
				leaders = append(leaders, c.hosts[i])
			}
		}
		if len(leaders) != 1 {
			return fmt.Errorf("%d servers have the role: %s", len(leaders), out)
		}
		leader = leaders[0]
		for _, h := range c.running() {
			out, err := s.try(h, "ip -o address show to "+c.vip)
			if want := h == leader && role == asPrimary; err != nil || (out != "") != want {
				return fmt.Errorf("%s shows the virtual IP address as %q, but should have it: %t; %v", h.Name, out, want, err)
			}
		}
		return nil
	})
	return leader
}

// sdrCommand returns a gausskit sdr command for a site. The arguments may replace --partner-xml by --lost.
func sdrCommand(c *site, args string) string {
	if !strings.Contains(args, "--lost") {
		args += " --partner-xml " + c.other.name + ".xml"
	}
	return "gausskit sdr " + args + " -X " + c.name + ".xml"
}

// task runs a task that must succeed.
func (s *sites) task(c *site, args string) {
	s.Helper()
	began := s.Now()
	s.Log(s.run(sdrCommand(c, args+" --yes"), c.running()[0]))
	s.Note("RESULT %s on %s took %v", args, c.name, (s.Now() - began).Round(time.Second))
}

// refused runs a task that must be refused with a message that matches a pattern.
func (s *sites) refused(c *site, args, pattern string) {
	s.Helper()
	out := s.run(sdrCommand(c, args+" --yes --time-out 90")+" || echo exit status $?", c.running()[0])
	if !regexp.MustCompile(pattern + "(?s:.*)exit status 3\n$").MatchString(out) {
		s.Fatalf("%s on %s was not refused with %q:\n%s", args, c.name, pattern, out)
	}
}

// interrupt kills a task as soon as it has printed a text.
func (s *sites) interrupt(c *site, args, text string) {
	s.Helper()
	s.Log(s.run(fmt.Sprintf(`: >task.log; %s >task.log 2>&1 & pid=$!
		until grep -q ' s  %s' task.log; do kill -0 $pid || { cat task.log; exit 1; }; sleep 0.2; done
		kill -9 $pid; cat task.log`, sdrCommand(c, args+" --yes"), text), c.running()[0]))
}

// agree checks that gs_sdr and gausskit print the same query for a site, with the given status. They
// measure RPO and RTO at different times, so only the presence of these figures is compared.
func (s *sites) agree(state string, c *site, args string, want gssdr.Status) {
	s.Helper()
	varying := regexp.MustCompile(`[0-9a-f]{32}|'[0-9]+'`)
	h := c.running()[0]
	theirs, ours := s.run("gs_sdr -t query", h), s.run(sdrCommand(c, "-t query "+args), h)
	if *capture != "" {
		s.WriteFile(filepath.Join(*capture, state+".gs_sdr_t_query.txt"), theirs, 0o644)
	}
	answer, err := gssdr.ParseAnswer(theirs)
	if err != nil || answer.Status != want || varying.ReplaceAllString(ours, "N") != varying.ReplaceAllString(theirs, "N") {
		s.Errorf("%s: want the status %s on %s (%v), but gs_sdr prints\n%s\nand gausskit prints\n%s", state, want, c.name, err, theirs, ours)
	}
}

// paired checks the state of both sites after a task that leaves primary as the primary site.
func (s *sites) paired(event string, primary *site) {
	s.Helper()
	leader := s.awaitRoles(primary, asPrimary)
	s.awaitRoles(primary.other, asStandby)
	s.sameData(event, leader, slices.Concat(primary.running(), primary.other.running()))
	const slots = gsql + `postgres -c "SELECT slot_name FROM pg_get_replication_slots() WHERE slot_name LIKE '%hadr'"`
	if left := s.run(slots, primary.other.running()...); left != "" {
		s.Errorf("%s: the standby site retains WAL for %s", event, left)
	}
	s.agree("primary", primary, "", gssdr.StatusArchive)
	s.agree("standby", primary.other, "", gssdr.StatusRecovery)
}

// sameData changes the data on the primary. It then checks that the hosts have the same data, and
// every acknowledged row.
func (s *sites) sameData(event string, primary *host, hosts []*host) {
	s.Helper()
	gap, _ := s.measure()
	var prepared string
	last := s.sequence
	out := s.run(shopChange, primary)
	if _, err := fmt.Sscan(out, &prepared, &s.sequence); err != nil || prepared != "order-1" || s.sequence <= last {
		s.Errorf("%s: the prepared transactions and the sequence are %q, want order-1 and more than %d", event, out, last)
	}
	digest, acks := s.run(shopDigest, primary), s.app.Ledger.Snapshot()
	for _, h := range hosts {
		s.awaitOutput(h, shopDigest, digest)
		s.awaitRows(h, acks)
	}
	s.Note("RESULT %s: longest gap %v; %d acknowledged rows, %d lost by failovers", event, gap, len(acks), len(s.lost))
}

// awaitRows waits until a host has the rows, except those that a failover has lost.
func (s *sites) awaitRows(h *host, acks []testbed.Ack) {
	s.Helper()
	s.Await("the acknowledged rows on "+h.Name, func() error {
		if missing := s.missingRows(h, acks); len(missing) > 0 {
			return fmt.Errorf("the rows %v are missing", missing)
		}
		return nil
	})
}

func (s *sites) missingRows(h *host, acks []testbed.Ack) (missing []int64) {
	s.Helper()
	rows := s.Rows(s.client(h.Addr))
	for _, a := range acks {
		if _, found := slices.BinarySearch(rows, a.N); !found && !s.lost[a.N] {
			missing = append(missing, a.N)
		}
	}
	return missing
}

// failOver calls f, which must make a site the primary site. Only rows that the site had not received
// before may be lost.
func (s *sites) failOver(event string, to *site, f func()) {
	s.Helper()
	safe := s.app.Ledger.Snapshot()
	for _, h := range to.running() {
		s.awaitRows(h, safe)
	}
	f()
	leader := s.awaitRoles(to, asPrimary)
	for _, n := range s.missingRows(leader, s.app.Ledger.Snapshot()[len(safe):]) {
		s.lost[n] = true
	}
	s.sameData(event, leader, to.running())
}
