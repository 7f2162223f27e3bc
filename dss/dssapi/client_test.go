// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dssapi_test

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"

	"github.com/gausskit/gausskit/dss"
)

// must returns a function that fails the test when err is not nil.
func must[T any](t testing.TB) func(T, error) T {
	t.Helper()
	return func(v T, err error) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// create creates a file with the given content.
func create(t testing.TB, c *dss.Client, path string, content []byte) {
	t.Helper()
	f := must[*dss.File](t)(c.Create(t.Context(), path))
	if n, err := f.WriteAt(content, 0); err != nil || n != len(content) {
		t.Fatalf("wrote %d of %d: %v", n, len(content), err)
	}
	check(t, f.Close())
}

func random(n int) []byte {
	b := make([]byte, n)
	r := rand.New(rand.NewPCG(1, uint64(n)))
	for i := range b {
		b[i] = byte(r.Uint32())
	}
	return b
}

func TestFileSystem(t *testing.T) {
	everyWay(t, func(t *testing.T, c *dss.Client, dir string) {
		ctx := t.Context()
		check(t, c.Mkdir(ctx, dir+"/base"))
		create(t, c, dir+"/base/1", random(90))
		create(t, c, dir+"/base/2", nil)
		create(t, c, dir+"/long", random(530)) // fstest reads it byte by byte
		check(t, c.Symlink(ctx, dir+"/base/1", dir+"/link"))
		check(t, c.Symlink(ctx, dir+"/base", dir+"/linkdir"))
		for i := range 20 { // too many entries for a single server message
			check(t, c.Mkfile(ctx, dir+"/base/many"+string(rune('a'+i)), true))
		}
		name := dir[1:]
		if err := fstest.TestFS(c.FS(), name+"/base/1", name+"/base/2", name+"/long", name+"/link", name+"/base/manyt"); err != nil {
			t.Error(err)
		}
		sub := must[fs.FS](t)(fs.Sub(c.FS(), name))
		if b := must[[]byte](t)(fs.ReadFile(sub, "link")); !bytes.Equal(b, random(90)) {
			t.Error("the link leads to something else")
		}
		if target := must[string](t)(fs.ReadLink(c.FS(), name+"/link")); target != "base/1" {
			t.Errorf("link to %s; want \"base/1\"", target)
		}
		if _, err := fs.ReadDir(c.FS(), name+"/long"); !errors.Is(err, dss.ErrWrongType) {
			t.Errorf("list a file: %v; want ErrWrongType", err)
		}
	})
}

func TestReadsAndWritesOfAnyAlignment(t *testing.T) {
	everyWay(t, func(t *testing.T, c *dss.Client, dir string) {
		f := must[*dss.File](t)(c.Create(t.Context(), dir+"/f"))
		defer f.Close()
		model := []byte{}
		r := rand.New(rand.NewPCG(7, 7))
		content := random(3 << 20)
		for range 300 {
			f.SetAlignedWrites(r.IntN(2) == 0)
			offset, n := r.IntN(20000), r.IntN(9000)
			if r.IntN(20) == 0 {
				n = 1<<20 + r.IntN(1<<20)
			}
			if r.IntN(2) == 0 {
				p := content[:n]
				if got, err := f.WriteAt(p, int64(offset)); got != n || err != nil {
					t.Fatalf("write %d at %d: %d, %v", n, offset, got, err)
				}
				if len(p) > 0 && len(model) < offset+n {
					model = append(model, make([]byte, offset+n-len(model))...)
				}
				copy(model[min(offset, len(model)):], p)
				continue
			}
			p := make([]byte, n)
			got, err := f.ReadAt(p, int64(offset))
			want := model[min(offset, len(model)):min(offset+n, len(model))]
			if !bytes.Equal(p[:got], want) || (err == io.EOF) != (got < n) || err != nil && err != io.EOF {
				t.Fatalf("read %d at %d of %d: %d, %v", n, offset, len(model), got, err)
			}
		}
		if info := must[fs.FileInfo](t)(f.Stat()); info.Size() != int64(len(model)) || info.Name() != "f" {
			t.Errorf("%v, want %d bytes", info, len(model))
		}
	})
}

func TestReadWriteSeek(t *testing.T) {
	everyWay(t, func(t *testing.T, c *dss.Client, dir string) {
		ctx := t.Context()
		f := must[*dss.File](t)(c.Create(ctx, dir+"/f"))
		defer f.Close()
		must[int64](t)(io.Copy(f, strings.NewReader("hello, volume")))
		must[int64](t)(f.Seek(-6, io.SeekEnd))
		if b := must[[]byte](t)(io.ReadAll(f)); string(b) != "volume" {
			t.Errorf("last 6 bytes = %q, want \"volume\"", b)
		}
		must[int64](t)(f.Seek(-13, io.SeekCurrent))
		must[int](t)(io.WriteString(f, "H"))
		check(t, f.Truncate(ctx, 5))
		must[int64](t)(f.Seek(0, io.SeekStart))
		if b := must[[]byte](t)(io.ReadAll(f)); string(b) != "Hello" {
			t.Errorf("content = %q, want \"Hello\"", b)
		}
		for _, whence := range []int{io.SeekStart, 9} {
			if _, err := f.Seek(-1, whence); !errors.Is(err, fs.ErrInvalid) {
				t.Errorf("seek -1 from %d: %v; want ErrInvalid", whence, err)
			}
		}
		check(t, f.Allocate(ctx, 0, 20<<20))
		if n := must[int64](t)(f.Allocated(ctx)); n < 20<<20 {
			t.Errorf("allocated %d; want at least 20 MiB", n)
		}
		if n := must[int64](t)(f.AllocationUnit(ctx)); n < 1<<20 || n&(n-1) != 0 {
			t.Errorf("allocation unit %d", n)
		}
		if info := must[fs.FileInfo](t)(f.Stat()).(dss.FileInfo); info.Size() != 20<<20 || info.Allocated() < 20<<20 || info.Mode() != 0o600 {
			t.Errorf("Stat() = %v, want 20 MiB, all allocated, with mode 0600", info)
		}
	})
}

// TestInvalidCallsDoNotReachTheLibrary verifies that the client rejects invalid calls itself. The
// library would accept them, and then write to the wrong location or falsely report success.
func TestInvalidCallsDoNotReachTheLibrary(t *testing.T) {
	everyWay(t, func(t *testing.T, c *dss.Client, dir string) {
		ctx := t.Context()
		create(t, c, dir+"/f", random(1024))
		check(t, c.Symlink(ctx, dir+"/f", dir+"/link"))
		f := must[*dss.File](t)(c.OpenFile(ctx, dir+"/f", os.O_RDWR))
		defer f.Close()
		r := must[*dss.File](t)(c.Open(ctx, dir+"/f"))
		defer r.Close()
		w := must[*dss.File](t)(c.OpenFile(ctx, dir+"/f", os.O_WRONLY))
		defer w.Close()
		buf := make([]byte, 512)
		for _, test := range []struct {
			what string
			err  error
			want error
		}{
			{"read at -512", second(f.ReadAt(buf, -512)), fs.ErrInvalid},
			{"write at -512", second(f.WriteAt(buf, -512)), fs.ErrInvalid},
			{"write at 9 TiB", second(f.WriteAt(buf, 9<<40)), fs.ErrInvalid},
			{"truncate to -1", f.Truncate(ctx, -1), fs.ErrInvalid},
			{"allocate at -1", f.Allocate(ctx, -1, 1<<20), fs.ErrInvalid},
			{"truncate what is read", r.Truncate(ctx, 0), fs.ErrPermission},
			{"allocate in what is read", r.Allocate(ctx, 0, 1), fs.ErrPermission},
			{"write to what is read", second(r.WriteAt(buf, 0)), fs.ErrPermission},
			{"read what is written", second(w.ReadAt(buf, 0)), fs.ErrPermission},
			{"append", second(c.OpenFile(ctx, dir+"/f", os.O_RDWR|os.O_APPEND)), fs.ErrInvalid},
			{"empty what is read", second(c.OpenFile(ctx, dir+"/f", os.O_TRUNC)), fs.ErrPermission},
			{"path with NUL", c.Mkdir(ctx, dir+"/a\x00b"), fs.ErrInvalid},
			{"path without +", c.Mkdir(ctx, "data/a"), fs.ErrInvalid},
			{"long path", c.Mkdir(ctx, dir+strings.Repeat("/a", 600)), fs.ErrInvalid},
			{"unknown scope", c.SetConfig(ctx, "_LOG_LEVEL", "7", "bogus"), fs.ErrInvalid},
			{"copy from elsewhere", c.Copy(ctx, "/etc/hostname", dir+"/h"), fs.ErrInvalid},
		} {
			if !errors.Is(test.err, test.want) {
				t.Errorf("%s: %v, want %v", test.what, test.err, test.want)
			}
		}
		if _, err := f.ReadAt(buf, 9<<40); err != io.EOF {
			t.Errorf("read at 9 TiB: %v; want EOF", err)
		}
		check(t, c.Remove(ctx, dir+"/link"))
		if _, err := c.Stat(ctx, dir+"/f"); err != nil {
			t.Errorf("removing a link: %v; want no error", err)
		}
	})
}

func TestErrorsAreTyped(t *testing.T) {
	everyWay(t, func(t *testing.T, c *dss.Client, dir string) {
		ctx := t.Context()
		check(t, c.Mkdir(ctx, dir+"/d"))
		create(t, c, dir+"/d/f", nil)
		for _, test := range []struct {
			what string
			err  error
			code dss.Code
			want error
		}{
			{"stat of nothing", second(c.Stat(ctx, dir+"/no")), dss.CodeNotExist, fs.ErrNotExist},
			{"open nothing", second(c.Open(ctx, dir+"/no")), dss.CodeNotExist, fs.ErrNotExist},
			{"open a directory", second(c.Open(ctx, dir+"/d")), dss.CodeWrongType, dss.ErrWrongType},
			{"mkdir twice", c.Mkdir(ctx, dir+"/d"), dss.CodeExist, fs.ErrExist},
			{"create twice", second(c.OpenFile(ctx, dir+"/d/f", os.O_RDWR|os.O_CREATE|os.O_EXCL)), dss.CodeExist, fs.ErrExist},
			{"no such group", c.Mkdir(ctx, "+novg/x"), dss.CodeVolumeGroupNotExist, dss.ErrNoVolumeGroup},
			{"not empty", c.Remove(ctx, dir+"/d"), dss.CodeNotEmpty, syscall.ENOTEMPTY},
			{"bad name", c.Mkdir(ctx, dir+"/bad name"), dss.CodeBadPath, fs.ErrInvalid},
			{"not a link", second(c.Readlink(ctx, dir+"/d/f")), dss.CodeNotLink, dss.ErrWrongType},
			{"other directory", c.Rename(ctx, dir+"/d/f", dir+"/f"), 2150, nil},
			{"other group", c.Rename(ctx, dir+"/d/f", "+other/f"), 2151, nil},
			{"unknown parameter", second(c.Config(ctx, "NOSUCH")), dss.CodeUnknownName, fs.ErrInvalid},
			{"bad value", c.SetConfig(ctx, "_LOG_LEVEL", "99999", dss.ScopeMemory), dss.CodeBadParameter, fs.ErrInvalid},
			{"no reason", c.DisableGrab(ctx), 0, nil},
		} {
			var e *dss.Error
			if !errors.As(test.err, &e) || e.Code != test.code || test.code != 0 && (e.Text == "" || e.Code.Name() == "") {
				t.Errorf("%s: %v (%T), want code %d", test.what, test.err, test.err, test.code)
			}
			if test.want != nil && !errors.Is(test.err, test.want) {
				t.Errorf("%s: %v is not %v", test.what, test.err, test.want)
			}
		}
		f := must[*dss.File](t)(c.Open(ctx, dir+"/d/f"))
		check(t, f.Close())
		for _, err := range []error{f.Close(), second(f.Stat()), second(f.ReadAt(make([]byte, 1), 0))} {
			if !errors.Is(err, fs.ErrClosed) {
				t.Errorf("a closed file: %v; want ErrClosed", err)
			}
		}
	})
}

func TestRenameCopyRemove(t *testing.T) {
	everyWay(t, func(t *testing.T, c *dss.Client, dir string) {
		ctx := t.Context()
		create(t, c, dir+"/a", random(10000))
		f := must[*dss.File](t)(c.Open(ctx, dir+"/a"))
		defer f.Close()
		check(t, c.Rename(ctx, dir+"/a", dir+"/b"))
		if f.Name() != dir+"/b" {
			t.Errorf("open file is %s", f.Name())
		}
		check(t, c.Copy(ctx, dir+"/b", dir+"/c"))
		if b := must[[]byte](t)(fs.ReadFile(c.FS(), dir[1:]+"/c")); !bytes.Equal(b, random(10000)) {
			t.Error("the copy differs")
		}
		create(t, c, dir+"/d", []byte("d"))
		check(t, c.Rename(ctx, dir+"/d", dir+"/c")) // replaces the target
		check(t, c.Remove(ctx, dir+"/b"))
		var names []string
		for _, e := range must[[]fs.DirEntry](t)(c.ReadDir(ctx, dir)) {
			names = append(names, e.Name())
		}
		if strings.Join(names, " ") != "c" {
			t.Errorf("left: %v; want only c", names)
		}
	})
}

func TestInstanceStatusAndSettings(t *testing.T) {
	everyWay(t, func(t *testing.T, c *dss.Client, _ string) {
		ctx := t.Context()
		s := must[dss.Status](t)(c.Status(ctx))
		if !s.IsReady() || !s.IsMaster() {
			t.Errorf("Status = %v, want a ready master", s)
		}
		if on := must[bool](t)(c.Maintenance(ctx)); on != s.Maintenance {
			t.Errorf("maintenance %v, status %v", on, s)
		}
		check(t, c.SetMaster(ctx))
		check(t, c.EnableGrab(ctx))
		if err := c.ReopenVolumeGroup(ctx, "+"+shared.group); !errors.Is(err, errors.ErrUnsupported) { // 6.0.2 lacks the function
			check(t, err)
		}
		before := must[string](t)(c.Config(ctx, "_log_level"))
		check(t, c.SetConfig(ctx, "_LOG_LEVEL", "7", dss.ScopeMemory))
		if v := must[string](t)(c.Config(ctx, "_LOG_LEVEL")); v != "7" {
			t.Errorf("_LOG_LEVEL is %q; want \"7\"", v)
		}
		check(t, c.SetConfig(ctx, "_LOG_LEVEL", before, dss.ScopeMemory))
		check(t, c.SetLogLevel(ctx, 0))
		// No release up to 7.0.0-RC2 supports CallStats.
		stats, err := c.CallStats(ctx)
		if !errors.Is(err, errors.ErrUnsupported) && (err != nil || len(stats) != 11 || stats[1].Event != "DSS Pwrite") {
			t.Errorf("CallStats = %v, %v; want 11 events with DSS Pwrite second, or ErrUnsupported", stats, err)
		}
		if !strings.HasPrefix(c.Library(), "5 (libdss.so") {
			t.Errorf("library %q; want version 5 of libdss.so", c.Library())
		}
	})
}
