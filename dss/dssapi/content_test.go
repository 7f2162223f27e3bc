// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dssapi_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/gausskit/gausskit/dss"
)

// wantContent checks a file's content, reading it both whole and in pieces at arbitrary offsets.
func wantContent(t *testing.T, f *dss.File, want []byte) {
	t.Helper()
	got := make([]byte, len(want)+1)
	n, err := f.ReadAt(got, 0)
	if n != len(want) || err != io.EOF {
		t.Errorf("read %d bytes, %v, want %d", n, err, len(want))
	}
	differ := func(got []byte, at int) {
		t.Helper()
		for i := range got {
			if got[i] != want[at+i] {
				t.Fatalf("a read from %d on: byte %d is %#x, want %#x", at, at+i, got[i], want[at+i])
			}
		}
	}
	differ(got[:min(n, len(want))], 0)
	for at := 0; at < len(want); at += 3001 {
		p := make([]byte, min(9000, len(want)-at))
		if _, err := f.ReadAt(p, int64(at)); err != nil {
			t.Fatal(err)
		}
		differ(p, at)
	}
}

// TestGapsAreZeros verifies that unwritten ranges read as zeros, even on previously used volumes.
// The file is extended by a write, by Truncate and by Allocate.
func TestGapsAreZeros(t *testing.T) {
	everyWay(t, func(t *testing.T, c *dss.Client, dir string) {
		ctx := t.Context()
		for _, mapped := range []bool{false, true} {
			path := fmt.Sprintf("%s/%v", dir, mapped)
			check(t, c.Mkfile(ctx, path, mapped))
			f := must[*dss.File](t)(c.OpenFile(ctx, path, os.O_RDWR))
			defer f.Close()
			var model []byte
			write := func(n, offset int) {
				must[int](t)(f.WriteAt(random(n), int64(offset)))
				model = append(model, make([]byte, max(0, offset+n-len(model)))...)
				copy(model[offset:], random(n))
				wantContent(t, f, model)
			}
			write(5, 21384)
			for _, offset := range []int{30000, 100, 40960, 61441} {
				write(3000, offset)
			}
			check(t, f.Truncate(ctx, 1000)) // the truncated data must not reappear
			check(t, f.Truncate(ctx, 20000))
			model = append(model[:1000:1000], make([]byte, 19000)...)
			wantContent(t, f, model)
			check(t, f.Truncate(ctx, 500))
			check(t, f.Allocate(ctx, 700, 3<<20))
			model = append(model[:500:500], make([]byte, 3<<20+200)...)
			wantContent(t, f, model)
		}
	})
}

// TestWritesIntoGapsAreRead writes to ranges of a file that another program left unwritten, and
// reads the data back. This matters most for files in which the server tracks the written pages.
func TestWritesIntoGapsAreRead(t *testing.T) {
	everyWay(t, func(t *testing.T, c *dss.Client, dir string) {
		for _, mapped := range []bool{false, true} {
			path := fmt.Sprintf("%s/%v", dir, mapped)
			check(t, c.Mkfile(t.Context(), path, mapped))
			f := must[*dss.File](t)(c.OpenFile(t.Context(), path, os.O_RDWR))
			defer f.Close()
			f.SetRawGaps(true)
			must[int](t)(f.WriteAt(random(512), 100*512))
			for _, block := range rand.New(rand.NewPCG(3, 3)).Perm(100) {
				must[int](t)(f.WriteAt(bytes.Repeat([]byte{byte(block + 1)}, 512), int64(block*512)))
			}
			for block := range 100 {
				p := make([]byte, 512)
				if _, err := f.ReadAt(p, int64(block*512)); err != nil || !bytes.Equal(p, bytes.Repeat([]byte{byte(block + 1)}, 512)) {
					t.Fatalf("map %v: block %d: %x, %v", mapped, block, p[:4], err)
				}
			}
		}
	})
}

// TestWritesBeyondTheEnd has many writers extend the same file. They access it under two names and
// through a handle opened before a rename. A writer that fills a gap with zeros must not overwrite
// another writer's data.
func TestWritesBeyondTheEnd(t *testing.T) {
	everyWay(t, func(t *testing.T, c *dss.Client, dir string) {
		const writers, blocks = 16, 20
		create(t, c, dir+"/old", nil)
		old := must[*dss.File](t)(c.OpenFile(t.Context(), dir+"/old", os.O_RDWR))
		defer old.Close()
		check(t, c.Rename(t.Context(), dir+"/old", dir+"/f"))
		check(t, c.Symlink(t.Context(), dir+"/f", dir+"/link"))
		var all sync.WaitGroup
		for i := range writers {
			all.Go(func() {
				f := old
				if i%3 > 0 {
					var err error
					if f, err = c.OpenFile(t.Context(), dir+[]string{"/f", "/link"}[i%2], os.O_RDWR); err != nil {
						t.Error(err)
						return
					}
					defer f.Close()
				}
				for n := range blocks {
					at := int64(n*writers+i) * 1000
					if _, err := f.WriteAt(bytes.Repeat([]byte{byte(i + 1)}, 1000), at); err != nil {
						t.Error(err)
					}
				}
			})
		}
		all.Wait()
		var want []byte
		for range blocks {
			for i := range writers {
				want = append(want, bytes.Repeat([]byte{byte(i + 1)}, 1000)...)
			}
		}
		f := must[*dss.File](t)(c.Open(t.Context(), dir+"/f"))
		defer f.Close()
		wantContent(t, f, want)
	})
}

func TestCopiesAreAsLongAsTheirSource(t *testing.T) {
	everyWay(t, func(t *testing.T, c *dss.Client, dir string) {
		ctx := t.Context()
		for _, n := range []int{0, 1, 511, 512, 10000, 1 << 20, 1<<20 + 5} {
			from, to := fmt.Sprintf("%s/%d", dir, n), fmt.Sprintf("%s/copy%d", dir, n)
			create(t, c, from, random(n))
			check(t, c.Copy(ctx, from, to))
			f := must[*dss.File](t)(c.Open(ctx, to))
			wantContent(t, f, random(n))
			check(t, f.Close())
		}
		if err := c.Copy(ctx, dir+"/1", dir+"/copy1"); !errors.Is(err, fs.ErrExist) {
			t.Errorf("a copy that exists: %v; want ErrExist", err)
		}
		if err := c.Copy(ctx, dir+"/none", dir+"/x"); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("a copy of nothing: %v; want ErrNotExist", err)
		}
	})
}

// TestFirstWritesDoNotWait verifies that the first writes to an empty volume group do not stall. If
// they caused the server to create its maps of written pages, all writers would block for seconds.
func TestFirstWritesDoNotWait(t *testing.T) {
	_, cfg := newServer(t)
	cfg.Timeout = 2 * time.Second // the stub takes 3 s to create the maps
	if shared.real.Program != "" {
		cfg.Timeout = 10 * time.Second // the real server takes longer
	}
	c := withHelper(t, cfg)
	begin := time.Now()
	var all sync.WaitGroup
	for i := range 16 {
		all.Go(func() {
			f, err := c.Create(t.Context(), fmt.Sprintf("+data/%d", i))
			if err != nil {
				t.Error(err)
				return
			}
			if _, err := f.WriteAt(random(600), 0); err != nil {
				t.Errorf("after %v: %v; want no error", time.Since(begin), err)
			}
			if err := f.Close(); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
}
