// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package walfile_test

import (
	"slices"
	"testing"

	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/format/walfile/waltest"
)

func readCopies(t *testing.T, scan *walfile.CopyScan, b *waltest.Builder) {
	t.Helper()
	path := t.TempDir()
	b.Write(t, path)
	dir, err := walfile.Open(path, walfile.PostgreSQL)
	if err == nil {
		err = scan.Read(t.Context(), dir.Log(1, nil))
	}
	if err != nil {
		t.Fatal(err)
	}
}

func TestCopyScan(t *testing.T) {
	const template, first, second = 5, 6, 7
	type step func(*waltest.Builder)
	clone := func(to, from uint32) step { return func(b *waltest.Builder) { b.CopyDatabase(to, from) } }
	drop := func(oid uint32) step { return func(b *waltest.Builder) { b.DropDatabase(oid) } }
	change := func(oid uint32, header ...byte) step {
		if header == nil {
			header = []byte{0, 0x20, 0, 0}
		}
		return func(b *waltest.Builder) { b.ChangeIn(oid, header...) }
	}
	for name, c := range map[string]struct {
		steps []step
		want  []uint32
	}{
		"unchanged template":     {[]step{change(template), clone(first, template), change(first), change(second)}, nil},
		"changed template":       {[]step{clone(first, template), clone(second, template), change(template)}, []uint32{first, second}},
		"change between clones":  {[]step{clone(first, template), change(template), clone(second, template)}, []uint32{first}},
		"page image":             {[]step{clone(first, template), change(template, 0, 0x10, 0, 0, 9, 9, 9, 9, 0x01)}, []uint32{first}},
		"compressed page image":  {[]step{clone(first, template), change(template, 0, 0x10, 0, 0, 9, 9, 9, 9, 0x07, 9, 9)}, []uint32{first}},
		"dropped template":       {[]step{clone(first, template), drop(template)}, []uint32{first}},
		"dropped clone":          {[]step{clone(first, template), change(template), drop(first)}, nil},
		"move":                   {[]step{clone(first, first), drop(first)}, []uint32{first}},
		"move and drop":          {[]step{clone(first, first), drop(first), drop(first)}, nil},
		"clone of a safe clone":  {[]step{clone(first, template), change(first), clone(second, first), drop(first)}, nil},
		"clone of an unsafe one": {[]step{clone(first, template), clone(second, first), drop(first), change(template)}, []uint32{second}},
	} {
		t.Run(name, func(t *testing.T) {
			b := waltest.New(walfile.PostgreSQL)
			start := b.Commit(10)
			scan := walfile.CopyScan{End: start}
			for _, step := range c.steps {
				step(b)
				readCopies(t, &scan, b)
			}
			if got := scan.Unsafe(scan.End); !slices.Equal(got, c.want) {
				t.Errorf("got the unsafe databases %v, want %v", got, c.want)
			}
			if got := scan.Unsafe(start); got != nil {
				t.Errorf("got the unsafe databases %v for a backup that ended earlier, want none", got)
			}
		})
	}
}

func TestCopyScanStopsAtAGap(t *testing.T) {
	b := waltest.New(walfile.PostgreSQL)
	scan := walfile.CopyScan{End: b.Commit(10)}
	want := b.Commit(10)
	b.Flip(b.Change(100) - 16)
	b.Change(3 * waltest.PageSize)
	b.Commit(10)
	if readCopies(t, &scan, b); scan.End != want {
		t.Errorf("the scan ended at %v, want %v", scan.End, want)
	}
}

func TestOnlyAMoveCountsOnOpenGauss(t *testing.T) {
	b := waltest.New(walfile.OpenGauss)
	scan := walfile.CopyScan{End: b.Commit(10)}
	start := scan.End
	b.CopyDatabase(6, 5)
	moved := b.CopyDatabase(7, 7)
	b.DropDatabase(7)
	b.CopyDatabase(8, 8)
	b.DropDatabase(8)
	b.DropDatabase(8)
	path := t.TempDir()
	b.Write(t, path)
	dir, err := walfile.Open(path, walfile.OpenGauss)
	if err != nil {
		t.Fatal(err)
	}
	if at, err := dir.Log(1, nil).FirstFileCopy(t.Context(), start); at != moved || err != nil {
		t.Errorf("FirstFileCopy() = %v, %v, want %v", at, err, moved)
	}
	if err := scan.Read(t.Context(), dir.Log(1, nil)); err != nil || !slices.Equal(scan.Unsafe(scan.End), []uint32{7}) {
		t.Errorf("got the unsafe databases %v, %v, want 7", scan.Unsafe(scan.End), err)
	}
}
