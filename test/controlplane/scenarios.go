// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package controlplane

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/sdr"
)

const (
	scenarioTimeout = 20 * time.Minute // enough for real servers on a slow machine
	writeTimeout    = 5 * time.Second
)

// Table is a client's table of numbered rows.
type Table struct {
	Insert func(ctx context.Context, row int64) error
	Rows   func(ctx context.Context) ([]int64, error)
}

// Cluster is a running cluster, either real or simulated.
type Cluster struct {
	Admin   *ha.Admin
	Members int
	Table   Table // on whichever member accepts writes

	PowerOff, Boot func(ha.MemberID)
}

// scenario remembers which writes were acknowledged.
type scenario struct {
	*testing.T
	ctx   context.Context
	last  int64
	acked []int64
}

func newScenario(t *testing.T) *scenario {
	ctx, cancel := context.WithTimeout(t.Context(), scenarioTimeout)
	t.Cleanup(cancel)
	return &scenario{T: t, ctx: ctx}
}

func (s *scenario) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *scenario) insert(table Table) error {
	ctx, cancel := context.WithTimeout(s.ctx, writeTimeout)
	defer cancel()
	s.last++
	err := table.Insert(ctx, s.last)
	if err == nil {
		s.acked = append(s.acked, s.last)
	}
	return err
}

// commit waits until a write is acknowledged, and checks that all earlier ones still exist.
func (s *scenario) commit(table Table, when string) {
	s.Helper()
	s.must(retry(s.ctx, func() error { return s.insert(table) }))
	var rows []int64
	s.must(retry(s.ctx, func() (err error) {
		rows, err = table.Rows(s.ctx)
		return err
	}))
	if slices.ContainsFunc(s.acked, func(row int64) bool { return !slices.Contains(rows, row) }) {
		s.Fatalf("the rows %s are %v, want at least %v", when, rows, s.acked)
	}
}

// healthy waits for a healthy cluster, and commits a row there.
func (s *scenario) healthy(c Cluster, when string) ha.ClusterStatus {
	s.Helper()
	status, err := AwaitHealthy(s.ctx, c.Admin, c.Members)
	s.must(err)
	s.commit(c.Table, when)
	return status
}

// Failover loses the primary's host. Another member must take over without losing a write, and the old
// primary must return as a standby. A streaming cluster needs a synchronous standby for that.
func Failover(t *testing.T, c Cluster) {
	s := newScenario(t)
	before := s.healthy(c, "at the start")
	c.PowerOff(before.Primary)
	after, err := AwaitSuccessor(s.ctx, c.Admin, before.Primary)
	s.must(err)
	if after.Term <= before.Term || after.Reign.Loss.Kind != ha.LossSafe {
		t.Errorf("term %d after %d has the loss %v, want a later term without loss", after.Term, before.Term, after.Reign.Loss)
	}
	if after.Settings.Arbitration == ha.ArbitrationStorage && after.Reign.Fenced != ha.FenceStorage {
		t.Errorf("the old primary's fencing is %v, want %v", after.Reign.Fenced, ha.FenceStorage)
	}
	s.commit(c.Table, "after the failover")

	c.Boot(before.Primary)
	if end := s.healthy(c, "after the old primary's return"); end.Primary != after.Primary {
		t.Errorf("the primary is %s after the return of %s, want %s", end.Primary, before.Primary, after.Primary)
	}
}

// MinorityProcedure loses two hosts of a DCF group of three, continues on the third, and returns to
// normal mode.
func MinorityProcedure(t *testing.T, c Cluster) {
	s := newScenario(t)
	before := s.healthy(c, "at the start")
	followers := slices.DeleteFunc(before.Members, func(m ha.MemberReport) bool { return m.Name == before.Primary })
	lost, last := []ha.MemberID{followers[0].Name, before.Primary}, followers[1].Name
	c.PowerOff(lost[0])
	s.commit(c.Table, "without a follower") // the last member must acknowledge this row, so it has them all
	c.PowerOff(lost[1])
	if s.insert(c.Table) == nil {
		t.Fatal("a write was acknowledged without a majority")
	}

	survivor, err := RunWithout(s.ctx, c.Admin, lost)
	s.must(err)
	if survivor != last {
		t.Errorf("the survivor is %s, want %s", survivor, last)
	}
	s.commit(c.Table, "in minority mode")
	_, err = await(s.ctx, c.Admin, "minority mode", func(now ha.ClusterStatus) bool {
		return now.Group.Leader == last && now.Group.Mode == ha.RunMinority
	})
	s.must(err)

	for _, name := range lost {
		c.Boot(name)
	}
	s.must(ReturnToNormal(s.ctx, c.Admin))
	if end := s.healthy(c, "in normal mode"); end.Group.Mode != ha.RunNormal || !end.Group.Majority {
		t.Errorf("the group at the end is %+v, want a majority in normal mode", *end.Group)
	}
}

