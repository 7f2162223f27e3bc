// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// scratch is the directory of a verification. Neither the tool nor the server may write outside it.
type scratch string

func (s scratch) path(name string) string { return filepath.Join(string(s), name) }
func (s scratch) data() string            { return s.path("data") }
func (s scratch) tablespaces() string     { return s.path("tablespaces") }

// environment directs the backup tool to the scratch directory. pgBackRest prefers these variables to
// its configuration file, also when a script or restore_command runs it. Its spool directory holds the
// archiving queue of the member's server.
func (s scratch) environment() []string {
	return []string{"GAUSSKIT_DATA_DIR=" + s.data(), "GAUSSKIT_TABLESPACE_DIR=" + s.tablespaces(), "PGBACKREST_PG1_PATH=" + s.data(),
		"PGBACKREST_TABLESPACE_MAP_ALL=" + s.tablespaces(), "PGBACKREST_SPOOL_PATH=" + s.path("spool"), "PGBACKREST_ARCHIVE_ASYNC=n"}
}

// pgBackRestOptions override the options in pgBackRest's configuration file that name other directories
// or change the recovery.
var pgBackRestOptions = [...]string{"--reset-tablespace-map", "--reset-link-map",
	"--reset-link-all", "--reset-recovery-option", "--reset-db-include", "--reset-db-exclude"} // read-only

// ScratchCommand returns the command that restores the newest backup of a pgBackRest backup command,
// or nil for other tools.
func ScratchCommand(backup []string) []string { return withCommand(backup, "backup", "restore") }

// CheckScratchCommand rejects a command that might write to the database in dataDir, as one that was
// copied from a real restore can.
func CheckScratchCommand(run []string, dataDir string) error {
	destination := regexp.MustCompile(`--(pg1?-path|db-path|tablespace-map|link-map|link-all)\b`)
	line := strings.Join(run, " ")
	if option := destination.FindString(line); option != "" && strings.Contains(line, "pgbackrest") {
		return fmt.Errorf("remove the option %s, because gausskit chooses the destination", option)
	}
	live := []string{filepath.Clean(dataDir)}
	for _, link := range linksIn(dataDir) {
		if dir, err := os.Readlink(link); err == nil {
			live = append(live, filepath.Clean(dir))
		}
	}
	for _, dir := range live {
		if regexp.MustCompile(`(^|[^\w./-]|\s-\w)` + regexp.QuoteMeta(dir) + `($|[^\w.-])`).MatchString(line) {
			return fmt.Errorf("the command names %s, which holds this member's database; it must fill only its working directory", dir)
		}
	}
	return nil
}

// prepareScratch checks the restored files, and removes the tablespace map, from which the server would
// recreate the source's links.
func (j *Job) prepareScratch(ctx context.Context) error {
	if err := j.confine(); err != nil {
		return err
	}
	if err := j.CheckManifest(ctx, j.programs); err != nil {
		return err
	}
	return atomicfile.Remove(filepath.Join(j.DataDir, tablespaceMap))
}

// confine checks that the server cannot reach files outside the scratch directory through the
// restored ones.
func (j *Job) confine() error {
	mapped, err := j.mappedTablespaces()
	if err != nil {
		return err
	}
	for id, dir := range mapped {
		if _, err := os.Lstat(filepath.Join(j.DataDir, "pg_tblspc", id)); err != nil {
			return fmt.Errorf("the command did not restore the tablespace %s (%s); copy it below $GAUSSKIT_TABLESPACE_DIR, and link to the copy in pg_tblspc", id, dir)
		}
	}
	restored := string(j.scratch)
	if j.storage != nil { // its dssserver has links to the installation there
		restored = j.DataDir
	}
	return filepath.WalkDir(restored, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		if entry.Type()&fs.ModeSymlink != 0 {
			return j.confineLink(path)
		}
		if isHardLink(info) {
			return fmt.Errorf("%s is a hard link, so the recovery would modify the backup; copy the files instead", path)
		}
		return nil
	})
}

// confineLink rejects a symbolic link that leaves the scratch directory. It removes such a link if
// the server does not need it, as with certificates, configuration files and logs.
func (j *Job) confineLink(path string) error {
	if target, err := filepath.EvalSymlinks(path); err == nil && engine.Within(string(j.scratch), target) {
		return nil
	}
	if filepath.Dir(path) == j.DataDir && !holdsData(filepath.Base(path)) {
		return os.Remove(path)
	}
	target, _ := os.Readlink(path) // only for the message
	return fmt.Errorf("%s links to %s, which is outside the scratch directory; back up with --format=tar, "+
		"or copy that directory below $GAUSSKIT_TABLESPACE_DIR and link to the copy", strings.TrimPrefix(path, j.DataDir+"/"), target)
}

// errScratchFull means that a verification was stopped before it filled its volume.
var errScratchFull = errors.New("the scratch directory's volume is almost full")

// checkSpace returns errScratchFull if the free space is below a reserve, because the member's server
// may use the same volume.
func (s scratch) checkSpace() error { return CheckRoom(filepath.Dir(string(s)), 0) }

// CheckRoom returns an error unless a verification can write the given number of bytes below a directory.
func CheckRoom(dir string, size uint64) error {
	free, total, err := spaceIn(dir)
	if err != nil {
		return fmt.Errorf("cannot read the free space in %s: %w", dir, err)
	}
	if reserve := size + min(total/10, 10<<30); free < reserve {
		return fmt.Errorf("%w: less than %d MiB is free in %s; set backupVerify.dir to a directory on a larger volume", errScratchFull, reserve>>20, dir)
	}
	return nil
}

// watchSpace calls stop when checkSpace fails. It returns when ctx is done.
func (s scratch) watchSpace(ctx context.Context, stop context.CancelCauseFunc) {
	for ctx.Err() == nil {
		if err := s.checkSpace(); err != nil {
			stop(err)
		}
		wait.For(ctx, 100*time.Millisecond)
	}
}

// scratchArguments completes the result of [Arguments] for a verification.
func (j *Job) scratchArguments(args []string) []string {
	if j.scratch == "" || !isPgBackRest(j.Restore) {
		return args
	}
	return slices.Concat(args, pgBackRestOptions[:])
}
