// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/gausskit/gausskit/internal/atomicfile"
	"github.com/gausskit/gausskit/internal/engine"
)

// A copy and pg_rewind bring all files of the upstream, and its certificate is for the
// upstream's name: whoever checks names, as clients and members with verify-full do,
// would not come in here again. So a member keeps its own, beside the data meanwhile.

// ownDir has these files while others take their place.
const ownDir = "own"

// ownFiles are the settings that name them, with their defaults.
var ownFiles = [...]struct { // read-only
	setting, usual string
	secret         bool // the server does not start when its group may read it
}{
	{"ssl_cert_file", "server.crt", false}, {"ssl_key_file", "server.key", true},
}

// ownPath is where such a file is, and empty when that is not in the data directory.
func (e *Engine) ownPath(setting, usual string) string {
	path := e.fileSetting(setting)
	if path == "" {
		path = usual
	}
	if !filepath.IsAbs(path) {
		path = e.path(path)
	}
	if !engine.Within(e.cfg.DataDir, path) {
		return ""
	}
	return path
}

// keepOwn puts them aside. What an attempt before this one has kept stays: by now the
// upstream's may be in their place.
func (e *Engine) keepOwn() error {
	if kept, err := engine.Exists(e.runPath(ownDir)); kept || err != nil {
		return err
	}
	for _, f := range ownFiles {
		if path := e.ownPath(f.setting, f.usual); path != "" {
			if err := e.carry(path, e.runPath(filepath.Join(ownDir, f.setting)), f.secret); err != nil {
				return err
			}
		}
	}
	return nil
}

// returnOwn puts them where the new configuration wants them.
func (e *Engine) returnOwn() error {
	for _, f := range ownFiles {
		if path := e.ownPath(f.setting, f.usual); path != "" {
			if err := e.carry(e.runPath(filepath.Join(ownDir, f.setting)), path, f.secret); err != nil {
				return err
			}
		}
	}
	return os.RemoveAll(e.runPath(ownDir))
}

// carry copies a file if it is there, and a link as a link.
func (e *Engine) carry(from, to string, secret bool) error {
	info, err := os.Lstat(from)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if err := e.makeDir(filepath.Dir(to)); err != nil {
		return err
	}
	if info.Mode()&fs.ModeSymlink != 0 {
		target, err := os.Readlink(from)
		if err == nil {
			err = atomicfile.Remove(to)
		}
		if err != nil {
			return err
		}
		return os.Symlink(target, to)
	}
	text, err := e.readFile(from)
	if errors.Is(err, ErrPermission) {
		return nil // the server could not use it either
	}
	if err != nil {
		return err
	}
	if secret {
		return atomicfile.Write(to, text, 0o600, e.owner)
	}
	return e.writeAbs(to, string(text))
}

// takeFiles gives the server's user all files of the data directory. pg_rewind ends
// half-way at one that it may not write, such as a certificate that root has put there.
func (e *Engine) takeFiles() error {
	if e.user == nil {
		return nil // whose they are nobody can change then
	}
	return filepath.WalkDir(e.cfg.DataDir+"/", func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := entry.Info()
		if err != nil || e.owned(path, info) == nil {
			return err
		}
		return os.Lchown(path, e.owner.UID, e.owner.GID)
	})
}
