// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package setaside

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// Foreign makes room for a copy on a member whose data does not belong to its cluster; see [ha.DataMover].
// It moves the contents of the data directory to a new directory in runDir, and the files of each
// tablespace to a directory beside that tablespace. It deletes nothing. Only an operator's request leads here.
func Foreign(dataDir, runDir string, serverRuns bool, owner atomicfile.Owner, log *zap.Logger) error {
	facts := custody.Facts{Found: custody.Unmatched, Consent: true}
	facts.Set(custody.InUse, serverRuns)
	if err := custody.Judge(custody.Restore, facts).Err(); err != nil {
		return fmt.Errorf("%w: %w; stop it first", ha.ErrCannotCopy, err)
	}
	fail := func(err error) error {
		return fmt.Errorf("%w: cannot move the contents of %s to %s: %w; move or delete them yourself; the member will then copy the primary's data",
			ha.ErrCannotCopy, dataDir, runDir, err)
	}
	if err := engine.MakeDir(runDir, owner); err != nil {
		return fail(err)
	}
	name := "replaced-" + time.Now().UTC().Format("20060102T150405Z")
	aside, err := os.MkdirTemp(runDir, name+"-")
	if err != nil {
		return fail(err)
	}
	defer os.Remove(aside) // fails unless nothing was moved
	var inner []link
	for _, path := range restore.OwnLinks(dataDir, runDir) {
		dir, err := filepath.EvalSymlinks(path)
		relative, _ := filepath.Rel(dataDir, path) // path is below dataDir
		switch {
		case err != nil: // the directory is missing
		case engine.Within(resolve(dataDir), dir):
			inside, _ := filepath.Rel(resolve(dataDir), dir) // as checked above
			inner = append(inner, link{Name: relative, New: filepath.Join(aside, inside)})
		case filepath.Dir(relative) == "pg_tblspc" && !restore.InUse(dir, dataDir):
			to, err := moveTablespace(path, dir, name, engine.TablespacePrefix(dataDir))
			if err != nil { // gs_ctl would delete the files
				return fmt.Errorf("%w: cannot move the files of the tablespace in %s aside: %w; move or delete them yourself", ha.ErrCannotCopy, dir, err)
			}
			if to != "" {
				log.Warn("moved a tablespace aside with the data that does not belong to this cluster", zap.String("to", to))
			}
		}
	}
	var p Plan
	if err := p.add("the data directory", dataDir, aside, everything); err != nil {
		return fail(err)
	}
	if len(p.Moves) == 0 {
		return nil
	}
	if err := p.Moves[0].execute(); err != nil {
		return fail(err)
	}
	log.Warn("the data directory held data that does not belong to this cluster; it was moved aside, and you can delete it when you no longer need it",
		zap.String("from", dataDir), zap.String("to", aside))
	for _, l := range inner {
		err = errors.Join(err, relink(filepath.Join(aside, l.Name), l.New))
	}
	return err
}

// moveTablespace moves the entries of dir that begin with prefix, and makes the link at path follow them.
// They go to a subdirectory if dir is a mount point or its parent is not writable. The result is their
// new directory, or "" if there are none.
func moveTablespace(path, dir, name, prefix string) (string, error) {
	var p Plan
	if err := p.add("a tablespace", dir, dir+"."+name, startsWith(prefix)); err != nil || len(p.Moves) == 0 {
		return "", err
	}
	m := p.Moves[0]
	if err := m.execute(); err != nil {
		if removed := os.Remove(m.To); removed != nil && isThere(m.To) { // some entries were moved
			return "", err
		}
		m.To = filepath.Join(dir, name)
		if err := m.execute(); err != nil {
			return "", err
		}
	}
	return m.To, relink(path, m.To)
}
