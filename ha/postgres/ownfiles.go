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

// A full copy and pg_rewind both fetch all the upstream's files, including a certificate issued for
// the upstream's host name. Clients and members that use verify-full could then no longer connect.
// A member therefore preserves its own certificate and key outside the data directory.

// ownDir holds the preserved files during a copy or rewind.
const ownDir = "own"

// ownFiles lists the settings that name the preserved files, with their defaults.
var ownFiles = [...]struct { // read-only
	setting, usual string
	secret         bool // the server does not start if the file is group-readable
}{
	{"ssl_cert_file", "server.crt", false}, {"ssl_key_file", "server.key", true},
}

// ownPath returns the path of a preserved file, or "" if it is outside the data directory.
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

// keepOwn copies the files to ownDir. Files saved by an earlier attempt are kept, because the data
// directory may already contain the upstream's.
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

// returnOwn restores the files to the paths in the new configuration.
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

// carry copies a file if it exists. A symbolic link is copied as a link.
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
		return nil // the server could not read it either
	}
	if err != nil {
		return err
	}
	if secret {
		return atomicfile.Write(to, text, 0o600, e.owner)
	}
	return e.writeAbs(to, string(text))
}

// takeFiles makes the server's user the owner of all files in the data directory. pg_rewind fails
// partway through on a file that it cannot write, such as a certificate installed by root.
func (e *Engine) takeFiles() error {
	if e.user == nil {
		return nil // only root can change ownership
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
