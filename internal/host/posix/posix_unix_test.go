// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build unix

package posix_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/gausskit/gausskit/internal/host/posix"
)

func newFile(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestOpenNoFollowRefusesSymbolicLinks(t *testing.T) {
	path := newFile(t)
	if err := os.Symlink(path, path+".link"); err != nil {
		t.Fatal(err)
	}
	for name, opens := range map[string]bool{path: true, path + ".link": false} {
		f, err := posix.OpenNoFollow(name, os.O_RDONLY, 0)
		if err == nil {
			f.Close()
		}
		if (err == nil) != opens {
			t.Errorf("OpenNoFollow(%s) = %v, want success %t", name, err, opens)
		}
	}
}

func TestStatOf(t *testing.T) {
	stat := func(path string) posix.Stat {
		info, err := os.Stat(path)
		if err != nil {
			t.Fatal(err)
		}
		st, _ := posix.StatOf(info)
		return st
	}
	path := newFile(t)
	if err := os.Link(path, path+".link"); err != nil {
		t.Fatal(err)
	}
	file := stat(path)
	if file.Links != 2 || int(file.UID) != os.Geteuid() {
		t.Errorf("StatOf(file) = %+v, want 2 links and the user %d", file, os.Geteuid())
	}
	if link := stat(path + ".link"); link != file {
		t.Errorf("StatOf(hard link) = %+v, want %+v", link, file)
	}
	if other := stat(newFile(t)); other.Inode == file.Inode {
		t.Errorf("another file has the same inode %d, want a different one", file.Inode)
	}
}
