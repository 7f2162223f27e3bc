// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/host/command"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestVolumeMountedUnderAProgramIsKept mounts a volume while a program waits for its backup, which it would
// then unpack by the data directory's path.
func TestVolumeMountedUnderAProgramIsKept(t *testing.T) {
	ctx, primary := newPrimary(t)
	backup := primary.backup(ctx, t, filepath.Join(tempDir(t), "backup"))
	for _, c := range []struct {
		name            string
		restore, parent bool
	}{{name: "copy"}, {name: "copy below the mount point", parent: true}, {name: "restore", restore: true}, {name: "restore below the mount point", restore: true, parent: true}} {
		t.Run(c.name, func(t *testing.T) {
			volume, m := newCopy(t, tempDir(t), "m2"), newMember(t, tempDir(t), "m2")
			volume.start(ctx, t)
			volume.commitRows(ctx, t, "only here", 20)
			testkit.Must(t, volume.engine.Stop(ctx, ha.StopFast))

			dir := m.cfg.DataDir
			run := []string{"/bin/sh", "-c", `touch "$1/began"; while [ -e "$1/began" ]; do sleep 0.1; done; sleep 2; cp -a "$0/." "$1"`, backup, dir}
			fill := func() error { return m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream()}) }
			m.cfg.FirstCopy = func(ctx context.Context, _ ha.Upstream) error {
				_, err := command.Cmd{Path: run[0], Args: run[1:], Env: os.Environ()}.Run(ctx)
				return err
			}
			if c.restore {
				m.cfg.Restore, fill = ha.Restore{Run: run}, func() error { return m.engine.Init(ctx) }
			}
			m.replaceEngine()
			done := make(chan error, 1)
			go func() { done <- fill() }()
			eventually(ctx, t, func() bool { return len(glob(t, dir, "began")) > 0 })
			if c.parent {
				mountOver(t, filepath.Dir(volume.cfg.DataDir), filepath.Dir(dir))
			} else {
				mountOver(t, volume.cfg.DataDir, dir)
			}
			expectError(t, "the first attempt", <-done, "was mounted or moved there")
			expectError(t, "the next attempt", fill(), "was replaced during an interrupted copy")

			testkit.Must(t, os.Remove(dir+".run/incomplete")) // as that error advises
			m.start(ctx, t)
			m.wantAnswer(ctx, t, "SELECT count(*)::text FROM rows WHERE key LIKE 'only here%'", "20")
			testkit.Must(t, m.engine.Stop(ctx, ha.StopFast))
		})
	}
}

func TestCopyWaitsForAVolumeOfFstab(t *testing.T) {
	if _, err := os.Stat("/etc/fstab"); err != nil {
		t.Skip("needs /etc/fstab")
	}
	onAnotherHost(t, func(ctx context.Context, _ *member, up ha.Upstream, _, digest string) {
		point, fstab := tempDir(t), filepath.Join(tempDir(t), "fstab")
		testkit.Must(t, os.WriteFile(fstab, []byte("/dev/sdb "+point+" ext4 nofail 0 2\n"), 0o644))
		mountOver(t, fstab, "/etc/fstab") // only this process has it
		m := newMember(t, point, "m2")
		expectError(t, "Rejoin", m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: up}), "is not mounted: "+point)
		expectError(t, "Init", m.engine.Init(ctx), "is not mounted: "+point)

		mountOver(t, tempDir(t), point)
		testkit.Must(t, m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: up}))
		m.streams(ctx, t)
		m.wantAnswer(ctx, t, bigDigest, digest)
		testkit.Must(t, m.engine.Stop(ctx, ha.StopFast))
	})
}

// shareTablespace gives a stopped instance a table of 500 rows, and puts its file at a path in another tablespace
// directory. It returns a function that checks the rows, given the file's present path.
func shareTablespace(ctx context.Context, t *testing.T, path string) (check func(path string)) {
	other, _ := otherInstance(ctx, t)
	other.start(ctx, t)
	other.exec(ctx, t, "CREATE TABLE theirs TABLESPACE s AS SELECT generate_series(1, 500) AS n")
	own := filepath.Join(other.cfg.DataDir, other.ask(ctx, t, "SELECT pg_relation_filepath('theirs')"))
	testkit.Must(t, errors.Join(other.engine.Stop(ctx, ha.StopFast), os.MkdirAll(filepath.Dir(path), 0o755), exec.Command("mv", own, path).Run()))
	return func(path string) {
		t.Helper()
		if out, err := exec.Command("cp", "-a", path, own).CombinedOutput(); err != nil {
			t.Fatalf("the other instance's file is lost: %s", out)
		}
		other.start(ctx, t)
		other.wantAnswer(ctx, t, "SELECT count(*) || ' ' || sum(n) FROM theirs", "500 125250")
	}
}

