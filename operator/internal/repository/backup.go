// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

const (
	stampLayout = "20060102T150405.000Z"
	unfinished  = ".partial-"
	// clockMargin covers the difference between the clocks of a member and of the file server.
	clockMargin = time.Hour
)

// Backup is a complete base backup.
type Backup struct {
	Database   Database
	Dir        string
	Begin, End time.Time
}

// Backups lists the database's backups, oldest first.
func (d Database) Backups() ([]Backup, error) {
	entries, err := entriesOf(d.baseDir())
	if err != nil {
		return nil, fmt.Errorf("list the backups: %w", err)
	}
	var list []Backup
	for _, e := range entries {
		first, second, _ := strings.Cut(e.Name(), "_")
		begin, beginErr := time.Parse(stampLayout, first)
		end, endErr := time.Parse(stampLayout, second)
		if beginErr == nil && endErr == nil {
			list = append(list, Backup{d, filepath.Join(d.baseDir(), e.Name()), begin, end})
		}
	}
	return list, nil
}

// All lists the backups of every database in a repository, in the order in which they ended.
func All(repository string) ([]Backup, error) {
	entries, err := entriesOf(repository)
	if err != nil {
		return nil, fmt.Errorf("list the backups: %w", err)
	}
	var all []Backup
	for _, e := range entries {
		if !e.IsDir() {
			continue
		}
		list, err := Database(filepath.Join(repository, e.Name())).Backups()
		if err != nil {
			return nil, err
		}
		all = append(all, list...)
	}
	slices.SortFunc(all, func(a, b Backup) int { return a.End.Compare(b.End) })
	return all, nil
}

// Choose returns the last backup from which a recovery can reach the target. A zero target is the end
// of the archive.
func Choose(backups []Backup, target time.Time) (Backup, error) {
	for _, b := range slices.Backward(backups) {
		if target.IsZero() || !b.End.After(target) {
			return b, nil
		}
	}
	if len(backups) == 0 {
		return Backup{}, errors.New("there is no backup")
	}
	return Backup{}, fmt.Errorf("the oldest backup ended at %s, which is after the requested time", backups[0].End.Format(time.RFC3339))
}

// Take calls fill with an empty directory, and adds that directory as a backup if fill succeeds.
func (d Database) Take(now func() time.Time, fill func(dir string) error) error {
	if err := createDir(d.baseDir()); err != nil {
		return fmt.Errorf("back up: %w", err)
	}
	begin := now().UTC().Format(stampLayout)
	dir := filepath.Join(d.baseDir(), unfinished+begin)
	if err := os.Mkdir(dir, 0o770); err != nil {
		return fmt.Errorf("back up: %w", err)
	}
	err := fill(dir)
	if err == nil {
		err = publish(dir, filepath.Join(d.baseDir(), begin+"_"+now().UTC().Format(stampLayout)))
	}
	if err != nil {
		return fmt.Errorf("back up: %w", errors.Join(err, os.RemoveAll(dir)))
	}
	return nil
}

// publish flushes a directory's files and renames it. The group may read them, so that a cluster
// with another user ID can restore them.
func publish(dir, final string) error {
	files, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	if len(files) == 0 {
		return errors.New("the backup tool wrote no file")
	}
	for _, f := range files {
		path := filepath.Join(dir, f.Name())
		if err := os.Chmod(path, 0o660); err != nil {
			return err
		}
		if err := flush(path); err != nil {
			return err
		}
	}
	if err := os.Chmod(dir, 0o770); err != nil {
		return err
	}
	if err := flush(dir); err != nil {
		return err
	}
	if err := os.Rename(dir, final); err != nil {
		return err
	}
	return flush(filepath.Dir(final))
}

// Prune deletes all but the last keep backups, the remains of interrupted ones, and the WAL that was
// archived before the oldest remaining backup began.
func (d Database) Prune(keep int) error {
	backups, err := d.Backups()
	if err != nil || len(backups) == 0 {
		return err
	}
	first := max(len(backups)-max(keep, 1), 0)
	var errs []error
	for _, b := range backups[:first] {
		// After the rename, an interrupted deletion does not leave something that looks like a backup.
		errs = append(errs, os.Rename(b.Dir, filepath.Join(d.baseDir(), unfinished+b.Begin.Format(stampLayout))))
	}
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("delete old backups: %w", err)
	}
	entries, err := entriesOf(d.baseDir())
	errs = append(errs, err)
	for _, e := range entries {
		stamp, isUnfinished := strings.CutPrefix(e.Name(), unfinished)
		if begin, err := time.Parse(stampLayout, stamp); isUnfinished && err == nil && begin.Before(backups[len(backups)-1].Begin) {
			errs = append(errs, os.RemoveAll(filepath.Join(d.baseDir(), e.Name())))
		}
	}
	if err := errors.Join(append(errs, d.pruneWAL(backups[first].Begin.Add(-clockMargin)))...); err != nil {
		return fmt.Errorf("delete old backups: %w", err)
	}
	return nil
}

func (d Database) pruneWAL(before time.Time) error {
	entries, err := entriesOf(d.walDir())
	errs := []error{err}
	for _, e := range entries {
		if info, err := e.Info(); err == nil && info.ModTime().Before(before) && !strings.Contains(e.Name(), ".history") {
			errs = append(errs, os.Remove(filepath.Join(d.walDir(), e.Name())))
		}
	}
	return errors.Join(errs...)
}
