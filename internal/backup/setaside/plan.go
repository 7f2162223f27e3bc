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

	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/data/tablespace"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// Host describes the directories of a member.
type Host struct {
	DataDir  string // empty for a witness
	RunDir   string
	StoreDir string // empty with an external etcd
	GroupDir string // dcf_data_path; empty without DCF
	// Keep lists files that the configuration refers to. They stay in the run directory.
	Keep  []string
	Owner atomicfile.Owner
}

// Move moves some entries of a directory to another one.
type Move struct {
	What  string   `json:"what"`
	From  string   `json:"from"`
	To    string   `json:"to"`
	Names []string `json:"names"`
	// Links are changed before the move. A server that is started on data that was set aside must not
	// write to the WAL and the tablespaces of the member's next database.
	Links []link `json:"links,omitempty"`
}

// link is a symbolic link, with its path relative to the data directory and both its targets.
type link struct {
	Name string `json:"name"`
	Old  string `json:"old"`
	New  string `json:"new"`
}

// Plan is a list of moves. It is also the content of the journal.
type Plan struct {
	ID    string `json:"id"`
	Moves []Move `json:"moves"`
	// Undoes is the ID of the earlier plan whose files the last moves bring back, and Own is the number of
	// moves before those.
	Undoes string `json:"undoes,omitempty"`
	Own    int    `json:"own"`
	Done   int    `json:"done"` // number of finished moves
	// Tablespaces are the lines of [restore.TablespaceList], for a later plan that finds no data directory.
	Tablespaces []string `json:"tablespaces,omitempty"`
	// Unarchived is the number of WAL files that the server had yet to archive.
	Unarchived int `json:"unarchived,omitempty"`
	// Backlog is the directory to which the WAL files that a former primary had yet to archive are moved, if there are any.
	Backlog string `json:"backlog,omitempty"`
	// Subscribes is set for an undo if the database that it replaces has replication origins.
	Subscribes bool `json:"subscribes,omitempty"`
	// Database describes the WAL in the data directory.
	Database restore.Former `json:"database,omitzero"`
}

const asidePrefix = "before-"

// add appends the move of those entries of dir that the function selects, if there are any.
func (p *Plan) add(what, dir, to string, selects func(fs.DirEntry) bool) error {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	m := Move{What: what, From: dir, To: to}
	for _, entry := range entries {
		if entry.Name() != engine.LostFound && selects(entry) {
			m.Names = append(m.Names, entry.Name())
		}
	}
	if len(m.Names) > 0 && !slices.ContainsFunc(p.Moves, func(other Move) bool { return other.From == dir }) {
		p.Moves = append(p.Moves, m)
	}
	return nil
}

// resolve follows symbolic links, so that the neighbor of a directory is on the same volume.
func resolve(dir string) string {
	if target, err := filepath.EvalSymlinks(dir); err == nil {
		return target
	}
	return filepath.Clean(dir)
}

func (p *Plan) beside(dir string) string { return resolve(dir) + "." + asidePrefix + p.ID }

func (p *Plan) addBeside(what, dir string, selects func(fs.DirEntry) bool) error {
	return p.add(what, resolve(dir), p.beside(dir), selects)
}

// subdirectory returns the directory in a tablespace that receives its files. Copies and restores ignore such a name.
func subdirectory(dir, id string) string {
	return filepath.Join(dir, tablespace.AsidePrefix+asidePrefix+id)
}

// placeOfTablespace returns the directory to which the files of a tablespace move. Its parent usually belongs to root,
// or is on another volume.
func (p *Plan) placeOfTablespace(dir string) string {
	beside := Move{From: resolve(dir), To: p.beside(dir)}
	if isThere(beside.From) && beside.checkPossible() != nil {
		return subdirectory(beside.From, p.ID)
	}
	return beside.To
}

func everything(fs.DirEntry) bool { return true }

func startsWith(prefix string) func(fs.DirEntry) bool {
	return func(entry fs.DirEntry) bool { return strings.HasPrefix(entry.Name(), prefix) }
}

// plan lists what the host has now.
func (h Host) plan(id string) (*Plan, error) {
	p := &Plan{ID: id}
	if h.DataDir != "" {
		if err := h.asUser(func() error { return h.addDatabase(p) }); err != nil {
			return nil, err
		}
	}
	if filepath.IsAbs(h.GroupDir) && !engine.Within(h.DataDir, h.GroupDir) {
		if err := h.addEntries(h.GroupDir, func() error { return p.addBeside("the log of the DCF group", h.GroupDir, everything) }); err != nil {
			return nil, err
		}
	}
	if h.StoreDir != "" {
		if err := h.addEntries(h.StoreDir, func() error { return p.addBeside("the embedded store", h.StoreDir, everything) }); err != nil {
			return nil, err
		}
	}
	err := h.addEntries(h.RunDir, func() error {
		return p.add("the member's saved state", h.RunDir, filepath.Join(h.RunDir, asidePrefix+id), h.isState)
	})
	p.Own = len(p.Moves)
	return p, err
}

