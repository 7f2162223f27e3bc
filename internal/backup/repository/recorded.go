// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// Place returns the value of [ha.Backups].Stored for a backup.
func (s Setup) Place(archive, label string) string {
	return s.Home().String() + "/" + archive + "/" + label
}

// CheckRecorded returns an error if the cluster's last backup was written to this archive, which now has neither it nor
// a later one. The repository is then not the one that the cluster has used, as below an empty mount point, or was emptied.
func (s Setup) CheckRecorded(a Archive, recorded ha.Backups) error {
	label, here := strings.CutPrefix(recorded.Stored, s.Place(a.Name, ""))
	if !here || strings.Contains(label, "/") { // the location or the database has changed
		return nil
	}
	taken := time.Unix(0, recorded.Last)
	if slices.ContainsFunc(a.Backups, func(b Backup) bool { return b.Label == label || b.End.After(taken) }) {
		return nil
	}
	return Absent("backup " + label)
}

// ErrAbsent means that the repository lacks what the cluster has written to it.
var ErrAbsent = errors.New("this member does not find the cluster's backups there")

// Absent returns an error that matches [ErrAbsent], and names the missing backup or archive.
func Absent(what string) error {
	return fmt.Errorf("%w: %s is missing, so the shared directory is not mounted, or the backups are lost", ErrAbsent, what)
}
