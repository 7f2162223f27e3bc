// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package respool_test

import (
	"context"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/respool"
)

// write creates a file and its parent directories.
func write(t *testing.T, name, text string, perm os.FileMode) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(name, []byte(text), perm); err != nil {
		t.Fatal(err)
	}
}

// installed writes the files of a cluster below root, and returns the input that Look needs to find
// them.
func installed(t *testing.T, root string) respool.Input {
	t.Helper()
	site := pool(root).Site()
	bare := respool.Site{Name: site.Name}
	for _, n := range site.Nodes {
		for _, f := range []respool.File{n.Inst, n.VGs, n.Postgres, n.HBA} {
			write(t, f.Path, f.Text, 0o600)
		}
		bare.Nodes = append(bare.Nodes, respool.Node{Name: n.Name, Host: n.Host, DSSHome: n.DSSHome, DataDir: n.DataDir, Env: n.Env, Init: n.Init})
	}
	write(t, root+"/app/bin/dsscmd", "#!/bin/sh\necho 'dsscmd (openGauss build 178d719a) compiled at 2026-11-21 09:54:09 Release (DSSTEST OFF)'\n", 0o700)
	write(t, root+"/app/lib/libclient.so", "", 0o600)
	for _, volume := range []string{"data", "log"} {
		write(t, root+"/dev/"+volume, "", 0o600)
		if err := os.Truncate(root+"/dev/"+volume, 8<<30); err != nil {
			t.Fatal(err)
		}
	}
	return respool.Input{Release: release.V700RC2, Sites: []respool.Site{bare}}
}

// TestLookInspectsTheLocalMachine inspects the local machine. The linter must report the machine's
// actual problems and leave few rules unevaluated.
func TestLookInspectsTheLocalMachine(t *testing.T) {
	root, err := os.MkdirTemp("", "pool") // the name of t.TempDir can exceed the 63 bytes of a volume's path
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(root) })
	in := installed(t, root)
	write(t, root+"/data/dn1/postmaster.opts", `/opt/bin/gaussdb "-D" "`+root+`/data/dn1" "-z" "cluster_standby"`+"\n", 0o600)
	seen, err := respool.Look(t.Context(), plan.Local{AnyHost: true}, in)
	if err != nil {
		t.Fatal(err)
	}
	if in.Sites[0].Nodes[0].Facts != nil || in.Sites[0].Test != nil {
		t.Error("the argument was changed")
	}
	n := seen.Sites[0].Nodes[1]
	data := n.Facts.Volumes[root+"/dev/data"]
	if n.RunMode != "cluster_standby" || seen.Sites[0].Test == nil || *seen.Sites[0].Test || n.HBA.Text == "" ||
		data.Size != 8<<30 || data.Owner != n.Facts.User || data.Block || data.Identity == "" || data.Identity == n.Facts.Volumes[root+"/dev/log"].Identity ||
		time.Since(n.Facts.Clock).Abs() > time.Minute || n.Facts.Ephemeral[0] == 0 {
		t.Errorf("inspected node lacks its run mode, HBA rules, clock or port range, the build kind, or the size, owner and identity of its data volume:\n%+v\n%+v", n, n.Facts)
	}
	r := respool.Lint(seen)
	var unjudged []string
	for _, u := range r.Unjudged {
		unjudged = append(unjudged, fmt.Sprintf("%d: %s", u.Rule, u.Needs))
	}
	if got := strings.Join(unjudged, ", "); got != "17: Facts.DMSTest, 19: Facts.APIs, 20: Site.DoubleMode" {
		t.Errorf("not judged: %s", got)
	}
	for _, f := range r.Errors() {
		if f.Rule != 2 || !strings.Contains(f.Reason, "not an address of this machine") { // 10.0.0.1 is not a local address
			t.Errorf("Lint reports %s, want only rule 2 for the foreign address", f)
		}
	}
	if len(r.Of(2)) == 0 {
		t.Error("the address of another machine is not found")
	}

	// A fault on the machine is found by inspection, although the files are unchanged.
	if err := os.Remove(root + "/dev/data"); err != nil {
		t.Fatal(err)
	}
	if err := os.Link(root+"/dev/log", root+"/dev/data"); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(root + "/app/lib/libclient.so"); err != nil {
		t.Fatal(err)
	}
	seen, err = respool.Look(t.Context(), plan.Local{AnyHost: true}, in)
	if err != nil {
		t.Fatal(err)
	}
	mustFind(t, seen, []string{"is the same device as that of group data", "libclient.so is not in the library search path"})
}

// spoken is an executor that returns scripted responses.
type spoken func(host string, script int) (plan.Result, error)

func (s spoken) Run(_ context.Context, host string, c plan.Command) (plan.Result, error) {
	script := 0
	if strings.Contains(c.Args[2], "word volume") {
		script = 1
	}
	return s(host, script)
}

// said formats a response as the inspection scripts do.
func said(words ...string) plan.Result {
	var b strings.Builder
	for i := 0; i < len(words); i += 2 {
		b.WriteString(words[i] + " " + base64.StdEncoding.EncodeToString([]byte(words[i+1])) + "\n")
	}
	return plan.Result{Stdout: []byte(b.String())}
}

// volumeHeader returns the header of a DSS volume.
func volumeHeader(group string) string {
	b := make([]byte, 512)
	binary.LittleEndian.PutUint32(b[4:], 0x12345679)
	binary.LittleEndian.PutUint32(b[140:], 0x5f3759df)
	copy(b[76:], group)
	return string(b)
}

