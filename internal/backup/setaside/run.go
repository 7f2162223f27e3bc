// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package setaside

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/filelock"
	"github.com/gausskit/gausskit/internal/host/privilege"
)

const (
	// journalName is the file in the run directory with the plan that is in progress. The file of a finished
	// plan has its ID in the name.
	journalName = "set-aside.json"
	// claimName is the file in the run directory that a running manager locks.
	claimName = "claim"
	idLayout  = "20060102-150405"
)

// ErrRefused means that nothing was changed.
var ErrRefused = errors.New("cannot set the data aside")

func refuse(format string, args ...any) error {
	return fmt.Errorf("%w: %w", ErrRefused, fmt.Errorf(format, args...))
}

func (h Host) finished(id string) string { return filepath.Join(h.RunDir, "set-aside-"+id+".json") }

// CheckFinished returns an error if the member's files are only partly moved.
func CheckFinished(runDir string) error {
	if _, err := os.Stat(filepath.Join(runDir, journalName)); err == nil {
		return errors.New("gausskit set-aside has moved only some of this member's files; run it again to finish")
	}
	return nil
}

// HasRun reports whether files were ever set aside on the host.
func HasRun(runDir string) bool { return len(Host{RunDir: runDir}.ids()) > 0 }

// Run sets the host's files aside. If undo is the ID of an earlier plan, it then brings back the files
// of that plan. It calls confirm before it changes anything, and stops if that returns an error. An
// interrupted plan is finished instead of starting a new one.
func (h Host) Run(ctx context.Context, undo string, confirm func(*Plan) error) (*Plan, error) {
	unlock, err := h.lock(ctx)
	if err != nil {
		return nil, err
	}
	defer unlock()
	p, err := readPlan(filepath.Join(h.RunDir, journalName))
	if errors.Is(err, fs.ErrNotExist) {
		p, err = h.newPlan(ctx, undo)
	} else if err == nil && undo != "" && undo != p.Undoes {
		err = CheckFinished(h.RunDir)
	}
	if err != nil {
		return nil, refuse("%w", err)
	}
	if len(p.Moves) == 0 {
		return p, nil
	}
	if err := confirm(p); err != nil {
		return nil, err
	}
	// The operator may have taken a long time to answer, and the locks do not keep a server from being
	// started by hand.
	inUse := h.checkUnused(p)
	facts := custody.Facts{Found: custody.Unmatched, Consent: true}
	facts.Set(custody.InUse, inUse != nil)
	verdict := custody.Judge(custody.Restore, facts)
	if err := verdict.Err(); err != nil {
		return nil, cmp.Or(inUse, err)
	}
	return p, h.execute(verdict.Permit, p)
}

func (h Host) newPlan(ctx context.Context, undo string) (*Plan, error) {
	now := time.Now().UTC()
	for isThere(h.finished(now.Format(idLayout))) {
		now = now.Add(time.Second)
	}
	p, err := h.plan(now.Format(idLayout))
	if err != nil {
		return nil, err
	}
	if undo == "" {
		if h.DataDir != "" {
			p.Unarchived, p.Backlog = h.countUnarchived(), h.backlogAfter(p)
			p.Database, err = restore.ReadFormer(ctx, h.DataDir)
		}
		return p, errors.Join(err, h.checkUnused(p))
	}
	earlier, err := readPlan(h.finished(filepath.Base(undo)))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("nothing was set aside with the ID %q; this host has: %s", undo, cmp.Or(strings.Join(h.ids(), ", "), "none"))
	} else if err != nil {
		return nil, err
	}
	p.Subscribes = h.hasOrigins()
	return p, errors.Join(p.undo(earlier), h.checkUnused(p))
}

// hasOrigins reports whether the database had a replication origin at its last checkpoint. Each
// subscription has one.
func (h Host) hasOrigins() bool {
	const empty = 8 // a magic number and a checksum (CheckPointReplicationOrigin in origin.c)
	info, err := os.Stat(filepath.Join(h.DataDir, "pg_logical", "replorigin_checkpoint"))
	return h.DataDir != "" && err == nil && info.Size() > empty
}

