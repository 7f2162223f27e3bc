// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
)

// streamingMembers starts a primary and n-1 standbys.
func streamingMembers(t *testing.T, n int) cluster {
	t.Helper()
	c := newMembers(t, n)
	if err := c[0].engine.Start(t.Context(), ha.StartSpec{Mode: ha.StartPrimary}); err != nil {
		t.Fatal(err)
	}
	for _, m := range c[1:] {
		if err := m.engine.Rejoin(t.Context(), ha.RejoinSpec{Upstream: c[0].Upstream(), Copy: true}); err != nil {
			t.Fatal(err)
		}
		m.streams(t)
	}
	return c
}

func TestCopyReplacesDamagedData(t *testing.T) {
	c, ctx := streamingMembers(t, 2), t.Context()
	m := c[1]
	for name, damage := range map[string]func() error{
		"empty control file":   func() error { return os.Truncate(m.path("global/pg_control"), 0) },
		"missing control file": func() error { return os.Remove(m.path("global/pg_control")) },
		"missing WAL":          func() error { return os.RemoveAll(m.path("pg_xlog")) },
	} {
		if err := errors.Join(m.engine.Stop(ctx, ha.StopFast), damage(), m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: c[0].Upstream(), Copy: true})); err != nil {
			t.Fatalf("%s: cannot stop, damage and copy the data: %v", name, err)
		}
		m.streams(t)
	}
	if err := m.engine.SetAside(ctx); !errors.Is(err, ha.ErrCannotCopy) {
		t.Errorf("set aside under a running server: %v", err)
	}
	if err := errors.Join(m.engine.Stop(ctx, ha.StopFast), m.engine.SetAside(ctx), m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: c[0].Upstream()})); err != nil {
		t.Fatal(err)
	}
	m.streams(t)
	if kept, err := filepath.Glob(m.cfg.DataDir + ".run/replaced-*/global/pg_control"); len(kept) != 1 {
		t.Errorf("kept %v, %v; want len(kept) = 1", kept, err)
	}
}

func TestSurplusPermissionsAreRemoved(t *testing.T) {
	m := newMembers(t, 1)[0]
	if err := errors.Join(exec.Command("chmod", "-R", "g+rwX", m.cfg.DataDir).Run(), m.engine.Start(t.Context(), ha.StartSpec{Mode: ha.StartPrimary})); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]os.FileMode{"": 0o700, "global/pg_control": 0o600} {
		if info, err := os.Stat(m.path(name)); err != nil || info.Mode().Perm() != want {
			t.Errorf("mode of %s = %v, %v; want %v", m.path(name), info.Mode(), err, want)
		}
	}
}

// TestSlotOfARemovedMemberIsDropped verifies that a removed member's replication slot is dropped,
// even across a restart of the manager. The slot of a standby that was never a member is kept.
func TestSlotOfARemovedMemberIsDropped(t *testing.T) {
	c, ctx := streamingMembers(t, 3), t.Context()
	_, client := c[0].native()
	idle := func() (names []string) {
		slots, err := client.Slots(ctx)
		if err != nil {
			t.Fatal(err)
		}
		for _, s := range slices.DeleteFunc(slots, func(s opengauss.Slot) bool { return s.Active }) {
			names = append(names, s.Name)
		}
		return names
	}
	if err := errors.Join(c[1].engine.Stop(ctx, ha.StopFast), c[2].engine.Stop(ctx, ha.StopFast)); err != nil {
		t.Fatal(err)
	}
	for tick, end := time.Tick(20*time.Millisecond), time.Now().Add(time.Minute); len(idle()) < 2 && time.Now().Before(end); {
		<-tick
	}
	keeps := func(spec ha.SlotSpec, want ...string) {
		t.Helper()
		if err := c[0].newEngine().KeepSlots(ctx, spec); err != nil || !slices.Equal(idle(), want) {
			t.Errorf("%+v leaves %v, want %v: %v", spec, idle(), want, err)
		}
	}
	keeps(ha.SlotSpec{Primary: true, Members: []ha.MemberID{"m-1", "m-2"}, Keep: []ha.MemberID{"m-2"}}, "m-2", "m-3")
	keeps(ha.SlotSpec{Members: []ha.MemberID{"m-1"}}, "m-2", "m-3") // created before the server was promoted
	keeps(ha.SlotSpec{Primary: true, Members: []ha.MemberID{"m-1"}}, "m-3")
}