// TestRejoinKeepsAFileWithTheNameOfAnUpstreamRelation covers a relation that the member does not have yet.
func TestRejoinKeepsAFileWithTheNameOfAnUpstreamRelation(t *testing.T) {
	for name, spec := range map[string]ha.RejoinSpec{"copy": {Copy: true}, "rewind": {NoCopy: true}, "rewind_after_a_crash": {NoCopy: true}} {
		t.Run(name, func(t *testing.T) {
			onAnotherHost(t, func(ctx context.Context, m *member, up ha.Upstream, space, digest string) {
				primary := &member{t: t, cfg: m.cfg}
				primary.cfg.Member, primary.cfg.DataDir, primary.cfg.Port = up.Member, filepath.Join(filepath.Dir(m.cfg.DataDir), "m1"), portOf(t, up)
				primary.engine = primary.newEngine() // only for its connection string
				testkit.Must(t, m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: up}))
				primary.exec(ctx, t, "CREATE DATABASE inside TABLESPACE s")
				testkit.Must(t, primary.Write(ctx, "shared"))
				m.has(ctx, t, "shared")
				testkit.Must(t, m.engine.Detach(ctx))
				if !spec.Copy {
					testkit.Must(t, m.engine.Promote(ctx, ha.PromoteSpec{Term: 2}))
					m.exec(ctx, t, "CHECKPOINT", "DELETE FROM big WHERE i < 100")
					testkit.Must(t, m.engine.Stop(ctx, map[bool]ha.StopMode{true: ha.StopFast, false: ha.StopKill}[name == "rewind"]))
				}
				primary.exec(ctx, t, "CREATE TABLE newer TABLESPACE s AS SELECT generate_series(1, 7) AS n")
				file := primary.ask(ctx, t, "SELECT regexp_replace(pg_relation_filepath('newer'), '^pg_tblspc/[0-9]+/', '')")
				sameName := shareTablespace(ctx, t, filepath.Join(space, file))
				elsewhere := filepath.Join(space, "replaced-earlier/PG_11_201809051/1/16385")
				otherVersion := shareTablespace(ctx, t, elsewhere)
				testkit.Must(t, exec.Command("chown", "-R", "postgres", space).Run())

				spec.Upstream = up
				testkit.Must(t, errors.Join(m.engine.Rejoin(ctx, spec), primary.Write(ctx, "last")))
				m.has(ctx, t, "last")
				if left := glob(t, m.cfg.DataDir, "pg_wal", "00000002*"); len(left) > 0 {
					t.Errorf("the member still has %v, want no WAL of its own timeline", left)
				}
				m.wantAnswer(ctx, t, bigDigest, digest)
				m.wantAnswer(ctx, t, "SELECT sum(n)::text FROM newer", "28")
				m.execIn(ctx, t, "inside", "SELECT count(*) FROM pg_proc")
				aside := glob(t, space, "replaced-2*", "*", "*", "*")
				if spec.Copy { // it also keeps the files whose names the instances may share
					aside = glob(t, space, "replaced-2*", file)
				}
				if len(aside) != 1 || len(glob(t, space, "*")) != 3 {
					t.Fatalf("the tablespace has %v, with %v set aside, want only the other instance's file there", glob(t, space, "*"), aside)
				}
				sameName(aside[0])
				otherVersion(elsewhere)
			})
		})
	}
}

func portOf(t *testing.T, up ha.Upstream) int {
	address, err := netip.ParseAddrPort(up.Address)
	testkit.Must(t, err)
	return int(address.Port())
}

