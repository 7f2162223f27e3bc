// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/filelock"
	"github.com/gausskit/gausskit/internal/host/posix"
)

// managerNote is a file in the data directory. Backup tools skip its name.
const managerNote = "pgsql_tmp.manager"

// ManagerNote lets a data directory name the lock of its manager, which is in the run directory. A second
// manager with another run directory can then find it. A lock on the data directory itself would keep its
// volume from being unmounted.
type ManagerNote struct {
	DataDir, Lock string
	Owner         atomicfile.Owner
}

// identity keeps the note from applying to a copy of the data directory.
func (n ManagerNote) identity() string {
	var st posix.Stat
	if info, err := os.Stat(n.DataDir); err == nil { // otherwise there is no note either
		st, _ = posix.StatOf(info)
	}
	return fmt.Sprintf("%d/%d\n", st.Device, st.Inode)
}

func (n ManagerNote) read() string {
	text, _ := os.ReadFile(filepath.Join(n.DataDir, managerNote)) // absent before the first start
	return string(text)
}

// Write names this manager's lock. A failure only weakens the protection.
func (n ManagerNote) Write() {
	if text := n.identity() + n.Lock; n.read() != text {
		_ = atomicfile.Write(filepath.Join(n.DataDir, managerNote), []byte(text), 0o640, n.Owner)
	}
}

// Take returns ha.ErrClaimed if the note names another lock that is held. Otherwise it updates an existing note.
func (n ManagerNote) Take() error {
	other, applies := strings.CutPrefix(n.read(), n.identity())
	if !applies {
		return nil
	}
	if heldByOther(other, n.Lock) {
		return fmt.Errorf("%w: a manager with the run directory %s uses it", ha.ErrClaimed, filepath.Dir(other))
	}
	n.Write()
	return nil
}

func heldByOther(path, own string) bool {
	f, err := posix.OpenNoFollow(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return false
	}
	defer f.Close()
	theirs, err := f.Stat()
	if ours, oerr := os.Stat(own); err != nil || (oerr == nil && os.SameFile(theirs, ours)) {
		return false
	}
	return errors.Is(filelock.Try(f), filelock.ErrHeld)
}
