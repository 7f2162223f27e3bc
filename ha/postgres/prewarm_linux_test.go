// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"os"
	"path/filepath"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// cachedPages returns how many pages of a file are in the page cache, and how many it has.
func cachedPages(t *testing.T, f *os.File) (cached, all int) {
	t.Helper()
	info, err := f.Stat()
	testkit.Must(t, err)
	data, err := unix.Mmap(int(f.Fd()), 0, int(info.Size()), unix.PROT_READ, unix.MAP_SHARED)
	testkit.Must(t, err)
	defer func() { testkit.Must(t, unix.Munmap(data)) }()
	pages := make([]byte, (len(data)+os.Getpagesize()-1)/os.Getpagesize())
	if _, _, errno := unix.Syscall(unix.SYS_MINCORE, uintptr(unsafe.Pointer(&data[0])), uintptr(len(data)), uintptr(unsafe.Pointer(&pages[0]))); errno != 0 {
		t.Fatalf("mincore failed: %v", errno)
	}
	for _, p := range pages {
		cached += int(p & 1)
	}
	return cached, len(pages)
}

// TestStandbyCachesWhatThePrimaryReads reads one of two tables on the primary. No extension is created.
func TestStandbyCachesWhatThePrimaryReads(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base, err := os.MkdirTemp("/var/tmp", "gk") // the usual directory may be in memory
	testkit.Must(t, err)
	t.Cleanup(func() { testkit.Must(t, os.RemoveAll(base)) })
	testkit.Must(t, os.Chmod(base, 0o755))
	primary, standby := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	primary.start(ctx, t)
	standby.follow(ctx, t, primary)
	const rows = " AS SELECT repeat('x', 1000) FROM generate_series(1, 2000)"
	primary.exec(ctx, t, "CREATE TABLE hot"+rows, "CREATE TABLE cold"+rows, "VACUUM FREEZE hot, cold", "CHECKPOINT", "INSERT INTO rows VALUES ('a')")
	standby.has(ctx, t, "a")
	testkit.Must(t, standby.engine.Stop(ctx, ha.StopFast))
	evicted := func(table string) *os.File {
		f, err := os.Open(filepath.Join(standby.cfg.DataDir, primary.ask(ctx, t, "SELECT pg_relation_filepath('"+table+"')")))
		testkit.Must(t, err)
		t.Cleanup(func() { testkit.Must(t, f.Close()) })
		testkit.Must(t, f.Sync())
		testkit.Must(t, unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED))
		if cached, _ := cachedPages(t, f); cached > 0 {
			t.Skip("the file system keeps its files in memory")
		}
		return f
	}
	hot, cold := evicted("hot"), evicted("cold")

	testkit.Must(t, primary.engine.Stop(ctx, ha.StopFast))
	primary.cfg.Parameters["shared_preload_libraries"], primary.cfg.Parameters["pg_prewarm.autoprewarm_interval"] = "pg_prewarm", "1s"
	primary.replaceEngine()
	primary.start(ctx, t)
	primary.exec(ctx, t, "SELECT count(*) FROM hot")
	standby.cfg.PrewarmRate = 16 * ha.MiB
	standby.replaceEngine()
	standby.follow(ctx, t, primary)
	if cached, _ := cachedPages(t, hot); cached > 0 {
		t.Fatalf("the standby's start has cached %d pages of the table, want 0", cached)
	}
	eventually(ctx, t, func() bool {
		cached, all := cachedPages(t, hot)
		return cached == all
	})
	if cached, all := cachedPages(t, cold); cached > 0 {
		t.Errorf("%d of %d pages of the unread table are cached, want 0", cached, all)
	}
}
