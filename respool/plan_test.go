// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool_test

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/respool"
)

func runner(p plan.Plan, exec plan.Executor, store plan.Store) *plan.Runner {
	return &plan.Runner{
		Plan: p, Exec: exec, Store: store, Poll: 100 * time.Millisecond,
		Secret:  func(context.Context, string) (string, error) { return "Gauss@1234", nil },
		Confirm: func(context.Context, string) (bool, error) { return true, nil },
	}
}

// small returns a cluster description for in-memory machines, or for real files below root.
func small(root string) respool.Cluster {
	c := pool(root)
	c.Groups = slices.Clone(c.Groups)
	for i := range c.Groups {
		c.Groups[i].Size = 128 << 20
	}
	return c
}

func smallPair(root string) respool.Dual {
	d := pair(root)
	d.Primary = small(root)
	other := small(root + "/b")
	for i, m := range other.Members {
		m.Addr, m.Host, m.ShmKey = d.Standby.Members[i].Addr, "h2", 22
		other.Members[i] = m
	}
	other.Name, d.Standby = "orders2", other
	return d
}

// managedPair describes two clusters that are managed by nodes of package ha.
func managedPair(root string) respool.Dual {
	d := smallPair(root)
	d.Mode, d.Primary.Manager.Kind, d.Standby.Manager.Kind = respool.Stream, respool.ManagerNodes, respool.ManagerNodes
	return d
}

func plans(t *testing.T, root string) map[string]plan.Plan {
	t.Helper()
	sim := small(root)
	sim.Manager = respool.Manager{Kind: respool.ManagerSimulation, File: root + "/sim/cm_config.ini"}
	one, err := small(root).Plan()
	simulated, err2 := sim.Plan()
	two, err3 := smallPair(root).Plan()
	if err := errors.Join(err, err2, err3); err != nil {
		t.Fatal(err)
	}
	stopped := small(root)
	stopped.Manager.Kind = respool.ManagerNodes
	nodes, err := stopped.Plan()
	if err != nil {
		t.Fatal(err)
	}
	twoNodes, err := managedPair(root).Plan()
	if err != nil {
		t.Fatal(err)
	}
	return map[string]plan.Plan{"one": one, "simulated": simulated, "two": two, "stopped": nodes, "two-stopped": twoNodes}
}

func TestPrintedPlansAreValidScripts(t *testing.T) {
	shared := small("/srv/x")
	shared.Storage, shared.LockDir = respool.StorageShared, ""
	for i := range shared.Groups {
		shared.Groups[i].Size = 0
	}
	on, err := shared.Plan()
	if err != nil {
		t.Fatal(err)
	}
	all := plans(t, "/srv/x")
	all["shared"] = on
	all["two-5.0.3"], all["two-stream"] = otherPairs(t)
	for name, p := range all {
		golden(t, "plan-"+name+".golden", p.String())
		script, err := p.Shell()
		if err != nil {
			t.Fatal(err)
		}
		file := filepath.Join(t.TempDir(), "plan.sh")
		if err := os.WriteFile(file, []byte(script), 0o600); err != nil {
			t.Fatal(err)
		}
		for _, shell := range []string{"sh", "bash"} {
			if path, err := exec.LookPath(shell); err == nil {
				if out, err := exec.Command(path, "-n", file).CombinedOutput(); err != nil {
					t.Errorf("%s: %s rejects the syntax of the script: %v\n%s", name, shell, err, out)
				}
			}
		}
	}
}

// otherPairs returns two dual-cluster plans: one for a release that shares the log as a single
// file, and one for streaming.
func otherPairs(t *testing.T) (old, stream plan.Plan) {
	t.Helper()
	d := pair("/srv/x")
	d.Mode = respool.Stream
	stream, err := d.Plan()
	if err != nil {
		t.Fatal(err)
	}
	d = pair("/srv/x")
	for _, c := range []*respool.Cluster{&d.Primary, &d.Standby} {
		c.Release, c.Log, c.Groups = release.V503, "", c.Groups[:1]
	}
	d.Shared = &respool.SharedLog{Path: "/srv/x/dev/shared", Size: 64 << 30, PrimaryLock: "/srv/x/lock/p", StandbyLock: "/srv/x/lock/s"}
	if old, err = d.Plan(); err != nil {
		t.Fatal(err)
	}
	return old, stream
}

// TestStandbyClusterIsRebuilt verifies that a standby cluster that has already been built can be
// rebuilt from a new copy.
func TestStandbyClusterIsRebuilt(t *testing.T) {
	d := managedPair("/srv/x")
	first, err := d.Plan()
	again, err2 := d.CopyPlan()
	if err := errors.Join(err, err2); err != nil {
		t.Fatal(err)
	}
	w := &world{files: memory{}}
	if err := runner(first, w, new(plan.MemoryStore)).Run(t.Context()); err != nil {
		t.Fatal(err)
	}
	copied := d.Standby.Members[0].DataDir + "/built"
	for range 2 {
		w.files.remove(copied)
		if err := runner(again, w, new(plan.MemoryStore)).Run(t.Context()); err != nil {
			t.Fatal(err)
		}
		if _, ok := w.files.read(copied); !ok {
			t.Fatal("nothing was copied")
		}
	}
	if _, err := smallPair("/srv/x").CopyPlan(); !errors.Is(err, respool.ErrInvalid) {
		t.Errorf("clusters without managers: %v; want ErrInvalid", err)
	}
}

