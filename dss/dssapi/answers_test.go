// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dssapi_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/dss/dsstest"
)

// TestAnswersAreAsRecorded applies each call to each kind of path, and compares the results with those
// of the real library and server of openGauss 6.0.2. With a real library, -update records them again.
func TestAnswersAreAsRecorded(t *testing.T) {
	const file = "testdata/answers.txt"
	compare := func(t *testing.T, c *dss.Client, record bool) {
		got := answers(t, c)
		if record {
			check(t, os.WriteFile(file, []byte(strings.Join(got, "\n")+"\n"), 0o600))
		}
		want := strings.Split(strings.TrimSpace(string(must[[]byte](t)(os.ReadFile(file)))), "\n")
		if len(got) != len(want) {
			t.Fatalf("got %d answers, want %d", len(got), len(want))
		}
		for i := range got {
			if got[i] != want[i] {
				t.Errorf("got  %s\nwant %s", got[i], want[i])
			}
		}
	}
	if os.Getenv("GAUSSKIT_LIBDSSAPI") != "" {
		t.Run("real", func(t *testing.T) {
			_, cfg := newServer(t)
			compare(t, withHelper(t, cfg), *update)
		})
	}
	t.Run("in memory", func(t *testing.T) { compare(t, inMemory(t, dsstest.NewServer("data")), false) })
}

// sampleDir is the directory of a sample. The answers omit it.
const sampleDir = "+data/t"

// sample is a directory with one entry of each kind.
type sample struct {
	t     *testing.T
	c     *dss.Client
	fresh []string // the listing before any change
	lines []string
}

func (s *sample) build() {
	t, ctx := s.t, s.t.Context()
	for _, dir := range []string{"", "/empty", "/dir"} {
		check(t, s.c.Mkdir(ctx, sampleDir+dir))
	}
	create(t, s.c, sampleDir+"/file", []byte("abc"))
	create(t, s.c, sampleDir+"/dir/inner", nil)
	for _, link := range [][2]string{{"file", "tofile"}, {"dir", "todir"}, {"nothing", "dangling"}} {
		check(t, s.c.Symlink(ctx, sampleDir+"/"+link[0], sampleDir+"/"+link[1]))
	}
	s.fresh = s.list(sampleDir)
}

// list returns the path and the type of each entry below a directory.
func (s *sample) list(dir string) (all []string) {
	for _, e := range must[[]fs.DirEntry](s.t)(s.c.ReadDir(s.t.Context(), dir)) {
		name := dir + "/" + e.Name()
		all = append(all, name+typeMark(e.Type()))
		if e.IsDir() {
			all = append(all, s.list(name)...)
		}
	}
	return all
}

func typeMark(mode fs.FileMode) string {
	return map[fs.FileMode]string{fs.ModeDir: "/", fs.ModeSymlink: "@"}[mode.Type()]
}

// note records the result of a call and the entries that it has added or removed. It then restores the sample.
func (s *sample) note(what, result string, err error) {
	var failed *dss.Error
	switch {
	case errors.As(err, &failed):
		result = failed.Code.String()
	case err != nil:
		result = err.Error()
	}
	line := what + ": " + cmp.Or(result, "ok")
	now := s.list(sampleDir)
	for _, name := range s.fresh {
		if !slices.Contains(now, name) {
			line += ", removes " + name
		}
	}
	for _, name := range now {
		if !slices.Contains(s.fresh, name) {
			line += ", adds " + name
		}
	}
	line = strings.ReplaceAll(line, sampleDir+"/", "")
	s.lines = append(s.lines, strings.NewReplacer(strings.Repeat("n", 64), "n*64", strings.Repeat("n", 63), "n*63").Replace(line))
	if !slices.Equal(now, s.fresh) {
		check(s.t, removeAll(s.t.Context(), s.c, sampleDir))
		s.build()
	}
}

func describe(info dss.FileInfo, err error) (string, error) {
	return fmt.Sprintf("%s of %d bytes in %d", info.Type(), info.Size(), info.Allocated()), err
}

// pathCall is a call with one path. Its result is empty unless the call returns a value.
type pathCall struct {
	name string
	call func(ctx context.Context, name string) (string, error)
}