// ids lists the plans that can be undone.
func (h Host) ids() (ids []string) {
	entries, _ := os.ReadDir(h.RunDir) // a new host has no run directory
	for _, entry := range entries {
		if id, ok := strings.CutPrefix(entry.Name(), "set-aside-"); ok {
			ids = append(ids, strings.TrimSuffix(id, ".json"))
		}
	}
	return ids
}

func isThere(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

func readPlan(path string) (*Plan, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	p := new(Plan)
	if err := json.Unmarshal(text, p); err != nil {
		return nil, fmt.Errorf("cannot parse %s: %w", path, err)
	}
	if min(p.Own, p.Done) < 0 || max(p.Own, p.Done) > len(p.Moves) {
		return nil, fmt.Errorf("%s is damaged: it counts more moves than it lists", path)
	}
	names := []string{p.ID, p.Undoes}
	for _, m := range p.Moves {
		names = append(names, m.Names...)
	}
	if slices.ContainsFunc(names, func(name string) bool { return name == ".." || strings.Contains(name, "/") }) {
		return nil, fmt.Errorf("%s is damaged: it has a path in place of a name", path)
	}
	return p, nil
}

// lock takes the locks of the manager and the store node, and checks that no server runs.
func (h Host) lock(ctx context.Context) (unlock func(), err error) {
	var files []*os.File
	release := func() {
		for _, f := range files {
			_ = f.Close() // nothing was written
		}
	}
	defer func() {
		if err != nil {
			release()
		}
	}()
	if err := privilege.In(filepath.Dir(h.RunDir), h.Owner, func() error { return engine.MakeDir(h.RunDir, h.Owner) }); err != nil {
		return nil, refuse("%w", err)
	}
	var claim *os.File
	err = h.inRunDir(func(h Host) (err error) {
		claim, _, err = engine.OpenLog(filepath.Join(h.RunDir, claimName), h.Owner)
		return err
	})
	if err != nil {
		return nil, refuse("%w", err)
	}
	files = append(files, claim)
	if err := filelock.Try(claim); err != nil {
		return nil, refuse("the member is running; stop it first, for example with systemctl stop gausskit-member")
	}
	if err := h.checkNoServer(); err != nil || h.StoreDir == "" {
		return release, err
	}
	store, err := os.OpenFile(filepath.Join(h.StoreDir, "lock"), os.O_RDWR, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return release, nil
	} else if err != nil {
		return nil, refuse("%w", err)
	}
	files = append(files, store)
	// A store node keeps running for the other members, and needs a moment to notice that they are gone.
	brief, cancel := context.WithTimeout(ctx, 15*time.Second)
	defer cancel()
	if err := filelock.WaitRecord(brief, store); err != nil {
		return nil, refuse("this host's node of the embedded store is running; stop the members and witnesses on all hosts first")
	}
	return release, nil
}

func (h Host) checkNoServer() error {
	dir, err := os.Stat(h.DataDir)
	if h.DataDir == "" {
		return nil
	} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return refuse("%w", err)
	}
	if err := (engine.Volume{DataDir: h.DataDir, Note: filepath.Join(h.RunDir, "volume")}).Missing(); err != nil {
		return refuse("%w", err)
	}
	if dir == nil {
		return nil
	}
	switch pids, err := postmaster.ProcessesAt(h.DataDir, dir, "postgres", "postmaster", "gaussdb"); {
	case len(pids) > 0:
		return refuse("a server is running in %s (process %d); stop it first", h.DataDir, pids[0])
	case err != nil:
		return refuse("cannot tell whether a server is running in %s: %w", h.DataDir, err)
	}
	return nil
}

// checkUnused checks that no running server has files in the directories of a plan.
func (h Host) checkUnused(p *Plan) error {
	for _, m := range p.Moves[p.Done:] {
		if restore.InUse(m.From, "") {
			return fmt.Errorf("a running server on this host uses %s; stop it first", m.From)
		}
		if err := (Host{DataDir: m.From, RunDir: m.From}).checkNoServer(); err != nil {
			return err
		}
	}
	return nil
}

