// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package install_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/version"
	"github.com/gausskit/gausskit/test/fixture"
)

// run runs a command in dir, and returns its output.
func run(t *testing.T, dir string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), args[0], args[1:]...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("command %v failed: %v\n%s", cmd, err, out)
	}
	return strings.TrimSpace(string(out))
}

func expect(t *testing.T, output string, wants ...string) {
	t.Helper()
	for _, want := range wants {
		if !strings.Contains(output, want) {
			t.Errorf("the output lacks %q:\n%.2000s", want, output)
		}
	}
}

// TestInstall installs the last commit, so it also finds files that were never added to Git. The
// package reuses the installed program, because a build without cgo cannot use the tests' build cache.
func TestInstall(t *testing.T) {
	fixture.Programs(t, "git", "dpkg")
	fixture.Postgres(t)
	repository, err := filepath.Abs("../..")
	if err == nil {
		_, err = os.Stat(repository + "/.git")
	}
	if err != nil {
		longtest.Missing(t, "a Git clone: %v", err)
	}
	t.Setenv("GAUSSHOME", "")
	t.Setenv("PATH", os.Getenv("PATH")+":/usr/sbin:/sbin") // dpkg requires these
	dir := fixture.Dir(t)
	clone, installed := dir+"/clone", dir+"/bin/gausskit"
	run(t, dir, "git", "clone", "--depth=1", "file://"+repository, clone)
	run(t, clone, "env", "GOBIN="+filepath.Dir(installed), "go", "install", "./cmd/gausskit")
	run(t, clone, "env", "PROGRAM="+installed, "DIST="+dir, "packaging/build")
	if err := os.RemoveAll(clone); err != nil {
		t.Fatal(err)
	}

	t.Run("git", func(t *testing.T) {
		expect(t, run(t, dir, installed, "version"), "v"+version.Next())
		expect(t, run(t, dir, installed, "demo", "--failover", "--simulated"), "SIMULATED", "has all 10 rows")
	})
	t.Run("rpm", func(t *testing.T) {
		if _, err := exec.LookPath("rpm"); err != nil {
			t.Skipf("needs rpm: %v", err)
		}
		packages, err := filepath.Glob(dir + "/*.rpm")
		if len(packages) != 1 {
			t.Fatalf("got the packages %q, %v, want one", packages, err)
		}
		// An empty database provides nothing, so this fails if the package has any dependency.
		root := dir + "/rpmroot"
		run(t, dir, "rpm", "--dbpath", root, "--install", "--test", "--noscripts", packages[0])
		expect(t, run(t, dir, "rpm", "--dbpath", root, "--query", "--list", "--package", packages[0]), "/usr/bin/gausskit", "/usr/share/gausskit/gausskit-stop")
	})
	t.Run("deb", func(t *testing.T) {
		packages, err := filepath.Glob(dir + "/*.deb")
		if len(packages) != 1 {
			t.Fatalf("got the packages %q, %v, want one", packages, err)
		}
		built, releases := run(t, dir, "dpkg-deb", "--field", packages[0], "Version"), version.Releases()
		run(t, dir, "dpkg", "--compare-versions", built, "gt", "0.0.0~20261231") // the last package without a number
		run(t, dir, "dpkg", "--compare-versions", built, "gt", releases[len(releases)-1].Version)
		run(t, dir, "dpkg", "--compare-versions", built, "lt", version.Next())

		// An existing state directory keeps its owner, so the installation needs no privileges.
		root := dir + "/root"
		run(t, dir, "mkdir", "-p", root+"/var/lib/dpkg", root+"/var/lib/gausskit")
		run(t, dir, "dpkg", "--root="+root, "--log="+dir+"/dpkg.log", "--force-not-root", "--force-script-chrootless", "--path-include=*", "--install", packages[0])
		expect(t, run(t, root, "cat", "usr/share/doc/gausskit/THIRD-PARTY-LICENSES"), "go.etcd.io/etcd/server/v3", "github.com/jackc/pgx/v5", "The Go Authors")
		expect(t, run(t, root, "grep", "-E", "^(After|RequiresMountsFor|ExecReload|OOMScoreAdjust|Environment)=", "usr/lib/systemd/system/gausskit-member.service"),
			"remote-fs.target", "/var/lib/gausskit", "member --check", "OOMScoreAdjust=-900", "PG_OOM_ADJUST_VALUE=0")
		expect(t, run(t, dir, root+"/usr/bin/gausskit", "demo", "--failover"), "Starting three members", "has all 10 rows", "has rejoined")
	})
}
