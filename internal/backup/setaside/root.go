// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package setaside

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"syscall"

	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/privilege"
)

// The server's user can write the journal and the links in the data directory, so root plans and moves with that
// user's permissions. This file has the few steps that need more.

var asideSuffix = regexp.MustCompile(`\.` + asidePrefix + `\d{8}-\d{6}$`) // read-only

// isBeside reports whether aside is a name that a plan gives to the neighbor of dir.
func isBeside(dir, aside string) bool {
	return aside != dir && asideSuffix.ReplaceAllString(aside, "") == dir && filepath.IsAbs(dir) && dir == filepath.Clean(dir)
}

// asUser calls f with the permissions of the server's user, unless that user controls none of the member's directories.
func (h Host) asUser(f func() error) error {
	for _, dir := range []string{h.RunDir, h.DataDir, h.StoreDir} {
		if dir != "" && privilege.Controls(h.Owner, dir) {
			return privilege.As(h.Owner, f)
		}
	}
	return f()
}

// inRunDir calls f with the permissions for the run directory. That of a witness may belong to root.
func (h Host) inRunDir(f func(Host) error) error {
	if !belongsToRoot(h.RunDir) {
		return privilege.In(h.RunDir, h.Owner, func() error { return f(h) })
	}
	return privilege.PinOwned(h.RunDir, 0, func(dir string) error {
		h.RunDir = dir
		return f(h)
	})
}

func belongsToRoot(dir string) bool {
	info, err := os.Stat(dir)
	return err == nil && os.Geteuid() == 0 && atomicfile.OwnerOf(info).UID == 0
}

// addEntries plans the move of one of the manager's own directories, which belongs to root if the manager runs as root.
func (h Host) addEntries(dir string, add func() error) error {
	if belongsToRoot(dir) {
		return privilege.PinOwned(dir, 0, func(string) error { return add() })
	}
	return h.asUser(add)
}

func (h Host) move(m Move) error {
	store := resolve(h.StoreDir)
	ofStore := (m.From == store && isBeside(store, m.To)) || (m.To == store && isBeside(store, m.From))
	if h.StoreDir != "" && ofStore && belongsToRoot(store) {
		return h.moveStore(m, store)
	}
	err := h.asUser(m.execute)
	if !errors.Is(err, fs.ErrPermission) || !h.Owner.Set {
		return err
	}
	if h.needsRootBeside(m.From, m.To) {
		if err := engine.MakeDir(m.To, h.Owner); err != nil {
			return err
		}
	}
	if err = h.asUser(m.prepare); err == nil {
		// A manager that runs as root leaves subdirectories which the owner of their parent cannot move.
		err = m.renameBetween(h.Owner.UID)
	}
	if err != nil {
		return fmt.Errorf("%w (files are moved with the permissions of the server's user)", err)
	}
	return nil
}

// needsRootBeside reports whether aside is the neighbor of a directory of the server's user, in a parent that this
// user cannot change.
func (h Host) needsRootBeside(dir, aside string) bool {
	var info fs.FileInfo
	err := privilege.As(h.Owner, func() (err error) {
		info, err = os.Lstat(dir)
		return err
	})
	owned := err == nil && info.IsDir() && atomicfile.OwnerOf(info).UID == h.Owner.UID
	return owned && isBeside(dir, aside) && !privilege.Controls(h.Owner, filepath.Dir(dir))
}

// moveStore moves the files of a store node that runs as root. The member file names its directory.
func (h Host) moveStore(m Move, resolved string) error {
	return privilege.PinOwned(h.StoreDir, 0, func(configured string) error {
		if resolve(configured) != resolved {
			return fmt.Errorf("%s was replaced", h.StoreDir)
		}
		err := privilege.Pin(filepath.Dir(m.To), func(parent string) error {
			if err := engine.MakeDir(filepath.Join(parent, filepath.Base(m.To)), atomicfile.Owner{}); err != nil {
				return err
			}
			return atomicfile.SyncDir(parent)
		})
		if err != nil {
			return err
		}
		return m.renameBetween(0)
	})
}

// renameBetween moves the entries if both directories belong to the given user.
func (m Move) renameBetween(uid int) error {
	return privilege.PinOwned(m.From, uid, func(from string) error {
		return privilege.PinOwned(m.To, uid, func(to string) error { return Move{From: from, To: to, Names: m.Names}.rename() })
	})
}

// removeEmptied removes the directory that an undo has emptied. That fails if the operator has added files.
func (h Host) removeEmptied(m Move) {
	remove := func() error { return syscall.Rmdir(m.From) }
	if h.asUser(remove) != nil && isBeside(m.To, m.From) {
		_ = privilege.In(filepath.Dir(m.From), h.Owner, remove) // an empty directory does no harm
	}
}
