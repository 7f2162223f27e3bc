// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

// TestAdoptsAServerWithAnotherSocket verifies that the engine adopts a server with a different
// socket directory. The server also lacks the engine's database user.
func TestAdoptsAServerWithAnotherSocket(t *testing.T) {
	m, ctx := newMachines(t, func(c *opengauss.Config) { c.Password = "" })[0], t.Context()
	if err := errors.Join(m.engine.Init(ctx), m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary})); err != nil {
		t.Fatal(err)
	}
	if m.engine.IsUnmanaged() {
		t.Error("the engine's own server counts as unmanaged")
	}
	m.cfg.RunDir, m.cfg.Password = m.cfg.DataDir+".new", "Gauss_123"
	e := m.newEngine()
	if o, err := e.Observe(ctx); err != nil || !o.Writable || !e.IsUnmanaged() {
		t.Fatalf("unmanaged: %v, %+v, %v; want a writable, unmanaged server", e.IsUnmanaged(), o, err)
	}
	for _, s := range [][3]string{{"wal_level", "logical", "hot_standby"}, {"max_wal_senders", "20", "16"}, {"listen_addresses", "*", m.cfg.Host}} {
		for i, value := range s[1:] {
			err := conf.Edit(ctx, filepath.Join(m.cfg.DataDir, "postgresql.conf"), func(f *conf.File) error { return f.Set(s[0], value) })
			if why := e.AdoptionConflict(); err != nil || (why != "") != (i == 0) {
				t.Errorf("%s = %s: conflict %q, %v; want a conflict: %t", s[0], value, why, err, i == 0)
			}
		}
	}
	if err := e.Promote(ctx, ha.PromoteSpec{Term: 1}); err != nil || e.IsUnmanaged() {
		t.Fatalf("unmanaged: %v, %v; want a managed server after the promotion", e.IsUnmanaged(), err)
	}
	await(t, "a login as the engines' user", func() bool {
		found, err := e.FindSource(ctx, []string{m.Upstream().Address})
		return err == nil && len(found) == 1
	})
	m.cfg.Port++
	if o, err := m.newEngine().Observe(ctx); err != nil || o.Answers || !strings.Contains(o.Problem, "runs on port") {
		t.Errorf("with the wrong port: %+v, %v", o, err)
	}
}

// TestOtherClusterLeavesNothingBehind verifies that the replication slots, channels and pg_hba.conf
// rules for another cluster are removed when that cluster's access is revoked or it is no longer
// configured.
func TestOtherClusterLeavesNothingBehind(t *testing.T) {
	c, ctx := newMachines(t, nil), t.Context()
	source, south := c[0], c[1:]
	servers := []string{south[0].Upstream().Address, south[1].Upstream().Address}
	source.cfg.Peers, source.cfg.OtherCluster = []opengauss.Peer{{Member: "spare", Host: "127.0.0.14", Port: 5432}}, servers
	source.engine = source.newEngine()
	if err := errors.Join(source.engine.Init(ctx), source.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary})); err != nil {
		t.Fatal(err)
	}
	spec := ha.SlotSpec{Primary: true, Members: []ha.MemberID{source.cfg.Member}}
	_, client := source.native()
	hasSlots := func(want ...string) {
		t.Helper()
		await(t, "the slots "+strings.Join(want, " "), func() bool {
			err := source.engine.KeepSlots(ctx, spec)
			slots, serr := client.Slots(ctx)
			return err == nil && serr == nil && slices.EqualFunc(slots, want, func(s opengauss.Slot, name string) bool { return s.Name == name })
		})
	}
	admits := func(want bool) {
		t.Helper()
		for _, name := range []string{"postgresql.conf", "pg_hba.conf"} {
			text, err := os.ReadFile(filepath.Join(source.cfg.DataDir, name))
			if err != nil || strings.Contains(string(text), south[1].cfg.Host) != want || !strings.Contains(string(text), "127.0.0.14") {
				t.Errorf("%s should admit the other cluster: %v; %v:\n%s", name, want, err, text)
			}
		}
	}
	for i, name := range []string{"a", "b"} { // each member takes a turn as the main standby
		m := south[i]
		m.cfg.Peers, m.cfg.OtherCluster = m.cfg.Peers[1:], []string{source.Upstream().Address}
		m.engine = m.newEngine()
		if err := m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: ha.Upstream{Address: source.Upstream().Address, As: "south/" + name}}); err != nil {
			t.Fatal(err)
		}
		m.streams(t)
		hasSlots("standby.south." + name)
		if err := m.engine.Stop(ctx, ha.StopFast); err != nil {
			t.Fatal(err)
		}
		hasSlots("standby.south." + name)
	}
	f, err := conf.Open(filepath.Join(source.cfg.DataDir, "postgresql.conf"))
	if err != nil {
		t.Fatal(err)
	}
	var expected []string
	for s := range f.Settings() {
		if strings.HasPrefix(s.Name, "cross_cluster_") && s.Value != "" && !strings.Contains(s.Value, "iscascade=true") {
			expected = append(expected, s.Value)
		}
	}
	if len(expected) != 1 {
		t.Errorf("the primary must expect one sender for the other cluster: %q", expected)
	}

	spec.Revoked = servers
	hasSlots()
	admits(false)
	source.engine = source.newEngine()
	if err := source.engine.SetSync(ctx, ha.SyncSet{}); err != nil {
		t.Fatal(err)
	}
	admits(false)

	spec.Revoked = nil
	hasSlots()
	admits(true)

	source.cfg.OtherCluster = nil
	if err := source.newEngine().SetSync(ctx, ha.SyncSet{}); err != nil {
		t.Fatal(err)
	}
	admits(false)
}

