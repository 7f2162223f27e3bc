// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strconv"
	"time"
)

// retained returns the backups that stay if a number of full ones are kept. Like gs_probackup, it counts by date.
func (a Archive) retained(fulls int) (kept []Backup) {
	for _, b := range slices.Backward(slices.SortedFunc(slices.Values(a.Backups), byDate)) {
		if fulls > 0 {
			kept = append(kept, a.chain(b.Label)...)
		}
		if b.Full {
			fulls--
		}
	}
	return kept
}

// unlisted returns the directories of interrupted uploads and deletions. One that began after the last backup may still be uploading.
func (a Archive) unlisted(dirs []string, now time.Time) []string {
	last := a.newest(func(b Backup) bool { return !b.isFuture(now) })
	return slices.DeleteFunc(slices.Clone(dirs), func(label string) bool {
		began, err := strconv.ParseInt(label, 36, 64) // the tool's label is the time in seconds
		return err != nil || a.labeled(label).Label != "" || began >= last.Start.Unix()
	})
}

func (g gaussBucket) Expire(ctx context.Context, archive string, fulls int) error {
	r := g.objects()
	dirs, err := r.names(ctx, path.Join("backups", archive)) // before the catalog, which then has those that were finished
	if err != nil {
		return err
	}
	wal, err := r.entries(ctx, path.Join("wal", archive))
	if err != nil {
		return err
	}
	a, err := readArchive(ctx, g, archive)
	kept := a.retained(fulls)
	if err != nil || len(kept) == 0 {
		return err
	}
	if err := g.checkTerm(ctx, archive); err != nil {
		return err
	}
	if err := g.deleteBackups(ctx, a, func(b Backup) bool { return !slices.Contains(kept, b) }); err != nil {
		return err
	}
	for _, label := range a.unlisted(dirs, time.Now()) {
		if err := r.removeAll(ctx, path.Join("backups", archive, label)); err != nil {
			return err
		}
	}
	needed := g.firstNeeded(kept)
	var expired []string
	for object := range wal {
		if isBefore(archivedName(object), needed) {
			expired = append(expired, object)
		}
	}
	if err := r.remove(ctx, path.Join("wal", archive), expired); err != nil {
		return err
	}
	return r.removeAll(ctx, "replaced", fmt.Sprintf("--min-age=%dd", g.Days+1))
}

// deleteBackups deletes the selected backups, newest first. Each leaves the catalog before it loses a file.
func (g gaussBucket) deleteBackups(ctx context.Context, a Archive, selected func(Backup) bool) error {
	r := g.objects()
	for _, b := range slices.Backward(a.Backups) {
		if !selected(b) {
			continue
		}
		if err := r.remove(ctx, path.Join(catalogDir, a.Name), []string{b.Label}); err != nil {
			return err
		}
		if err := r.removeAll(ctx, path.Join("backups", a.Name, b.Label)); err != nil {
			return err
		}
	}
	return nil
}

func (g gaussBucket) DeleteBackup(ctx context.Context, archive, label string) error {
	a, err := readArchive(ctx, g, archive)
	if err == nil {
		err = g.checkTerm(ctx, archive)
	}
	if err != nil {
		return err
	}
	return g.deleteBackups(ctx, a, func(b Backup) bool { return slices.Contains(a.chain(b.Label), a.labeled(label)) })
}

func (g gaussBucket) Delete(ctx context.Context, archive string) error {
	own, err := g.Archive()
	if err == nil {
		err = g.checkTerm(ctx, own)
	}
	if err != nil {
		return err
	}
	for _, dir := range []string{catalogDir, "terms", "backups", "wal"} {
		if err := g.objects().removeAll(ctx, path.Join(dir, archive)); err != nil {
			return err
		}
	}
	return nil
}

func (g gaussBucket) Remnants(ctx context.Context, c Catalog) (list Catalog, err error) {
	written := map[string]time.Time{}
	for _, dir := range []string{"backups", "wal"} {
		names, err := g.objects().names(ctx, dir)
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			if a, _ := c.Find(name); !c.mayBeRemnant(name) || a.Err != nil {
				continue
			}
			entries, err := g.objects().entries(ctx, path.Join(dir, name))
			if err != nil {
				return nil, err
			}
			for _, e := range entries {
				written[name] = later(written[name], time.Unix(e.Time, 0))
			}
		}
	}
	for name, at := range written {
		list = append(list, Archive{Name: name, Written: at})
	}
	return list.sorted(byLabel), nil
}