// TestLookIdentifiesSharedDisks covers two hosts that see the same disk, one directly and one
// through multipath. A third host has a wrong clock and sees a different disk, which belongs to
// another volume group.
func TestLookIdentifiesSharedDisks(t *testing.T) {
	in := respool.Input{Release: release.V700RC2, Sites: []respool.Site{{Name: "orders"}}}
	for _, host := range []string{"h0", "h1", "h2"} {
		in.Sites[0].Nodes = append(in.Sites[0].Nodes, respool.Node{Name: "dn" + host[1:], Host: host, DSSHome: "/dss"})
	}
	disk := map[string][]string{
		"h0": {"identity", "naa.6001405AB\n", "part", "", "scsi", "yes", "header", volumeHeader("data")},
		"h1": {"identity", "mpath-36001405ab\n", "part", "", "scsi", "yes", "header", volumeHeader("data")},
		"h2": {"identity", "naa.6001405ff\n", "part", "2", "header", volumeHeader("old")},
	}
	exec := spoken(func(host string, script int) (plan.Result, error) {
		if script == 0 {
			clock := time.Now()
			if host == "h2" {
				clock = clock.Add(time.Hour)
			}
			return said("clock", fmt.Sprintf("%d.%%N", clock.Unix()), "user", "omm\n", "zone", "UTC +0000\n",
				"inst", "INST_ID="+host[1:]+"\nSTORAGE_MODE=SHARE_DISK\nLSNR_PATH=/dss\n", "vgs", "data:/dev/sdb\n"), nil
		}
		return said(append([]string{"network", "/dss", "volume", "/dev/sdb", "owner", "omm", "sectors", "41943040"}, disk[host]...)...), nil
	})
	seen, err := respool.Look(t.Context(), exec, in)
	if err != nil {
		t.Fatal(err)
	}
	if v := seen.Sites[0].Nodes[0].Facts.Volumes["/dev/sdb"]; v != (respool.Volume{Exists: true, Identity: "6001405ab",
		Size: 20 << 30, Owner: "omm", Block: true, Reserves: true, Group: "data"}) {
		t.Errorf("/dev/sdb = %+v, want block device 6001405ab of 20 GiB, owned by omm, with reservations and group data", v)
	}
	r := respool.Lint(seen)
	for rule, want := range map[respool.Rule]string{13: "network file system",
		14: "dn2: /dss/cfg/dss_vg_conf.ini:1: data: /dev/sdb is device 6001405ff partition 2", 16: "dn2", 27: "dn2: clock: differs by"} {
		if text := lines(r.Of(rule)); !strings.Contains(text, want) {
			t.Errorf("rule %d: no %q in %s", rule, want, text)
		}
	}
	for _, rule := range []respool.Rule{14, 16, 27} {
		if text := lines(r.Of(rule)); strings.Contains(text, "dn1:") {
			t.Errorf("rule %d reports %s, want nothing for dn1", rule, text)
		}
	}
}

// TestLookNamesTheFailedNode verifies that the error names the failed node and that the results
// from the other nodes are kept.
func TestLookNamesTheFailedNode(t *testing.T) {
	in := respool.Input{Release: release.V700RC2, Sites: []respool.Site{{Nodes: []respool.Node{
		{Name: "dn0", Host: "h1", DataDir: "/srv/dn0"}, {Name: "dn1", Host: "h2", DataDir: "/srv/dn1"}}}}}
	for _, test := range []struct {
		name string
		says plan.Result
		err  error
		want string
	}{
		{"connection", plan.Result{}, errCut, "respool: cannot inspect dn1: connection lost"},
		{"no shell", plan.Result{Exit: 127, Stderr: []byte("no sh\n")}, nil, "cannot inspect dn1: "},
		{"a greeting", plan.Result{Stdout: []byte("Welcome to h2\n")}, nil, `malformed output from the machine: "Welcome to h2"`},
		{"a file of root's", said("unreadable", "/x/postgresql.conf"), nil, "/x/postgresql.conf cannot be read"},
		{"no clock", said("clock", "now"), nil, "clock: "},
	} {
		seen, err := respool.Look(t.Context(), spoken(func(host string, _ int) (plan.Result, error) {
			if host == "h2" {
				return test.says, test.err
			}
			return said("postgres", "port = 1\n"), nil
		}), in)
		if err == nil || !strings.Contains(err.Error(), test.want) || test.err != nil && !errors.Is(err, test.err) {
			t.Errorf("%s: error = %v, want one with %q that wraps %v", test.name, err, test.want, test.err)
		}
		if seen.Sites[0].Nodes[0].Postgres != (respool.File{Path: "/srv/dn0/postgresql.conf", Text: "port = 1\n"}) {
			t.Errorf("%s: nothing of dn0", test.name)
		}
	}
}

// FuzzLook verifies that any response from a machine yields either an error or valid input for the
// linter.
func FuzzLook(f *testing.F) {
	f.Add(said("clock", "1.5", "inst", "INST_ID=0\n", "vgs", "data:/v\n", "ports", "1 2", "build", "x", "opts", "'").Stdout,
		said("volume", "/v", "owner", "omm", "sectors", "9", "identity", "x", "part", "1", "header", volumeHeader("data")).Stdout)
	f.Add([]byte("clock \n"), []byte("size MQ==\nheader AAAA\n"))
	f.Fuzz(func(t *testing.T, machine, volumes []byte) {
		in := respool.Input{Release: release.V700RC2, Sites: []respool.Site{{Nodes: []respool.Node{{Name: "dn0", DSSHome: "/dss", DataDir: "/dn0"}}}}}
		seen, err := respool.Look(t.Context(), spoken(func(_ string, script int) (plan.Result, error) {
			return plan.Result{Stdout: [][]byte{machine, volumes}[script]}, nil
		}), in)
		if err == nil && seen.Sites[0].Nodes[0].Facts == nil {
			t.Error("no error and no facts")
		}
		respool.Lint(seen)
	})
}