// TestProgramDoesNotSeeALateVolume lets a part of a program outlive the signal, and write by the data directory's path.
func TestProgramDoesNotSeeALateVolume(t *testing.T) {
	ctx, primary := newPrimary(t)
	shared := func(t *testing.T) string { // as all mounts are under systemd
		dir := tempDir(t)
		mountOver(t, dir, dir)
		testkit.Must(t, syscall.Mount("", dir, "", syscall.MS_SHARED, ""))
		testkit.Must(t, os.Chmod(dir, 0o777))
		return dir
	}
	for _, name := range []string{"copy", "restore"} {
		t.Run(name, func(t *testing.T) {
			m, volume, backups, other := newMember(t, shared(t), "m2"), tempDir(t), shared(t), tempDir(t)
			dir, share := m.cfg.DataDir, filepath.Join(backups, "share")
			testkit.Must(t, errors.Join(os.Chmod(volume, 0o777), os.Mkdir(share, 0o755), os.WriteFile(filepath.Join(other, "backup"), nil, 0o644)))
			const late = `touch "$1/began"; while [ ! -e "$1/go" ]; do sleep 0.1; done; cp "$1/share/backup" "$1/seen"; touch "$0/written" "$1/done"`
			run := []string{"/bin/sh", "-c", `setsid timeout 60 sh -c "$2" "$0" "$1" >/dev/null 2>&1 & sleep 60`, dir, backups, late}
			fill := func() error { return m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream()}) }
			m.cfg.FirstCopy = func(ctx context.Context, _ ha.Upstream) error {
				_, err := command.Cmd{Path: run[0], Args: run[1:], Env: os.Environ()}.Run(ctx)
				return err
			}
			if name == "restore" {
				m.cfg.Restore, fill = ha.Restore{Run: run}, func() error { return m.engine.Init(ctx) }
			}
			m.replaceEngine()
			done := make(chan error, 1)
			go func() { done <- fill() }()
			eventually(ctx, t, func() bool { return len(glob(t, backups, "began")) > 0 })
			mountOver(t, other, share)
			mountOver(t, volume, dir)
			expectError(t, "the attempt", <-done, "was mounted or moved there")
			testkit.Must(t, os.WriteFile(filepath.Join(backups, "go"), nil, 0o644))
			eventually(ctx, t, func() bool { return len(glob(t, backups, "done")) > 0 })
			if files := glob(t, volume, "*"); len(files) > 0 {
				t.Errorf("the volume has %v, want no file", files)
			}
			if len(glob(t, backups, "seen")) == 0 {
				t.Error("the program did not see a share that was mounted elsewhere during its run")
			}
		})
	}
}

// environmentOfThePackage returns the variables that the unit has after the first installation. It also
// checks that an upgrade adds none.
func environmentOfThePackage(t *testing.T) (variables []string) {
	root := t.TempDir()
	install := func() ([]byte, error) {
		cmd := exec.CommandContext(t.Context(), "/bin/sh", "../../packaging/postinstall")
		cmd.Env = append(os.Environ(), "DPKG_ROOT="+root)
		testkit.Must(t, cmd.Run())
		file := filepath.Join(root, "etc/default/gausskit-member")
		defer os.Remove(file)
		return os.ReadFile(file)
	}
	text, err := install()
	testkit.Must(t, err)
	if again, err := install(); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("an upgrade wrote the environment %q (error %v), want no file", again, err)
	}
	for line := range strings.Lines(string(text)) {
		if !strings.HasPrefix(line, "#") {
			variables = append(variables, strings.TrimSpace(line))
		}
	}
	return variables
}