func pathCalls(c *dss.Client) []pathCall {
	return []pathCall{
		{"stat", func(ctx context.Context, name string) (string, error) { return describe(c.Stat(ctx, name)) }},
		{"lstat", func(ctx context.Context, name string) (string, error) { return describe(c.Lstat(ctx, name)) }},
		{"readlink", c.Readlink},
		{"readdir", func(ctx context.Context, name string) (string, error) {
			entries, err := c.ReadDir(ctx, name)
			return fmt.Sprint(entries), err
		}},
		{"open", func(ctx context.Context, name string) (string, error) {
			f, err := c.Open(ctx, name)
			if err != nil {
				return "", err
			}
			return "", f.Close()
		}},
		{"mkdir", func(ctx context.Context, name string) (string, error) { return "", c.Mkdir(ctx, name) }},
		{"mkfile", func(ctx context.Context, name string) (string, error) { return "", c.Mkfile(ctx, name, false) }},
		{"symlink", func(ctx context.Context, name string) (string, error) {
			return "", c.Symlink(ctx, sampleDir+"/file", name)
		}},
		{"remove", func(ctx context.Context, name string) (string, error) { return "", c.Remove(ctx, name) }},
		{"rename", func(ctx context.Context, name string) (string, error) {
			return "", c.Rename(ctx, name, path.Dir(name)+"/renamed")
		}},
		{"rename file to", func(ctx context.Context, name string) (string, error) {
			return "", c.Rename(ctx, sampleDir+"/file", name)
		}},
	}
}

// answers returns one line for each call.
func answers(t *testing.T, c *dss.Client) []string {
	s := &sample{t: t, c: c}
	s.build()
	names := []string{"+data", "+nogroup/x"}
	for _, name := range []string{
		"file", "empty", "dir", "tofile", "todir", "dangling", "new", "new/x", "file/x", "todir/inner", "todir/new", "dir//inner",
		"empty/", "new/", "dir/../file", "bad name", strings.Repeat("n", 63), strings.Repeat("n", 64),
	} {
		names = append(names, sampleDir+"/"+name)
	}
	for _, op := range pathCalls(c) {
		for _, name := range names {
			result, err := op.call(t.Context(), name)
			s.note(op.name+" "+name, result, err)
		}
	}
	s.noteSizes()
	s.noteRemovedFile()
	s.noteSettings()
	return s.lines
}

// noteSizes records how a file's length and space change.
func (s *sample) noteSizes() {
	ctx, name := s.t.Context(), sampleDir+"/dir/inner"
	f := must[*dss.File](s.t)(s.c.OpenFile(ctx, name, os.O_RDWR))
	defer f.Close()
	for _, length := range []int64{0, 1, 2 << 20, 2<<20 + 1, 5, 0} {
		check(s.t, f.Truncate(ctx, length))
		result, err := describe(s.c.Stat(ctx, name))
		s.note(fmt.Sprint("truncate to ", length), result, err)
	}
}

// noteRemovedFile records what an open file can do after its removal.
func (s *sample) noteRemovedFile() {
	ctx, name := s.t.Context(), sampleDir+"/open"
	create(s.t, s.c, name, []byte("abc"))
	f := must[*dss.File](s.t)(s.c.OpenFile(ctx, name, os.O_RDWR))
	s.note("remove an open file", "", s.c.Remove(ctx, name))
	content := make([]byte, 3)
	_, err := f.ReadAt(content, 0)
	s.note("read it", string(content), err)
	s.note("write it", "", second(f.WriteAt(content, 3)))
	s.note("close it", "", f.Close())
}

func (s *sample) noteSettings() {
	ctx := s.t.Context()
	for _, set := range []struct {
		name, value string
		scope       dss.Scope
	}{
		{"_LOG_LEVEL", "15", dss.ScopeMemory},
		{"_LOG_LEVEL", "3", dss.ScopeFile},
		{"_LOG_LEVEL", "7", dss.ScopeBoth},
		{"_LOG_LEVEL", "high", dss.ScopeMemory},
		{"_LOG_BACKUP_FILE_COUNT", "5", dss.ScopeMemory},
		{"INST_ID", "1", dss.ScopeFile},
	} {
		s.note(fmt.Sprint("set ", set.name, " to ", set.value, " in ", set.scope), "", s.c.SetConfig(ctx, set.name, set.value, set.scope))
		value, err := s.c.Config(ctx, set.name)
		s.note("get "+set.name, value, err)
	}
	status, err := s.c.Status(ctx)
	s.note("status", fmt.Sprint(status), err)
}