// WriteInDoubt loses both followers of a DCF group of three while a client writes. The double and the real
// servers must give the same result at each step. The store must not run on the lost hosts.
func WriteInDoubt(t *testing.T, c Cluster) {
	s := newScenario(t)
	expect := func(step string, got, want any) {
		t.Helper()
		t.Logf("%s: %v", step, got)
		if got != want {
			t.Errorf("%s: got %v, want %v", step, got, want)
		}
	}
	before := s.healthy(c, "at the start")
	var lost []ha.MemberID
	for _, m := range before.Members {
		if m.Name != before.Primary {
			lost = append(lost, m.Name)
			c.PowerOff(m.Name)
		}
	}
	expect("a write just after the loss of the majority", s.outcome(c.Table), writeInDoubt)
	doubtful := s.last

	_, err := c.Admin.SetRunMode(s.ctx, ha.RunModeSpec{Mode: ha.RunMinority})
	expect("minority mode without a list of stopped servers is refused", errors.As(err, new(*ha.RefusedError)), true)
	survivor, err := RunWithout(s.ctx, c.Admin, lost)
	expect("the error of the first request for minority mode", err, nil)
	expect("the survivor is the old leader", survivor == before.Primary, true)
	s.commit(c.Table, "in minority mode")
	rows, err := c.Table.Rows(s.ctx)
	s.must(err)
	expect("the row in doubt exists", slices.Contains(rows, doubtful), true)
	expect("a write in minority mode", s.outcome(c.Table), writeAcknowledged)

	for _, name := range lost {
		c.Boot(name)
	}
	expect("the error of the return to normal mode", ReturnToNormal(s.ctx, c.Admin), nil)
	s.acked = append(s.acked, doubtful) // a client has seen it
	expect("the mode at the end", s.healthy(c, "in normal mode").Group.Mode, ha.RunNormal)
}

// The outcomes of a write, as a client sees them.
const (
	writeAcknowledged = "acknowledged"
	writeRefused      = "failed at once"
	writeInDoubt      = "waited, and then failed"
)

func (s *scenario) outcome(table Table) string {
	began := time.Now()
	switch err := s.insert(table); {
	case err == nil:
		return writeAcknowledged
	case time.Since(began) < time.Second:
		return writeRefused
	}
	return writeInDoubt
}

// FileAccess publishes a file in the volume group "data", and reads it after a crash of the server.
func FileAccess(t *testing.T, client *dss.Client, kill, restart func()) {
	s := newScenario(t)
	const path = "+data/config/current"
	content := bytes.Repeat([]byte("second version\n"), 1000)
	if err := Publish(s.ctx, client, path, content); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("Publish without the directory = %v, want ErrNotExist", err)
	}
	s.must(client.Mkdir(s.ctx, "+data/config"))
	s.must(Publish(s.ctx, client, path, []byte("first version\n")))
	s.must(Publish(s.ctx, client, path, content))

	kill()
	if _, err := client.Stat(s.ctx, path); !errors.Is(err, dss.ErrUnreachable) {
		t.Errorf("Stat without a server = %v, want ErrUnreachable", err)
	}
	restart()
	if got, err := fs.ReadFile(client.FS(), path[1:]); err != nil || !bytes.Equal(got, content) {
		t.Errorf("ReadFile = %d bytes, %v; want the %d of the second version", len(got), err, len(content))
	}
	if entries, err := client.ReadDir(s.ctx, "+data/config"); err != nil || len(entries) != 1 {
		t.Errorf("ReadDir = %v, %v; want only the published file", entries, err)
	}
}

// Site is an independent cluster, with a table on whichever of its servers accepts writes.
type Site struct {
	sdr.Site
	Table Table
}

// SiteSwitchover makes the second site a standby of the first, and swaps their roles.
func SiteSwitchover(t *testing.T, first, second Site) {
	s := newScenario(t)
	s.commit(first.Table, "before the copy")
	s.must(Protect(s.ctx, first.Site, second.Site))
	s.commit(first.Table, "after the copy")
	if s.insert(second.Table) == nil {
		t.Error("the standby site has acknowledged a write")
	}

	status, err := SwapSites(s.ctx, first.Site, second.Site)
	s.must(err)
	if status.Primary != second.Name() || status.Standby != first.Name() {
		t.Errorf("the primary site is %q and the standby %q, want %s and %s", status.Primary, status.Standby, second.Name(), first.Name())
	}
	s.commit(second.Table, "after the switchover")
	if s.insert(first.Table) == nil {
		t.Error("the former primary site has acknowledged a write")
	}
}