func (h Host) addDatabase(p *Plan) error {
	if err := p.addBeside("the data directory", h.DataDir, everything); err != nil {
		return err
	}
	prefix := engine.TablespacePrefix(h.DataDir)
	var links []link
	for _, path := range restore.OwnLinks(h.DataDir, h.RunDir) {
		old, err := os.Readlink(path)
		if err != nil {
			return err
		}
		dir, err := filepath.EvalSymlinks(path)
		if err != nil && !filepath.IsAbs(old) {
			continue
		} else if err != nil {
			dir = old // the directory was lost, and the next database may create it again
		}
		name, _ := filepath.Rel(h.DataDir, path) // path is below DataDir
		what, selects := "the WAL", walfile.IsServerEntry
		if filepath.Dir(name) == "pg_tblspc" {
			what, selects = "a tablespace", startsWith(prefix)
		}
		if engine.Within(resolve(h.DataDir), dir) { // it moves with the data directory
			inside, _ := filepath.Rel(resolve(h.DataDir), dir) // as checked above
			links = append(links, link{Name: name, Old: old, New: filepath.Join(p.beside(h.DataDir), inside)})
			continue
		}
		to := p.beside(dir)
		if filepath.Dir(name) == "pg_tblspc" {
			p.Tablespaces = append(p.Tablespaces, filepath.Join(dir, prefix))
			to = p.placeOfTablespace(dir)
		}
		links = append(links, link{Name: name, Old: old, New: to})
		if err := p.add(what, resolve(dir), to, selects); err != nil {
			return err
		}
	}
	if len(links) > 0 {
		p.Moves[0].Links = links
		return nil
	}
	p.Tablespaces = restore.KnownTablespaces(h.RunDir)
	for _, known := range p.Tablespaces {
		dir := filepath.Dir(known)
		if err := p.add("a tablespace of an earlier restore", resolve(dir), p.placeOfTablespace(dir), startsWith(filepath.Base(known))); err != nil {
			return err
		}
	}
	return nil
}

// isState reports whether an entry of the run directory describes the old database or its cluster.
func (h Host) isState(entry fs.DirEntry) bool {
	name := entry.Name()
	for _, pattern := range []string{claimName, "volume", restore.TablespaceList, restore.FormerList, "set-aside*", asidePrefix + "*", "*." + asidePrefix + "*",
		"replaced-*", "gausskit-verify-*", "gausskit-audit*", "log", "*.log", "*.log.*", "*.lock", ".*"} {
		if stays, _ := filepath.Match(pattern, name); stays { // the patterns are valid
			return false
		}
	}
	path := filepath.Join(h.RunDir, name)
	return !slices.ContainsFunc(append([]string{h.DataDir, h.StoreDir}, h.Keep...), func(kept string) bool { return engine.Within(path, kept) })
}

// countUnarchived returns the number of WAL files that wait for the archiver.
func (h Host) countUnarchived() (n int) {
	for _, dir := range []string{"pg_wal", "pg_xlog"} {
		entries, _ := os.ReadDir(filepath.Join(h.DataDir, dir, "archive_status")) // a server has only one of them
		for _, entry := range entries {
			if name, ready := strings.CutSuffix(entry.Name(), ".ready"); ready && restore.IsSegment(name) {
				n++
			}
		}
	}
	return n
}

// backlogAfter returns the value of [Plan.Backlog].
func (h Host) backlogAfter(p *Plan) string {
	if entries, _ := os.ReadDir(filepath.Join(h.RunDir, restore.BacklogDir)); len(entries) == 0 { // most members have none
		return ""
	}
	return filepath.Join(h.RunDir, asidePrefix+p.ID, restore.BacklogDir)
}

// undo appends the moves that bring back the files of an earlier plan.
func (p *Plan) undo(earlier *Plan) error {
	p.Undoes = earlier.ID
	for _, m := range slices.Backward(earlier.Moves[:earlier.Own]) {
		for _, name := range m.Names {
			if _, err := os.Lstat(filepath.Join(m.To, name)); err != nil {
				return fmt.Errorf("cannot bring back %s: %w", m.What, err)
			}
		}
		back := Move{What: m.What, From: m.To, To: m.From, Names: m.Names}
		for _, l := range m.Links {
			back.Links = append(back.Links, link{Name: l.Name, Old: l.New, New: l.Old})
		}
		p.Moves = append(p.Moves, back)
	}
	return nil
}
