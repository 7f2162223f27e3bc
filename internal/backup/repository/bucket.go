// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"context"
	"fmt"
	"path"
	"path/filepath"
	"slices"

	"github.com/gausskit/gausskit/internal/backup/archiver"
)

// gaussBucket keeps the backups of gs_probackup in a bucket, which the tool itself cannot archive to or expire. The
// tool only sees a temporary catalog with the backups that one command needs, so a host has no copy that could be stale.
// The bucket has:
//
//	backups/ARCHIVE/LABEL/...      the backup's directory, with a copy of pg_probackup.conf
//	catalog/ARCHIVE/LABEL          its lines of catalogLines, stored last and deleted first; without them, a backup does not exist
//	catalog/ARCHIVE/instance       the line that lists an archive without backups
//	catalog/ARCHIVE/owners         the lines with the archive's owners
//	wal/ARCHIVE/GROUP/SEGMENT/...  the versions of a segment; see package archiver
//	terms/ARCHIVE/TERM             one for each primary
//	replaced/...                   segments that have lost against a later term
//
// A bucket has no directories, modes or links. The tool needs none, because it restores them from a backup's file list.
type gaussBucket struct{ Setup }

const (
	catalogDir = "catalog"
	// storedKey is followed by the size of a backup's objects.
	storedKey = "stored-bytes"
)

func (g gaussBucket) objects() rclone { return rclone(g) }

func (g gaussBucket) List(ctx context.Context) (Catalog, error) {
	r := g.objects()
	read := r.brief("cat", r.directory(catalogDir))
	out, err := r.run(ctx, shortTimeout, read)
	if err != nil && ctx.Err() == nil { // the expiry may have deleted an entry after rclone listed it
		out, err = r.run(ctx, shortTimeout, read)
	}
	if err != nil {
		return nil, err
	}
	return parseCatalog(string(out)), nil
}

func (g gaussBucket) Create(ctx context.Context, archive string) error {
	if _, err := g.shell(ctx, shortTimeout, `rm -f "$1"`, filepath.Join(g.RunDir, archiver.TermFile)); err != nil { // the bucket may have been emptied
		return err
	}
	return g.objects().put(ctx, path.Join(catalogDir, archive, "instance"), "./"+archive+"/pg_probackup.conf:\n")
}

// SetOwners also deletes the later terms if the member takes the archive over, because those are from another cluster.
func (g gaussBucket) SetOwners(ctx context.Context, a Archive, owners []string) error {
	if slices.Equal(a.Owners, owners) {
		return nil
	}
	_, later, err := g.terms(ctx, a.Name)
	switch {
	case err != nil:
	case a.IsOwnedBy(g.Member):
		err = g.deposedBy(a.Name, later)
	default:
		err = g.objects().remove(ctx, path.Join("terms", a.Name), later)
	}
	if err != nil {
		return err
	}
	var text string
	for _, address := range owners {
		text += ownersKey + ":" + a.Name + " " + address + "\n"
	}
	return g.objects().put(ctx, path.Join(catalogDir, a.Name, ownersKey), text)
}

// LostFiles returns nothing, because every backup has its own copy of the tool's configuration.
func (gaussBucket) LostFiles(context.Context, Archive) ([]string, error) { return nil, nil }

func (g gaussBucket) Repair(ctx context.Context, archive string, _ []string) error {
	return g.Create(ctx, archive)
}

// terms returns the local server's term, and the later ones that primaries have recorded for an archive.
func (g gaussBucket) terms(ctx context.Context, archive string) (own string, later []string, err error) {
	var term uint32
	if !g.Termless {
		if term, err = readAsUser(ctx, g.Setup, func() (uint32, error) { return archiver.ReadTerm(g.DataDir) }); err != nil {
			return "", nil, fmt.Errorf("cannot read the server's term: %w", err)
		}
	}
	recorded, err := g.objects().names(ctx, path.Join("terms", archive))
	return fmt.Sprint(term), archiver.Later(term, recorded), err
}

func (g gaussBucket) deposedBy(archive string, later []string) error {
	if len(later) == 0 {
		return nil
	}
	return fmt.Errorf("a later primary (term %s) uses the archive; if this member is the current primary, delete %s",
		later[0], g.Home().Below("terms").Below(archive))
}

// checkTerm fails if a later primary has used the archive. A primary records its term before it stores anything. If
// this check succeeds, nothing that the caller has read before it is therefore from a successor.
func (g gaussBucket) checkTerm(ctx context.Context, archive string) error {
	_, later, err := g.terms(ctx, archive)
	if err != nil {
		return err
	}
	return g.deposedBy(archive, later)
}

// recordTerm is like checkTerm, and then records the local server's term.
func (g gaussBucket) recordTerm(ctx context.Context, archive string) error {
	own, later, err := g.terms(ctx, archive)
	if err == nil {
		err = g.deposedBy(archive, later)
	}
	if err != nil {
		return err
	}
	return g.objects().put(ctx, path.Join("terms", archive, own), "\n")
}

// chain returns a backup and those on which it depends, newest first. It omits those that the catalog lacks.
func (a Archive) chain(label string) (backups []Backup) {
	for b := a.labeled(label); b.Label != "" && !slices.Contains(backups, b); b = a.labeled(b.parent) {
		backups = append(backups, b)
	}
	return backups
}

// findIncomplete sets [Backup].Incomplete.
func (g gaussBucket) findIncomplete(ctx context.Context, a *Archive) error {
	if len(a.Backups) == 0 {
		return nil
	}
	entries, err := g.objects().entries(ctx, path.Join("backups", a.Name))
	if err != nil {
		return err
	}
	a.markIncomplete(entries)
	for i, b := range a.Backups {
		a.Backups[i].Incomplete = b.Incomplete || a.lostAncestor(b, func(string) bool { return true }) != ""
	}
	return nil
}