// TestConfinedProgramCannotChangeALateVolume is like TestProgramDoesNotSeeALateVolume for a manager that may not
// create mount namespaces, and has the environment of the packaged unit. That manager is a second run of the test.
func TestConfinedProgramCannotChangeALateVolume(t *testing.T) {
	needPostgres(t)
	const baseVar = "GAUSSKIT_TEST_CONFINED"
	const late = `touch "$1/began"; while [ ! -e "$1/go" ]; do sleep 0.1; done
		echo new >"$0/kept"; rm "$0/kept"; mv "$0/kept" "$0/moved"; mkdir "$0/made"; touch "$0/written"; touch "$1/done"`
	if base := os.Getenv(baseVar); base != "" {
		ctx, m := testContext(t), newMember(t, base+"/host", "m2")
		m.cfg.Restore = ha.Restore{Run: []string{"/bin/sh", "-c", `setsid timeout 60 sh -c "$2" "$0" "$1" >/dev/null 2>&1 & sleep 60`, m.cfg.DataDir, base + "/signals", late}}
		if backup := os.Getenv(baseVar + "_BACKUP"); backup != "" {
			m.cfg.Restore.WALCommand = "none"
			m.cfg.Restore.Run = []string{"/bin/sh", "-c", `mkdir "$1/part" && cp -a "$0/." "$1/part" && mv "$1"/part/* "$1" && rmdir "$1/part"`, backup, m.cfg.DataDir}
			m.replaceEngine()
			testkit.Must(t, m.engine.Init(ctx))
			m.start(ctx, t)
			m.has(ctx, t, "in the backup")
			return
		}
		m.replaceEngine()
		expectError(t, "the restore", m.engine.Init(ctx), "was mounted or moved there")
		return
	}
	version, _, errno := unix.Syscall(unix.SYS_LANDLOCK_CREATE_RULESET, 0, 0, unix.LANDLOCK_CREATE_RULESET_VERSION)
	if _, err := exec.LookPath("setpriv"); err != nil || errno != 0 || version < 2 || os.Getuid() != 0 {
		t.Skip("needs root, setpriv and version 2 of Landlock")
	}
	defaults := environmentOfThePackage(t)
	manager := func(t *testing.T, more ...string) (base string, done chan error) {
		base, err := os.MkdirTemp("/var/tmp", "gk") // below /dev/shm, the confinement would deny the server its shared memory
		testkit.Must(t, errors.Join(err, os.Chmod(base, 0o755)))
		t.Cleanup(func() { testkit.Must(t, os.RemoveAll(base)) })
		for _, dir := range []string{"host", "signals", "disk", "disk/volume", "disk/volume/m2"} {
			testkit.Must(t, errors.Join(os.Mkdir(filepath.Join(base, dir), 0o777), os.Chmod(filepath.Join(base, dir), 0o777)))
		}
		name, _, _ := strings.Cut(t.Name(), "/")
		cmd := exec.CommandContext(t.Context(), "setpriv", "--bounding-set=-sys_admin", "--inh-caps=-sys_admin", os.Args[0], "-test.run=^"+name+"$")
		cmd.Env = append(append(os.Environ(), baseVar+"="+base), more...)
		cmd.Env = append(cmd.Env, defaults...)
		done = make(chan error, 1)
		go func() {
			out, err := cmd.CombinedOutput()
			if err != nil {
				err = fmt.Errorf("the manager: %w\n%s", err, out)
			}
			done <- err
		}()
		return base, done
	}
	for name, c := range map[string]struct{ volume, point string }{"at the data directory": {"disk/volume/m2", "host/m2"}, "above it": {"disk/volume", "host"}} {
		t.Run(name, func(t *testing.T) {
			ctx := testContext(t)
			base, done := manager(t)
			kept := filepath.Join(base, "disk/volume/m2/kept")
			testkit.Must(t, errors.Join(os.WriteFile(kept, []byte("old"), 0o666), os.Chmod(kept, 0o666)))
			eventually(ctx, t, func() bool { return len(done) > 0 || len(glob(t, base, "signals/began")) > 0 })
			mountOver(t, filepath.Join(base, c.volume), filepath.Join(base, c.point))
			testkit.Must(t, errors.Join(<-done, os.WriteFile(filepath.Join(base, "signals/go"), nil, 0o644)))
			eventually(ctx, t, func() bool { return len(glob(t, base, "signals/done")) > 0 })
			if text, _ := os.ReadFile(kept); string(text) != "old" || len(glob(t, filepath.Dir(kept), "*")) != 1 {
				t.Errorf("the volume has %v, and its file contains %q; want only that file, unchanged", glob(t, filepath.Dir(kept), "*"), text)
			}
		})
	}
	t.Run("and restores without one", func(t *testing.T) {
		ctx, primary := newPrimary(t)
		testkit.Must(t, primary.Write(ctx, "in the backup"))
		_, done := manager(t, baseVar+"_BACKUP="+primary.backup(ctx, t, filepath.Join(tempDir(t), "backup"), "-X", "fetch"))
		testkit.Must(t, <-done)
	})
}
