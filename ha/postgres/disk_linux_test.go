// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/internal/engine/growth"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestStopOnAReadOnlyDisk covers a file system that the kernel has remounted read-only after a disk
// failure. The server counts as stopped even if its files cannot be removed.
func TestStopOnAReadOnlyDisk(t *testing.T) {
	ctx, m := newPrimary(t)
	m.observe(ctx, t)
	// Use a separate mount, so that the server has no files open for writing on it.
	dir := m.cfg.DataDir
	if err := syscall.Mount(dir, dir, "", syscall.MS_BIND, ""); err != nil {
		t.Skipf("cannot mount here: %v", err)
	}
	defer func() { testkit.Must(t, syscall.Unmount(dir, syscall.MNT_DETACH)) }()
	testkit.Must(t, syscall.Mount("", dir, "", syscall.MS_BIND|syscall.MS_REMOUNT|syscall.MS_RDONLY, ""))
	testkit.Must(t, m.engine.Stop(ctx, ha.StopKill))
	if o := m.observe(ctx, t); o.Running {
		t.Errorf("stopped: %+v; want no running server", o)
	}
}

// TestPrimaryOnAHungDiskIsReplaced covers a primary whose data directory is inaccessible, but whose
// server still responds from memory.
func TestPrimaryOnAHungDiskIsReplaced(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base, store := tempDir(t), memory.New()
	members := map[ha.MemberID]*member{"m1": newCopy(t, base, "m1"), "m2": newCopy(t, base, "m2")}
	for _, m := range members {
		m.manageWith(ctx, t, store, ha.Settings{TTL: 4 * time.Second, HangLimit: time.Second, Durability: ha.Durability{K: 1}})
	}
	admin := ha.NewAdmin(store, "c1", "test")
	var first ha.MemberID
	eventually(ctx, t, func() bool {
		s, err := admin.Status(ctx)
		testkit.Must(t, err)
		first = s.Primary
		return s.Writable && members[first].observe(ctx, t).Sync.K == 1
	})
	old := members[first]
	pid, err := old.pid()
	testkit.Must(t, err)
	away := old.cfg.DataDir + ".away"
	testkit.Must(t, os.Rename(old.cfg.DataDir, away))
	testkit.Must(t, os.Symlink(old.cfg.DataDir, old.cfg.DataDir)) // the symlink loop makes every access fail
	defer func() {
		testkit.Must(t, os.Remove(old.cfg.DataDir))
		testkit.Must(t, os.Rename(away, old.cfg.DataDir))
	}()
	eventually(ctx, t, func() bool {
		s, err := admin.Status(ctx)
		testkit.Must(t, err)
		return s.Writable && s.Primary != first
	})
	if err := syscall.Kill(pid, 0); err == nil {
		if text, err := os.ReadFile(fmt.Sprintf("/proc/%d/comm", pid)); err == nil {
			t.Errorf("the old server still runs: %s", text)
		}
	}
}

// TestVolumeThatIsNotMounted covers a data directory that is empty after a reboot because its
// volume is not mounted.
func TestVolumeThatIsNotMounted(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	primary, m := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	dir := m.cfg.DataDir
	testkit.Must(t, os.Rename(dir, dir+".image"))
	testkit.Must(t, os.Mkdir(dir, 0o700))
	if err := syscall.Mount("none", dir, "tmpfs", 0, "size=200m"); err != nil {
		t.Skipf("cannot mount here: %v", err)
	}
	mounted := true
	unmount := func() {
		if mounted {
			testkit.Must(t, syscall.Unmount(dir, syscall.MNT_DETACH))
		}
		mounted = false
	}
	defer unmount()
	if out, err := exec.Command("cp", "-a", dir+".image/.", dir).CombinedOutput(); err != nil {
		t.Fatalf("cp: %v: %s", err, out)
	}
	primary.start(ctx, t)
	m.follow(ctx, t, primary)
	testkit.Must(t, m.engine.Stop(ctx, ha.StopFast))
	unmount()
	if o := m.observe(ctx, t); o.Data != ha.DataUnknown || !strings.Contains(o.Problem, "not mounted") {
		t.Errorf("without its volume: %+v; want o.Data = DataUnknown and the text \"not mounted\"", o)
	}
	if err := m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream()}); err == nil || !strings.Contains(err.Error(), "not mounted") {
		t.Errorf("rejoin without its volume: %v", err)
	}
}

