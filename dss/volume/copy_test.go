// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package volume

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// copied returns a listing of dir with the content of each file and the target of each link.
func copied(t *testing.T, dir string) string {
	t.Helper()
	var out []string
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		name, err := filepath.Rel(dir, path)
		if err != nil {
			return err
		}
		if d.Type() == fs.ModeSymlink {
			target, err := os.Readlink(path)
			out = append(out, name+"->"+target)
			return err
		}
		content, err := os.ReadFile(path)
		out = append(out, name+"="+string(content))
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return strings.Join(out, " ")
}

func TestCopyOut(t *testing.T) {
	img := writeImage(groupSpec{name: "data", volumes: []int64{50}, tree: []item{
		dir("base", dir("1", file("t1", "one"), file("t2", "two")), dir("empty")), file("conf", "port"), link("current", "+data/base/1"),
	}})
	g := img.open(t)
	for _, test := range []struct {
		name  string
		files int
		want  string
	}{
		{".", 4, "base/1/t1=one base/1/t2=two conf=port current->base/1"},
		{"base", 2, "1/t1=one 1/t2=two"},
		{"conf", 1, ".=port"},
		{"base/empty", 0, ""},
	} {
		to := filepath.Join(t.TempDir(), "copy")
		files, err := g.FS().CopyOut(t.Context(), test.name, to)
		if got := copied(t, to); got != test.want || files != test.files || err != nil {
			t.Errorf("%s: %d files, %q, %v; want %d files, %q", test.name, files, got, err, test.files, test.want)
		}
		info, err := os.Stat(to)
		node, nerr := g.FS().Stat(test.name)
		if err := errors.Join(err, nerr); err != nil || !info.IsDir() && !info.ModTime().Equal(node.ModTime()) {
			t.Errorf("%s: time %v, want %v; %v", test.name, info.ModTime(), node.ModTime(), err)
		}
		if _, err := g.FS().CopyOut(t.Context(), test.name, to); !errors.Is(err, fs.ErrExist) {
			t.Errorf("%s: over a copy that is there: %v", test.name, err)
		}
	}
	if _, err := g.FS().CopyOut(t.Context(), "none", filepath.Join(t.TempDir(), "copy")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("what is not there: %v", err)
	}
	var out bytes.Buffer
	if err := g.FS().CopyFile(t.Context(), "current/t2", &out); err != nil || out.String() != "two" {
		t.Errorf("CopyFile wrote %q, %v; want \"two\"", &out, err)
	}
}

// TestCopyOutOfADamagedVolume verifies that the intact files are copied and that the error names
// the others.
func TestCopyOutOfADamagedVolume(t *testing.T) {
	img := writeImage(groupSpec{name: "data", volumes: []int64{50}, tree: []item{file("a", "A"), file("b", "B"), file("c", "C")}})
	vol, off := img.at(img.paths["b"], sizeTable)
	img.change(vol, off, sizeTable, false, func(b []byte) { b[300]++ })
	to := filepath.Join(t.TempDir(), "copy")
	files, err := img.open(t).FS().CopyOut(t.Context(), ".", to)
	if got := copied(t, to); got != "a=A c=C" || files != 2 || !blames(err, vol, off, "file table block", "checksum") {
		t.Errorf("%d files, %q, %v; want a and c, and a checksum error of the file table block", files, got, err)
	}
}

// TestCopyOutTerminates verifies that no partial file remains when the context is canceled.
func TestCopyOutTerminates(t *testing.T) {
	g := writeImage(groupSpec{name: "data", volumes: []int64{50}, tree: []item{file("a", "A")}}).open(t)
	ctx, cancel := context.WithCancelCause(t.Context())
	why := errors.New("the operator has had enough")
	cancel(why)
	dir := t.TempDir()
	files, err := g.FS().CopyOut(ctx, "a", filepath.Join(dir, "copy"))
	if files != 0 || !errors.Is(err, why) {
		t.Errorf("%d files, %v; want no files, and the error %v", files, err, why)
	}
	if err := g.FS().CopyFile(ctx, "a", &bytes.Buffer{}); !errors.Is(err, why) {
		t.Error(err)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
}
