// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"context"
	"fmt"
	"regexp"
)

var errorList = regexp.MustCompile(`(?m)^\s*error list: (.+)$`) // read-only

// Damage returns an error that names the files if the archive's newest backup has a page with a wrong checksum.
// pgBackRest only warns of such a page, whereas gs_probackup fails. An incremental backup inherits the damage.
func (s Setup) Damage(ctx context.Context, a Archive) error {
	last := a.Latest()
	if !last.Damaged {
		return nil
	}
	// Old releases list the files only as text. The damage is certain even if the command fails.
	out, _ := s.run(ctx, shortTimeout, pgBackRest{s}.command(briefIO, "--stanza="+a.Name, "--set="+last.Label, "info"))
	files := "the database"
	if m := errorList.FindSubmatch(out); m != nil {
		files = fmt.Sprintf("%.200s", m[1])
	}
	return fmt.Errorf("pgBackRest found a wrong page checksum in %s during backup %s", files, last.Label)
}

// startOf returns the backup from which a target is restored. An earlier backup replaces a damaged one if it has the
// same configuration and reaches the target too, because the replay of WAL does not repeat the damage of a disk.
func (a Archive) startOf(t Target) Backup {
	newest := a.newest(t.startsFrom)
	if !newest.Damaged || t.Timeline != 0 { // the WAL of a chosen timeline was not traced
		return newest
	}
	intact := a.newest(func(b Backup) bool {
		sameConfiguration := b.Note.Digest == newest.Note.Digest && b.Note.Version == newest.Note.Version
		reaches := t.startsFrom(b) && (!t.Time.IsZero() || !b.Gap)
		return !b.Damaged && sameConfiguration && reaches
	})
	if intact.Label == "" {
		return newest
	}
	return intact
}
