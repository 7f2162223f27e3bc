// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package setaside

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/posix"
	"github.com/gausskit/gausskit/internal/host/privilege"
)

// This file has what a manager needs to move its own files, without an operator who could correct a problem halfway.

// CheckStopped returns an error unless it is known that no server runs in the data directory.
func (h Host) CheckStopped() error { return h.checkNoServer() }

// IsFinished reports whether a plan has moved all of its files, and was neither undone nor discarded.
func (h Host) IsFinished(id string) bool { return isThere(h.finished(id)) }

// CheckMovable returns an error if [Host.Run] would stop at a directory that it cannot create or move to. The member may be running.
func (h Host) CheckMovable() error {
	p, err := h.plan("00000000-000000")
	if err != nil {
		return err
	}
	for _, m := range p.Moves {
		if err := m.checkPossible(); err != nil {
			return err
		}
	}
	return nil
}

// checkPossible returns an error if the manager cannot create the target directory, or cannot rename files into it.
func (m Move) checkPossible() error {
	parent := filepath.Dir(m.To)
	from, ferr := os.Stat(m.From)
	to, terr := os.Stat(parent)
	if err := errors.Join(ferr, terr); err != nil {
		return err
	}
	if device(from) != device(to) {
		return fmt.Errorf("cannot move %s aside, because %s is a mount point", m.What, m.From)
	}
	const writeAndSearch = 0o3
	if err := posix.Access(parent, writeAndSearch); err != nil {
		return fmt.Errorf("cannot move %s aside, because the manager cannot create a directory in %s: %w", m.What, parent, err)
	}
	return nil
}

func device(info fs.FileInfo) string {
	if st, ok := posix.StatOf(info); ok {
		return fmt.Sprint(st.Device)
	}
	return ""
}

// CheckKept returns an error that matches [fs.ErrNotExist] if files that a plan has set aside are missing.
func (h Host) CheckKept(id string) error {
	earlier, err := readPlan(h.finished(filepath.Base(id)))
	if err != nil {
		return err
	}
	return new(Plan).undo(earlier)
}

// Kept returns the directories that hold the files which a plan has set aside.
func (h Host) Kept(id string) (dirs []string, err error) {
	moves, err := h.keptMoves(id)
	for _, m := range moves {
		dirs = append(dirs, m.To)
	}
	return dirs, err
}

func (h Host) keptMoves(id string) ([]Move, error) {
	file := h.finished(filepath.Base(id))
	p, err := readPlan(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	isOwn := func(m Move) bool {
		isNeighbor := isBeside(m.From, m.To) && strings.HasSuffix(m.To, id)
		return isNeighbor || m.To == filepath.Join(h.RunDir, asidePrefix+id) || m.To == subdirectory(m.From, id)
	}
	if moves := p.Moves[:p.Own]; !slices.ContainsFunc(moves, func(m Move) bool { return !isOwn(m) }) {
		return moves, nil
	}
	return nil, fmt.Errorf("%s is damaged: it names a directory of another plan", file)
}

// Discard deletes the files that a plan has set aside, and leaves those that were added later. It follows no link, refuses
// while a server uses the files, and can be repeated after an interruption.
func (h Host) Discard(id string) error {
	moves, err := h.keptMoves(id)
	if err != nil {
		return err
	}
	moves = slices.DeleteFunc(moves, func(m Move) bool { return !isThere(m.To) })
	var back Plan
	for _, m := range moves {
		back.Moves = append(back.Moves, Move{From: m.To, To: m.From})
	}
	if err := h.checkUnused(&back); err != nil {
		return err
	}
	for i, m := range moves {
		if err := h.deleteEntries(m); err != nil {
			return fmt.Errorf("cannot delete %s: %w", m.To, err)
		}
		h.removeEmptied(back.Moves[i])
	}
	return h.inRunDir(func(h Host) error { return atomicfile.Remove(h.finished(filepath.Base(id))) })
}

func (h Host) deleteEntries(m Move) error {
	if info, err := os.Lstat(m.To); err != nil || !info.IsDir() {
		return errors.Join(err, errors.New("it is not a directory"))
	}
	remove := func(dir string) error {
		for _, name := range m.Names {
			if name == "" || name == "." {
				continue
			}
			if err := os.RemoveAll(filepath.Join(dir, name)); err != nil {
				return err
			}
		}
		return nil
	}
	err := h.asUser(func() error { return remove(m.To) })
	if errors.Is(err, fs.ErrPermission) && h.Owner.Set { // a manager that runs as root leaves subdirectories of its own
		return privilege.PinOwned(m.To, h.Owner.UID, remove)
	}
	return err
}
