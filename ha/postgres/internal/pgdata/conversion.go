// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/data/tablespace"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// The paths that a major upgrade uses in the data directory. The new database is built there because
// hard links need one file system, and the data directory may be a mount point. pg_basebackup and
// pgBackRest skip names that begin with pgsql_tmp.
const (
	UpgradeDir = "pgsql_tmp.upgrade"
	NewDir     = UpgradeDir + "/new"
	BundleFile = UpgradeDir + "/standby.tar.gz"
	oldDir     = UpgradeDir + "/old"
)

// conversionFile exists while the data is being converted. It is in the data directory, because the
// run directory may not survive a reboot.
const conversionFile = "pgsql_tmp.conversion.json"

// ErrConverting means that the data directory cannot be used until its conversion has ended.
var ErrConverting = errors.New("the server is stopped for a major upgrade")

// Converting reports whether a conversion is recorded.
func (d *Dir) Converting() bool {
	_, err := os.Lstat(d.Path(conversionFile))
	return err == nil
}

// Conversion returns the recorded conversion, or nil if there is none.
func (d *Dir) Conversion() (*ha.Conversion, error) {
	text, err := os.ReadFile(d.Path(conversionFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	v := new(ha.Conversion)
	if err == nil {
		err = json.Unmarshal(text, v)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read %s: %w", d.Path(conversionFile), err)
	}
	return v, nil
}

// RecordConversion saves the state of a conversion durably.
func (d *Dir) RecordConversion(v ha.Conversion) error {
	text, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return d.WritePath(d.Path(conversionFile), string(text)+"\n")
}

// RemoveMajor removes the files that an upgrade to a major version has created in the tablespaces.
func (d *Dir) RemoveMajor(major int) error { return d.eachUnused(major, os.RemoveAll) }

// eachUnused visits a major version's directories in the tablespaces, except where another instance
// of that version uses them.
func (d *Dir) eachUnused(major int, visit func(dir string) error) error {
	for _, dir := range d.VersionDirs(major) {
		users := slices.DeleteFunc(d.tablespaceUsers(filepath.Dir(dir)), func(s tablespace.Server) bool {
			theirs, err := MajorOf(s.DataDir)
			return d.contains(s.DataDir) || (err == nil && theirs != major)
		})
		if len(users) > 0 {
			d.Log.Warn("keeping a tablespace directory that another server uses", zap.String("directory", dir), zap.String("server", users[0].DataDir))
			continue
		}
		if err := visit(dir); err != nil {
			return err
		}
	}
	return nil
}

// DiscardConversion makes the old database usable again. The new database shares its table files
// with the old one, but has not written to them.
func (d *Dir) DiscardConversion(v ha.Conversion) error {
	if v.Committed {
		return errors.New("the conversion is committed and cannot be discarded")
	}
	// pg_upgrade renames the control file, so that the old database cannot be started by mistake.
	if err := renameIfExists(d.Path("global/pg_control.old"), d.Path("global/pg_control")); err != nil {
		return err
	}
	if err := atomicfile.SyncDir(d.Path("global")); err != nil {
		return err
	}
	if err := d.RemoveMajor(v.ToMajor); err != nil {
		return err
	}
	if err := os.RemoveAll(d.Path(UpgradeDir)); err != nil {
		return err
	}
	return atomicfile.Remove(d.Path(conversionFile))
}

// CheckReplaceable returns an error if FinishConversion would have to rename a mount point.
func (d *Dir) CheckReplaceable() error {
	entries, err := os.ReadDir(d.Path(NewDir))
	top, statErr := os.Stat(d.DataDir)
	if err = errors.Join(err, statErr); err != nil {
		return err
	}
	for _, entry := range entries {
		old, err := os.Lstat(d.Path(entry.Name()))
		if err == nil && entry.Name() != "pg_wal" && idOf(old).device != idOf(top).device {
			return fmt.Errorf("the upgrade must replace %s, which is a mount point; unmount it first", d.Path(entry.Name()))
		}
	}
	return nil
}

// FinishConversion replaces the old database's files with those in NewDir. Everything that NewDir
// does not contain stays in place, such as configuration files, certificates and logs. An interrupted
// call can be repeated. The last argument lists the old database's relations, as far as they are known.
func (d *Dir) FinishConversion(permit custody.Permit, v ha.Conversion, own tablespace.Relations) error {
	if err := permit.Check(custody.Upgrade); err != nil {
		return err
	}
	v.Committed = true
	entries, err := os.ReadDir(d.Path(NewDir))
	if err != nil {
		return err
	}
	if err := d.RecordConversion(v); err != nil {
		return err
	}
	if err := d.MakeDir(d.Path(oldDir)); err != nil {
		return err
	}
	// The links still have the OIDs of the old catalog.
	if err := d.eachUnused(v.FromMajor, func(dir string) error { return d.removeUpgraded(dir, v.ToMajor, own) }); err != nil {
		return fmt.Errorf("cannot remove the old version from the tablespaces: %w", err)
	}
	for _, entry := range entries {
		name := entry.Name()
		from := d.Path(NewDir + "/" + name)
		to := d.Path(name)
		old := d.Path(oldDir + "/" + name)
		if name == "pg_wal" {
			to, err = old, d.replaceWAL(from)
		} else {
			err = renameIfExists(to, old)
		}
		if err == nil {
			err = os.Rename(from, to)
		}
		if err != nil {
			return err
		}
	}
	if err := atomicfile.SyncDir(d.Path(NewDir)); err != nil {
		return err
	}
	if err := atomicfile.SyncDir(d.DataDir); err != nil {
		return err
	}
	if err := os.RemoveAll(d.Path(oldDir)); err != nil {
		return err
	}
	return atomicfile.Remove(d.Path(conversionFile))
}

// replaceWAL replaces the segments in pg_wal with those in another directory, and keeps the timeline
// history files. It does not move pg_wal itself, which may be a link or a mount point.
func (d *Dir) replaceWAL(from string) error {
	const segmentLength = 24
	for _, dir := range []string{"pg_wal", "pg_wal/archive_status", "pg_wal/summaries"} {
		entries, err := os.ReadDir(d.Path(dir))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		for _, entry := range entries {
			if name := entry.Name(); segmentName.MatchString(name[:min(len(name), segmentLength)]) {
				if err := os.Remove(d.Path(dir + "/" + name)); err != nil {
					return err
				}
			}
		}
	}
	entries, err := os.ReadDir(from)
	for _, entry := range slices.DeleteFunc(entries, fs.DirEntry.IsDir) {
		err = errors.Join(err, d.CopyFile(filepath.Join(from, entry.Name()), d.Path("pg_wal"), entry.Name()))
	}
	return err
}

func renameIfExists(from, to string) error {
	if err := os.Rename(from, to); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
