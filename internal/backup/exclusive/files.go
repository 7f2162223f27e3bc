// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package exclusive

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"time"

	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

const (
	labelFile, mapFile = "backup_label", "tablespace_map"
	// begunFile is in the run directory from the start of a backup until its success, or the server's next start.
	begunFile = "backup-begun"
)

// Dirs are the directories of a member.
type Dirs struct{ Data, Run string }

// Begin records that a backup of the running server begins. A backup that was killed leaves its map,
// with which the server refuses all later ones.
func (d Dirs) Begin(owner atomicfile.Owner) error {
	if _, err := os.Stat(filepath.Join(d.Data, labelFile)); !errors.Is(err, fs.ErrNotExist) {
		return nil // another backup is running, which the tool reports
	}
	// The backup runs even after an error, so it must be recorded in any case.
	return errors.Join(atomicfile.Remove(filepath.Join(d.Data, mapFile)), atomicfile.Write(filepath.Join(d.Run, begunFile), nil, 0o600, owner))
}

// End records that the backup has succeeded.
func (d Dirs) End() error { return atomicfile.Remove(filepath.Join(d.Run, begunFile)) }

var labelTime = regexp.MustCompile(`(?m)^LABEL: (.{22})(:\d\d)? with pg_probackup$`) // read-only

// BeforeStart removes the files of a backup during which the server has crashed. The server would
// replay from the start of that backup, whose end never comes.
func (d Dirs) BeforeStart() error {
	begun, err := os.Stat(filepath.Join(d.Run, begunFile))
	if err != nil {
		return nil // no backup was interrupted
	}
	label, _ := os.ReadFile(filepath.Join(d.Data, labelFile)) // absent after a clean shutdown
	var taken time.Time
	if m := labelTime.FindStringSubmatch(string(label)); m != nil {
		taken, _ = time.Parse(time.DateTime+"-07:00", m[1]+(m[2] + ":00")[:3]) // zero keeps the label
	}
	version, err := os.Stat(filepath.Join(d.Data, "PG_VERSION"))
	sameData := err == nil && version.ModTime().Before(begun.ModTime())
	if sameData && taken.Unix() >= begun.ModTime().Unix() {
		if err := atomicfile.Remove(filepath.Join(d.Data, mapFile)); err != nil {
			return err
		}
		if err := atomicfile.Remove(filepath.Join(d.Data, labelFile)); err != nil {
			return err
		}
	}
	return d.End()
}

// AfterBuild removes the map that gs_ctl build has copied from an upstream with a running backup. The server would
// replace the build's links with links to the upstream's directories.
func (d Dirs) AfterBuild() error {
	if links, _ := os.ReadDir(filepath.Join(d.Data, "pg_tblspc")); len(links) == 0 { // the server reports an unreadable directory
		return nil
	}
	return atomicfile.Remove(filepath.Join(d.Data, mapFile))
}
