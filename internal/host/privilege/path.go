// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package privilege

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// find resolves a path as the kernel does, and stops at the first entry that matches. It returns that entry
// and the unresolved rest, or "" if none matches.
func find(path string, matches func(fs.FileInfo) bool) (entry, rest string) {
	const maxLinks = 40
	if !filepath.IsAbs(path) {
		dir, _ := os.Getwd() // without it, the caller cannot use the path either
		path = dir + "/" + path
	}
	dir, rest := "/", path
	for links := 0; rest != "" && links < maxLinks; {
		var name string
		name, rest, _ = strings.Cut(rest, "/")
		entry = filepath.Join(dir, name)
		info, err := os.Lstat(entry)
		switch {
		case err != nil:
			return "", ""
		case matches(info):
			return entry, rest
		case info.Mode()&fs.ModeSymlink != 0:
			target, _ := os.Readlink(entry) // it was just found
			links, rest = links+1, target+"/"+rest
			if filepath.IsAbs(target) {
				dir = "/"
			}
		default:
			dir = entry
		}
	}
	return "", ""
}

// Controls reports whether this process is root, and the given user can change a directory or what its path refers to.
func Controls(user atomicfile.Owner, dir string) bool {
	if os.Geteuid() != 0 || !user.Set || user.UID == 0 {
		return false
	}
	entry, _ := find(dir, func(info fs.FileInfo) bool {
		owner, mode := atomicfile.OwnerOf(info), info.Mode()
		shared := mode&0o002 != 0 || (mode&0o020 != 0 && owner.GID != 0)
		return owner.UID == user.UID || (shared && mode.IsDir() && mode&fs.ModeSticky == 0)
	})
	return entry != "" && !errors.Is(As(user, func() error {
		_, err := os.Lstat(entry)
		return err
	}), fs.ErrPermission) // the user cannot reach it
}

// In is like [As] if the user controls the directory. Otherwise it calls f with root's permissions, even within As.
func In(dir string, user atomicfile.Owner, f func() error) error {
	return AsRoot(func() error {
		if Controls(user, dir) {
			return As(user, f)
		}
		return f()
	})
}

// AsRoot suspends the effect of [As] while it calls f.
func AsRoot(f func() error) error { return As(atomicfile.Owner{GID: os.Getegid(), Set: true}, f) }

func isForeign(info fs.FileInfo) bool { return atomicfile.OwnerOf(info).UID != 0 }

// Controller returns the first user other than root that owns a part of a path. It returns the zero
// value if there is none, or if this process is not root.
func Controller(path string) atomicfile.Owner {
	if os.Geteuid() == 0 {
		entry, _ := find(path, isForeign)
		if info, err := os.Lstat(entry); err == nil {
			return atomicfile.OwnerOf(info)
		}
	}
	return atomicfile.Owner{}
}