// TestServersWaitForTheAgent verifies that no server starts before the CM agent's socket exists.
func TestServersWaitForTheAgent(t *testing.T) {
	c := small("/srv/x")
	c.Manager.Socket = "/srv/x/app/bin/agent.socket"
	p, err := c.Plan()
	if err != nil {
		t.Fatal(err)
	}
	w := &world{files: memory{}}
	r := runner(p, w, new(plan.MemoryStore))
	err = r.Run(t.Context())
	if err == nil || !strings.Contains(err.Error(), "dssserver of dn0") || !strings.Contains(err.Error(), "CM's agent") {
		t.Errorf("without an agent: %v; want an error, the text \"dssserver of dn0\" and the text \"CM's agent\"", err)
	}
	w.files.write(c.Manager.Socket, "")
	if err := r.Run(t.Context()); err != nil {
		t.Error(err)
	}
}

// TestUndoLeavesNothing undoes the creation of a whole cluster and creates it again.
func TestUndoLeavesNothing(t *testing.T) {
	for _, name := range []string{"one", "stopped"} {
		w := &world{files: memory{}}
		r := runner(plans(t, "/srv/x")[name], w, new(plan.MemoryStore))
		if err := r.Run(t.Context()); err != nil {
			t.Fatal(err)
		}
		for path := range w.files {
			if up := strings.HasSuffix(path, "/up") || strings.HasSuffix(path, "/role"); up && name == "stopped" {
				t.Errorf("%s: a server runs: %s", name, path)
			}
		}
		if err := r.Undo(t.Context()); err != nil {
			t.Fatal(err)
		}
		for path := range w.files {
			if !strings.HasSuffix(path, "/") && !strings.Contains(path, ".files/") && !strings.HasSuffix(path, "/stable") {
				t.Errorf("%s: left: %s; want no temporary file", name, path)
			}
		}
		if err := r.Run(t.Context()); err != nil {
			t.Errorf("%s: Run after Undo failed: %v", name, err)
		}
	}
}

// onDisk installs the fake programs where a plan expects them.
func onDisk(t *testing.T, homes ...string) {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	for _, home := range homes {
		bin := filepath.Join(home, "bin")
		if err := os.MkdirAll(bin, 0o700); err != nil {
			t.Fatal(err)
		}
		for name := range fakes {
			if err := os.Symlink(self, filepath.Join(bin, name)); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// shortDir returns a directory whose path is short enough for a socket address.
func shortDir(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "rp")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	return dir
}

// TestRunsOnDisk runs a plan with real processes, both through the runner and as a shell script,
// and lints the resulting files.
func TestRunsOnDisk(t *testing.T) {
	t.Parallel()
	for _, how := range []string{"runner", "script"} {
		t.Run(how, func(t *testing.T) {
			t.Parallel()
			root := shortDir(t)
			onDisk(t, root+"/app")
			c := small(root)
			p, err := c.Plan()
			if err != nil {
				t.Fatal(err)
			}
			if how == "runner" {
				r := runner(p, plan.Local{AnyHost: true}, plan.FileStore{Path: root + "/progress"})
				r.Poll = 10 * time.Millisecond
				err = r.Run(t.Context())
			} else {
				err = runScript(t, p, root)
			}
			if err != nil {
				t.Fatal(err)
			}
			in := respool.Input{Release: c.Release, Sites: []respool.Site{c.Site()}}
			for j, n := range in.Sites[0].Nodes {
				n.Inst, n.VGs, n.Postgres, n.HBA = respool.File{}, respool.File{}, respool.File{}, respool.File{}
				if n, err = respool.ReadNode(os.DirFS("/"), n); err != nil {
					t.Fatal(err)
				}
				if !n.Inst.Given() || !n.VGs.Given() || !n.Postgres.Given() || !n.HBA.Given() {
					t.Errorf("files of %s were not found", n.Name)
				}
				in.Sites[0].Nodes[j] = n
			}
			if found := respool.Lint(in).Findings; len(found) > 0 {
				t.Errorf("found\n%s\nwant none", lines(found))
			}
		})
	}
}

func runScript(t *testing.T, p plan.Plan, root string) error {
	t.Helper()
	text, err := p.Shell()
	if err != nil {
		return err
	}
	file, secret := root+"/plan.sh", root+"/pw"
	if err := errors.Join(os.WriteFile(file, []byte(text), 0o700), os.WriteFile(secret, []byte("Gauss@1234\n"), 0o600)); err != nil {
		return err
	}
	cmd := exec.CommandContext(t.Context(), "sh", file)
	cmd.Dir = root
	cmd.Env = []string{"PATH=/usr/bin:/bin", "GAUSSKIT_LOCAL=yes", "GAUSSKIT_SECRET_initial_password=" + secret}
	cmd.Stdin = strings.NewReader("yes\n")
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Logf("%s", out)
	}
	return err
}