// TestCopyOfAnotherClusterTakesItsNodeName verifies that a copy of another cluster uses that
// cluster's node name. gs_ctl cannot copy a relative tablespace between clusters with different
// node names.
func TestCopyOfAnotherClusterTakesItsNodeName(t *testing.T) {
	c, ctx := newMachines(t, nil), t.Context()
	source, m := c[0], c[1]
	source.cfg.Peers, source.cfg.OtherCluster = source.cfg.Peers[1:], []string{m.Upstream().Address}
	m.cfg.Peers, m.cfg.OtherCluster = m.cfg.Peers[1:], []string{source.Upstream().Address}
	source.engine, m.engine = source.newEngine(), m.newEngine()
	if err := errors.Join(source.engine.Init(ctx), source.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary})); err != nil {
		t.Fatal(err)
	}
	spec := ha.RejoinSpec{Upstream: ha.Upstream{Address: source.Upstream().Address, As: "south/a"}, Copy: true}
	if err := errors.Join(m.engine.Rejoin(ctx, spec), m.engine.Stop(ctx, ha.StopFast)); err != nil {
		t.Fatal(err)
	}
	location := filepath.Join(filepath.Dir(m.cfg.DataDir), "tablespace")
	own, others := filepath.Join(location, "PG_9.2_201611171_dn_1"), filepath.Join(location, "PG_9.2_201611171_other_dn_1")
	links := filepath.Join(m.cfg.DataDir, "pg_tblspc")
	err := errors.Join(os.MkdirAll(own, 0o755), os.Mkdir(others, 0o755), os.MkdirAll(links, 0o777), os.Symlink(location, filepath.Join(links, "16400")),
		conf.Edit(ctx, filepath.Join(m.cfg.DataDir, "postgresql.conf"), func(f *conf.File) error { return f.Set("pgxc_node_name", "dn_1") }))
	if err := errors.Join(err, m.engine.Rejoin(ctx, spec)); err != nil {
		t.Fatal(err)
	}
	if name, err := inForce(ctx, m, "pgxc_node_name"); err != nil || name != "gausskit" {
		t.Errorf("the copy's node name is %q: %v", name, err)
	}
	if left, err := filepath.Glob(filepath.Join(location, "*")); err != nil || !slices.Equal(left, []string{others}) {
		t.Errorf("the tablespace's location has %q: %v", left, err)
	}
}
