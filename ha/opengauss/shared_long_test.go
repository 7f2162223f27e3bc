// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package opengauss_test

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/disk"
)

// TestSharedStorage runs three members on one volume, each with its own dssserver, gaussdb and
// agent. After a switchover, it kills the primary's dssserver, and the primary must recover. It
// then disconnects the primary's host from the store, and another member must take over. Writes
// from two members must never interleave. With real servers, the volumes are plain files that
// cannot fence a host, so the disconnected primary keeps running instead.
func TestSharedStorage(t *testing.T) {
	members := 3
	if realPrograms() {
		members = 2
	}
	c := share(t, members)
	first := c.status("a primary", whole).Primary
	ctx, cancel := context.WithTimeout(t.Context(), c.wait)
	defer cancel()
	answer, err := c.admin.Switchover(ctx, "")
	if err != nil || answer.Primary == first {
		t.Fatalf("switchover from %s: %+v, %v", first, answer, err)
	}
	lead := c.status("the new primary", whole).Primary

	pid, err := os.ReadFile(filepath.Join(c.hosts[lead].cfg.DSS.Home, "process", "dss.process"))
	if err != nil {
		t.Fatal(err)
	}
	n, err := strconv.Atoi(strings.TrimSpace(string(pid)))
	if err != nil {
		t.Fatal(err)
	}
	if err := syscall.Kill(n, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	c.status("the loss of dssserver to be seen", func(s ha.ClusterStatus) bool { return !whole(s) })
	lead = c.status("a primary after it", whole).Primary

	if realPrograms() {
		c.goesOn(lead)
		return
	}
	c.hosts[lead].link.Off.Store(true)
	next := c.status("another primary", func(s ha.ClusterStatus) bool { return s.Writable && s.Primary != lead }).Primary
	c.hosts[lead].link.Off.Store(false)
	c.status("the fenced member", func(s ha.ClusterStatus) bool { return whole(s) && s.Primary == next })

	v, err := disk.Read(c.volume)
	if err != nil {
		t.Fatal(err)
	}
	if len(v.Rows) != 4 { // more rows would mean two concurrent writers
		t.Errorf("primaries have written in %d turns, want 4: %v", len(v.Rows), v.Rows)
	}
}

// goesOn disconnects the primary's host from the store and checks that it still accepts writes.
func (c *sharers) goesOn(lead ha.MemberID) {
	c.t.Helper()
	c.hosts[lead].writes("first")
	c.hosts[lead].link.Off.Store(true)
	c.status("the silence to be seen", func(s ha.ClusterStatus) bool {
		return slices.ContainsFunc(s.Members, func(m ha.MemberReport) bool { return m.Name == lead && !m.Alive })
	})
	d := c.hosts[lead].writes("without the store")
	c.t.Logf("%s wrote after %v without the store", lead, d.Round(time.Millisecond))
	c.hosts[lead].link.Off.Store(false)
	c.status("the same primary", func(s ha.ClusterStatus) bool { return whole(s) && s.Primary == lead })
}
