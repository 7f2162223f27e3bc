// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dssapi_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

// fileOptions is one combination of the options that affect how a file is written.
type fileOptions struct{ mapped, raw, aligned bool }

func eachFileOptions(t *testing.T, test func(t *testing.T, o fileOptions)) {
	for bits := range 8 {
		o := fileOptions{mapped: bits&1 != 0, raw: bits&2 != 0, aligned: bits&4 != 0}
		t.Run(fmt.Sprintf("%+v", o), func(t *testing.T) { test(t, o) })
	}
}

// open creates a file and opens it twice. The returned function closes and removes it.
func (o fileOptions) open(t *testing.T, c *dss.Client, path string) (files [2]*dss.File, remove func()) {
	t.Helper()
	check(t, c.Mkfile(t.Context(), path, o.mapped))
	for i := range files {
		files[i] = must[*dss.File](t)(c.OpenFile(t.Context(), path, os.O_RDWR))
		files[i].SetRawGaps(o.raw)
		files[i].SetAlignedWrites(o.aligned)
	}
	return files, func() {
		// A real server frees the space of removed files only every five seconds, but truncates at once.
		check(t, files[0].Truncate(t.Context(), 0))
		check(t, errors.Join(files[0].Close(), files[1].Close(), c.Remove(t.Context(), path)))
	}
}

// fileOp is a write, or an allocation when data is nil.
type fileOp struct {
	offset, length int64
	data           []byte
}

// commutingOps returns operations whose result does not depend on their order: non-overlapping
// writes, empty writes and allocations. They start at the given offset, and leave gaps only if the
// gaps argument is true.
func commutingOps(r *rand.Rand, from int64, gaps bool) (ops []fileOp) {
	unit := []int64{1, 512, 8192}[r.IntN(3)]
	at := from
	for range 2 + r.IntN(20) {
		length := unit * (1 + r.Int64N(9000/unit))
		if r.IntN(4) == 0 { // end on a block boundary, so that the next write can be aligned
			length = 512 - at%512 + 512*r.Int64N(2)
		}
		if !gaps || r.IntN(5) > 0 {
			ops = append(ops, fileOp{at, length, bytes.Repeat([]byte{byte(1 + r.IntN(200))}, int(length))})
		}
		if r.IntN(12) == 0 {
			ops = append(ops, fileOp{at, length, nil}, fileOp{at + 100001, 0, []byte{}})
		}
		at += length
	}
	if r.IntN(2) == 0 {
		r.Shuffle(len(ops), func(i, j int) { ops[i], ops[j] = ops[j], ops[i] })
	}
	return ops
}

func (op fileOp) onLocal(t *testing.T, f *os.File) {
	if op.data != nil {
		must[int](t)(f.WriteAt(op.data, op.offset))
	} else if end := op.offset + op.length; end > must[int64](t)(f.Seek(0, io.SeekEnd)) {
		check(t, f.Truncate(end))
	}
}

func (op fileOp) onDSS(ctx context.Context, f *dss.File) error {
	if op.data == nil {
		return f.Allocate(ctx, op.offset, op.length)
	}
	_, err := f.WriteAtContext(ctx, op.data, op.offset)
	return err
}

// TestConcurrentWritersMatchALocalFile applies the same random operations to a DSS file and a local
// file, and compares their length and content. Operations run concurrently in rounds, and the files
// are truncated between rounds.
func TestConcurrentWritersMatchALocalFile(t *testing.T) {
	seeds := longtest.Size[uint64](3, 20)
	everyWay(t, func(t *testing.T, c *dss.Client, dir string) {
		local := must[*os.File](t)(os.Create(filepath.Join(t.TempDir(), "model")))
		defer local.Close()
		eachFileOptions(t, func(t *testing.T, o fileOptions) {
			for seed := range seeds {
				t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
					files, remove := o.open(t, c, dir+"/f")
					defer remove()
					check(t, local.Truncate(0))
					compareRounds(t, rand.New(rand.NewPCG(seed, 26)), o, files, local)
				})
			}
		})
	})
}

func compareRounds(t *testing.T, r *rand.Rand, o fileOptions, files [2]*dss.File, local *os.File) {
	const writers = 4
	canAllocate := !errors.Is(files[0].Allocate(t.Context(), 0, 0), errors.ErrUnsupported)
	from := int64(0)
	for range 2 {
		ops := commutingOps(r, from, !o.raw) // in raw mode, gaps have undefined content
		queue := make(chan fileOp, len(ops))
		for _, op := range ops {
			if op.data != nil || canAllocate {
				op.onLocal(t, local)
				queue <- op
			}
		}
		close(queue)
		var all sync.WaitGroup
		for i := range writers {
			all.Go(func() {
				for op := range queue {
					if err := op.onDSS(t.Context(), files[i%len(files)]); err != nil {
						t.Error(err)
					}
				}
			})
		}
		all.Wait()
		want := must[[]byte](t)(os.ReadFile(local.Name()))
		wantContent(t, files[0], want)

		length := r.Int64N(int64(len(want)) + 1)
		check(t, errors.Join(files[1].Truncate(t.Context(), length), local.Truncate(length)))
		from = r.Int64N(length + 1)
	}
}

// TestEmptyWriteChangesNothing verifies that an empty write has no effect with any option, as on a
// local file.
func TestEmptyWriteChangesNothing(t *testing.T) {
	c := withHelper(t, config(t))
	dir := newDir(t, c)
	eachFileOptions(t, func(t *testing.T, o fileOptions) {
		files, remove := o.open(t, c, dir+"/f")
		defer remove()
		must[int](t)(files[0].WriteAt(nil, 100001))
		wantContent(t, files[0], nil)
	})
}

// TestRefusedWriteFreesItsSpace verifies that a failed write far past the end of a file releases
// the space it allocated. Otherwise one such write could fill the volume group.
func TestRefusedWriteFreesItsSpace(t *testing.T) {
	_, cfg := newServer(t, "-t")
	c := withHelper(t, cfg)
	eachFileOptions(t, func(t *testing.T, o fileOptions) {
		if o.mapped {
			longtest.Skip(t, "the first mapping of a file on a new server takes seconds")
		}
		files, remove := o.open(t, c, "+data/f")
		defer remove()
		f := files[0]
		must[int](t)(f.WriteAt(random(5001), 0))
		before := must[int64](t)(f.Allocated(t.Context()))
		if n, err := f.WriteAt([]byte{1}, 1<<40); n != 0 || !errors.Is(err, syscall.ENOSPC) || errors.Is(err, dss.ErrUncertain) {
			t.Fatalf("wrote %d bytes: %v", n, err)
		}
		if after := must[int64](t)(f.Allocated(t.Context())); after > before {
			t.Errorf("the file takes %d bytes, and took %d before", after, before)
		}
		wantContent(t, f, random(5001))
	})
}