// TestServerWhoseVolumeIsElsewhere covers the case in which the volume is unmounted or mounted over
// while its server runs. The server keeps running, and no second one is started.
func TestServerWhoseVolumeIsElsewhere(t *testing.T) {
	needPostgres(t)
	for _, how := range []string{"unmounted", "mounted over"} {
		t.Run(how, func(t *testing.T) {
			ctx := testContext(t)
			m := newCopy(t, tempDir(t), "m1")
			dir := m.cfg.DataDir
			mount := func() {
				if err := syscall.Mount("none", dir, "tmpfs", 0, "size=200m"); err != nil {
					t.Skipf("cannot mount here: %v", err)
				}
			}
			unmount := func() { testkit.Must(t, syscall.Unmount(dir, syscall.MNT_DETACH)) }
			if how == "unmounted" {
				testkit.Must(t, os.Rename(dir, dir+".image"))
				testkit.Must(t, os.Mkdir(dir, 0o700))
				mount()
				if out, err := exec.Command("cp", "-a", dir+".image/.", dir).CombinedOutput(); err != nil {
					t.Fatalf("cp: %v: %s", err, out)
				}
				image, err := os.Stat(dir + ".image")
				testkit.Must(t, err)
				testkit.Must(t, errors.Join(os.Chown(dir, ownerOf(image), -1), os.Chmod(dir, 0o700)))
			}
			m.start(ctx, t)
			pid, err := m.pid()
			testkit.Must(t, err)
			if how == "unmounted" {
				unmount()
			} else {
				mount()
				defer unmount()
			}
			for range 2 { // the second iteration uses a new manager
				if o := m.observe(ctx, t); !o.Running || o.Role != ha.RolePrimary || o.Problem == "" {
					t.Errorf("observed: %+v; want a running primary with a problem", o)
				}
				if err := m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 1}); err == nil {
					t.Error("another server was started beside it")
				}
				testkit.Must(t, m.engine.Close())
				m.replaceEngine()
			}
			testkit.Must(t, m.engine.Stop(ctx, ha.StopFast))
			if postmaster.Alive(pid) {
				t.Error("stopped, and the server lives")
			}
		})
	}
}

// TestCopyWithoutSpaceForASecondOne covers the case in which the disk has space for only one copy
// of the database.
func TestCopyWithoutSpaceForASecondOne(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	a := newCopy(t, base, "m1")
	disk := filepath.Join(base, "disk")
	testkit.Must(t, os.Mkdir(disk, 0o755))
	size := growth.Measure(a.cfg.DataDir).Bytes
	if err := syscall.Mount("none", disk, "tmpfs", 0, fmt.Sprintf("size=%d", size*3/2)); err != nil {
		t.Skipf("cannot mount here: %v", err)
	}
	t.Cleanup(func() { testkit.Must(t, syscall.Unmount(disk, syscall.MNT_DETACH)) })
	b := newCopy(t, disk, "m2")
	a.start(ctx, t)
	testkit.Must(t, b.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: a.Upstream(), Copy: true}))
	b.streams(ctx, t)
}

// TestUpstreamWithADamagedPage covers a damaged page that goes unnoticed until a copy reads it.
func TestUpstreamWithADamagedPage(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	a, b := newCopy(t, base, "m1"), newMember(t, base, "m2")
	a.start(ctx, t)
	a.exec(ctx, t, "CREATE TABLE old AS SELECT repeat('x', 100) FROM generate_series(1, 200)", "CHECKPOINT")
	file, err := os.OpenFile(filepath.Join(a.cfg.DataDir, a.ask(ctx, t, "SELECT pg_relation_filepath('old')")), os.O_WRONLY, 0)
	testkit.Must(t, err)
	_, err = file.WriteAt([]byte("damaged"), 5000)
	testkit.Must(t, errors.Join(err, file.Close()))
	testkit.Must(t, b.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: a.Upstream()}))
	b.streams(ctx, t)
}
