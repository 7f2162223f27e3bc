// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// The server does not notice a tablespace that has returned to an older copy. It serves the outdated
// pages, and a primary sends them to its standbys. Recovery repairs a copy that was taken after the last
// checkpoint, so a generation number that advances after each checkpoint identifies the harmful ones.
//
// A tablespace holds its number in the name of an empty directory, because DROP TABLESPACE removes those
// and fails on anything else. Backup tools, pg_rewind and pg_checksums skip names that begin with
// pgsql_tmp. A missing mark proves nothing, since any of these tools may have written the tablespace.

const (
	marksFile  = "pgsql_tmp.volumes.json" // in the data directory
	markPrefix = "pgsql_tmp.gausskit."    // followed by the series, a period and the generation
)

// marks is the content of marksFile.
type marks struct {
	Series string `json:"series"` // distinguishes the copies of a database
	// Oldest and Newest bound the generations of the tablespaces. They differ while the marks are replaced.
	Oldest uint64 `json:"oldest"`
	Newest uint64 `json:"newest"`
	// Spaces are the marked directories, relative to the data directory.
	Spaces     []string `json:"spaces"`
	Checkpoint string   `json:"checkpoint"` // the last one before Oldest was assigned
	Backup     string   `json:"backup"`     // see lastBackup
}

// lastBackup identifies the backup or rewind from which the data directory was last recovered. The
// volumes of a backup are copied at different times, and its recovery makes them consistent.
func (d *Dir) lastBackup() (id string, pending bool) {
	if _, err := os.Lstat(d.Path("backup_label")); err == nil {
		return "", true
	}
	label, err := d.ReadFile(d.Path("backup_label.old"))
	if err != nil {
		return "", false
	}
	return fmt.Sprintf("%x", sha256.Sum256(label)), false
}

// readMarks returns the zero value if there is no record that applies to the present data.
func (d *Dir) readMarks() (m marks) {
	text, err := d.ReadFile(d.Path(marksFile))
	if err != nil || json.Unmarshal(text, &m) != nil {
		return marks{}
	}
	if backup, pending := d.lastBackup(); pending || backup != m.Backup {
		return marks{}
	}
	return m
}

func (d *Dir) writeMarks(m marks) error {
	text, err := json.Marshal(m)
	if err != nil {
		return err
	}
	return d.Write(marksFile, string(text)+"\n")
}

// namesIn returns the names in a subdirectory that have a prefix. CheckVolumes reports a tablespace that
// cannot be read.
func (d *Dir) namesIn(dir, prefix string) (names []string) {
	entries, _ := os.ReadDir(d.Path(dir))
	for _, entry := range entries {
		if strings.HasPrefix(entry.Name(), prefix) {
			names = append(names, entry.Name())
		}
	}
	return names
}

// HasTablespaces reports whether there is anything to mark.
func (d *Dir) HasTablespaces() bool { return len(d.namesIn("pg_tblspc", "")) > 0 }

// versionDirs returns this server's directory in each tablespace.
func (d *Dir) versionDirs() (dirs []string) {
	for _, oid := range d.namesIn("pg_tblspc", "") {
		for _, name := range d.namesIn("pg_tblspc/"+oid, engine.TablespacePrefix(d.DataDir)) {
			dirs = append(dirs, path.Join("pg_tblspc", oid, name))
		}
	}
	return dirs
}

// mismatch says how a tablespace with the given marks differs from the data directory, or returns "".
func (m marks) mismatch(names []string) (how string) {
	for _, name := range names {
		number, ours := strings.CutPrefix(name, markPrefix+m.Series+".")
		switch generation, err := strconv.ParseUint(number, 10, 64); {
		case !ours || err != nil:
			how = "belongs to a different copy of the database than"
		case generation < m.Oldest:
			how = "is older than"
		case generation > m.Newest:
			how = "is newer than"
		default:
			return ""
		}
	}
	return how
}

// checkMarks returns an error if the mark of a tablespace does not match the data directory.
// It may run concurrently with AdvanceMarks.
func (d *Dir) checkMarks() error {
	m := d.readMarks()
	for _, space := range m.Spaces {
		how := m.mismatch(d.namesIn(space, markPrefix))
		if how == "" {
			continue
		}
		if now := d.readMarks(); now.Series != m.Series || now.Newest != m.Newest {
			return nil // AdvanceMarks has checked them meanwhile
		}
		location, err := os.Readlink(d.Path(path.Dir(space)))
		if err != nil {
			location = d.Path(path.Dir(space))
		}
		return fmt.Errorf("the tablespace in %s %s the data directory", location, how)
	}
	return nil
}

// checkpointID returns a value that changes with each checkpoint or restartpoint: the field checkPoint of
// ControlFileData (pg_control.h).
func (d *Dir) checkpointID() (string, error) {
	const from, to = 32, 40
	control, err := d.ReadFile(d.Path("global/pg_control"))
	if err != nil {
		return "", err
	}
	if len(control) < to {
		return "", io.ErrUnexpectedEOF
	}
	return fmt.Sprintf("%x", control[from:to]), nil
}

// AdvanceMarks gives the tablespaces a new generation if there was a checkpoint since the last call, or
// one of them has no mark. Marks that do not match stay as they are. The marks still match after a crash
// or an error at any point.
func (d *Dir) AdvanceMarks() error {
	spaces := d.versionDirs()
	backup, pending := d.lastBackup()
	if len(spaces) == 0 || pending || d.CheckVolumes() != nil {
		return nil
	}
	checkpoint, err := d.checkpointID()
	if err != nil {
		return err
	}
	m := d.readMarks()
	unmarked := slices.ContainsFunc(spaces, func(space string) bool { return len(d.namesIn(space, markPrefix)) == 0 })
	if m.Checkpoint == checkpoint && slices.Equal(m.Spaces, spaces) && !unmarked {
		return nil
	}
	if m.Series == "" {
		m = marks{Series: rand.Text(), Backup: backup}
	}
	m.Newest++
	if err := d.writeMarks(m); err != nil {
		return err
	}
	for _, space := range spaces {
		if err := d.setMark(space, fmt.Sprint(markPrefix, m.Series, ".", m.Newest)); err != nil {
			return err
		}
	}
	m.Oldest = m.Newest
	m.Spaces = spaces
	m.Checkpoint = checkpoint
	return d.writeMarks(m)
}

// setMark durably replaces the marks of a tablespace. The new mark is created first, so that one of them
// matches at any time.
func (d *Dir) setMark(space, name string) error {
	old, mark := d.namesIn(space, markPrefix), d.Path(path.Join(space, name))
	// The parents are not created, because the tablespace may have just been dropped.
	if err := os.Mkdir(mark, 0o750); err != nil {
		return err
	}
	if d.Owner.Set {
		if err := os.Lchown(mark, d.Owner.UID, d.Owner.GID); err != nil {
			return err
		}
	}
	for _, stale := range old {
		if err := os.Remove(d.Path(path.Join(space, stale))); err != nil {
			return err
		}
	}
	return atomicfile.SyncDir(d.Path(space))
}