func (h Host) execute(permit custody.Permit, p *Plan) error {
	if err := permit.Check(custody.Restore); err != nil {
		return err
	}
	for ; ; p.Done++ {
		text, err := json.MarshalIndent(p, "", " ")
		if err == nil {
			err = h.inRunDir(func(h Host) error {
				return atomicfile.Write(filepath.Join(h.RunDir, journalName), append(text, '\n'), 0o600, h.Owner)
			})
		}
		if err != nil {
			return err
		}
		if p.Done == len(p.Moves) {
			break
		}
		m := p.Moves[p.Done]
		if err := h.move(m); errors.Is(err, syscall.EXDEV) {
			return fmt.Errorf("cannot move %s, because %s and %s are on different volumes: move %[4]s into %[3]s yourself, for example with mv, and then run gausskit set-aside again",
				m.What, m.From, m.To, m.subject())
		} else if err != nil {
			return fmt.Errorf("cannot move %s to %s: %w; correct this, and then run gausskit set-aside again", m.What, m.To, err)
		}
	}
	if p.Undoes != "" {
		for _, m := range p.Moves[p.Own:] {
			h.removeEmptied(m)
		}
	}
	return h.inRunDir(func(h Host) error { return h.finish(p) })
}

// finish records a plan whose moves are done.
func (h Host) finish(p *Plan) error {
	if err := restore.SaveTablespaces(h.RunDir, p.Tablespaces, h.Owner); err != nil {
		return err
	}
	if former := p.Database; former.LastCommit.Start != 0 {
		former.ID, former.Dir = p.ID, p.Moves[0].To // the data directory is moved first
		if err := (restore.Records{RunDir: h.RunDir, Owner: h.Owner}).AddFormer(former); err != nil {
			return err
		}
	}
	if p.Undoes != "" {
		if err := atomicfile.Remove(h.finished(p.Undoes)); err != nil {
			return err
		}
	}
	if err := os.Rename(filepath.Join(h.RunDir, journalName), h.finished(p.ID)); err != nil {
		return err
	}
	return atomicfile.SyncDir(h.RunDir)
}

func (m Move) subject() string {
	if len(m.Names) == 1 {
		return filepath.Join(m.From, m.Names[0])
	}
	return "the contents of " + m.From
}

// execute can be repeated after an interruption.
func (m Move) execute() error {
	if err := m.prepare(); err != nil {
		return err
	}
	return m.rename()
}

// prepare creates the target directory, and changes the links.
func (m Move) prepare() error {
	from, err := os.Stat(m.From)
	if err != nil {
		return err
	}
	var owner atomicfile.Owner
	if os.Geteuid() == 0 { // another user cannot give the new directory a group that it is not in
		owner = atomicfile.OwnerOf(from)
	}
	if err := engine.MakeDir(m.To, owner); err != nil {
		return err
	}
	for _, l := range m.Links {
		if err := relink(filepath.Join(m.From, l.Name), l.New); err != nil {
			return err
		}
	}
	if err := atomicfile.SyncDir(filepath.Dir(m.To)); !errors.Is(err, fs.ErrPermission) { // the parent need not be readable
		return err
	}
	return nil
}

func (m Move) rename() error {
	for _, name := range m.Names {
		source, target := filepath.Join(m.From, name), filepath.Join(m.To, name)
		if there, err := engine.Exists(source); err != nil {
			return err
		} else if !there {
			continue
		}
		if isThere(target) { // a rename would replace it
			return fmt.Errorf("%s: %w", target, fs.ErrExist)
		}
		if err := os.Rename(source, target); err != nil {
			return err
		}
	}
	return errors.Join(atomicfile.SyncDir(m.To), atomicfile.SyncDir(m.From))
}

// relink changes the target of a symbolic link, unless the link has already been moved.
func relink(path, target string) error {
	if !isThere(path) {
		return nil
	}
	next := path + ".new"
	if err := atomicfile.Remove(next); err != nil {
		return err
	}
	if err := os.Symlink(target, next); err != nil {
		return err
	}
	if err := os.Rename(next, path); err != nil {
		return err
	}
	return atomicfile.SyncDir(filepath.Dir(path))
}
