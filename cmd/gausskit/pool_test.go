// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/respool"
)

// pool writes the files of two databases that share storage, and returns their directories.
func pool(t *testing.T) (root string, dirs []string) {
	t.Helper()
	root = t.TempDir()
	c := respool.Cluster{
		Name: "orders", Release: release.V700RC2, Data: "data", LockDir: root + "/lock", Groups: []respool.Group{{Name: "data", Volume: "/srv/pool/data", Size: 8 << 30}},
		Install: respool.Install{Home: "/opt/gauss", User: "gauss", Logs: "/srv/log", OS: "omm", Root: "/home/omm"},
	}
	for i := range 2 {
		c.Members = append(c.Members, respool.Member{
			Name: fmt.Sprintf("dn%d", i), Addr: netip.MustParseAddr("10.0.0.1"), Port: uint16(12000 + 100*i),
			DSSHome: fmt.Sprintf("%s/dss%d", root, i), DataDir: fmt.Sprintf("%s/dn%d", root, i),
		})
	}
	for _, n := range c.Site().Nodes {
		dirs = append(dirs, n.DSSHome, n.DataDir)
		for _, f := range []respool.File{n.Inst, n.VGs, n.Postgres, n.HBA} {
			write(t, f.Path, f.Text)
		}
	}
	return root, dirs
}

func TestLintOfSharedStorage(t *testing.T) {
	l := newLab(t)
	root, dirs := pool(t)
	lint := func() answer { return l.run(append([]string{"lint"}, dirs...)...) }
	lint().wants(t, exitDone, "dn1/postgresql.conf:12: ss_enable_ssl: \"off\": the interconnect is not encrypted")

	change := func(file, old, now string) {
		t.Helper()
		path := filepath.Join(root, file)
		text, err := os.ReadFile(path)
		if err != nil || !strings.Contains(string(text), old) {
			t.Fatalf("cannot find %q in %s (read error %v): %s", old, path, err, text)
		}
		write(t, path, strings.Replace(string(text), old, now, 1))
	}
	change("dss1/cfg/dss_inst.ini", "INST_ID=1", "INST_ID=0")
	change("dn1/postgresql.conf", "ss_dss_data_vg_name = '+data'", "ss_dss_data_vg_name = '+date'")
	change("dn0/postgresql.conf", "port = 12000", "port = 12020\nnosuch = 1")
	got := lint()
	got.wants(t, exitFound, "INST_ID: is 0, but ss_instance_id is 1", "the wrong host would be fenced", `"+date" is not a group in `)
	if n := strings.Count(got.out, "nosuch: "); n != 1 {
		t.Errorf("one mistake is reported %d times, want once:\n%s", n, got.out)
	}
	// An instance's ports are known only when its id is.
	change("dss1/cfg/dss_inst.ini", "INST_ID=0", "INST_ID=1")
	lint().wants(t, exitFound, "DMS listens on 12020, as does the database of dn0")
}

// TestLintOfFilesCopiedFromTwoHosts checks files that were copied from two machines that use the
// same paths.
func TestLintOfFilesCopiedFromTwoHosts(t *testing.T) {
	l := newLab(t)
	_, dirs := pool(t)
	root := t.TempDir()
	var copies []string
	for i, dir := range dirs {
		to := filepath.Join(root, fmt.Sprintf("host%d", i/2), []string{"dss", "data"}[i%2])
		if err := os.CopyFS(to, os.DirFS(dir)); err != nil {
			t.Fatal(err)
		}
		copies = append([]string{to}, copies...)
	}
	l.run(append([]string{"lint"}, copies...)...).wants(t, exitDone, "host0/data/postgresql.conf:12: ss_enable_ssl", "host1/data/postgresql.conf:12: ss_enable_ssl")
}
