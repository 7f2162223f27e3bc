// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/archiver"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/format/quote"
	"github.com/gausskit/gausskit/internal/host/command"
)

// probackup keeps a catalog of gs_probackup in a directory. The tool has no command that archives WAL, so package archiver does.
type probackup struct{ Setup }

const gaussSegmentSize = 16 << 20

func (p probackup) path(parts ...string) string {
	return filepath.Join(append([]string{p.Home().Path}, parts...)...)
}

func (p probackup) command(name, archive string, args ...string) command.Cmd {
	return command.Cmd{Path: p.Program, Args: slices.Concat([]string{name, "-B", p.path(), "--instance=" + archive}, p.storageOptions(name), args)}
}

func (p probackup) Script() string { return p.archiverAt(p.path()).Script(p.Archiver, nil) }

// archiverAt returns the settings of the archiver for the cluster's part of a repository.
func (s Setup) archiverAt(home string) archiver.Settings {
	return archiver.Settings{Home: home, ControlFile: s.controlFile(), RunDir: s.RunDir, Permit: s.permit("")}
}

// parseCatalog is like parseControls, but does not rely on dates in the future.
func parseCatalog(text string) Catalog {
	all := parseControls(text)
	for _, a := range all {
		a.sortForProbackup(time.Now())
	}
	return all
}

// sortForProbackup orders the backups by date, unless one is in the future. The positions come second, because those of
// a replaced primary can be ahead of its successor's.
func (a Archive) sortForProbackup(now time.Time) {
	order := byDate
	if len(a.Future(now)) > 0 {
		order = byPosition
	}
	slices.SortFunc(a.Backups, order)
}

// parseControls reads the lines of a catalog's control files, each as ./INSTANCE/BACKUP/FILE:KEY = VALUE.
func parseControls(text string) Catalog {
	archives, controls := map[string]Archive{}, map[[2]string]map[string]string{}
	owners := map[string][]string{}
	for line := range strings.Lines(text) {
		file, setting, _ := strings.Cut(line, ":")
		if archive, address, ok := strings.Cut(strings.TrimSpace(setting), " "); ok && file == ownersKey {
			owners[archive] = append(owners[archive], address)
		}
		parts := strings.Split(strings.TrimPrefix(file, "./"), "/")
		if !archiveName.MatchString(parts[0]) {
			continue
		}
		archives[parts[0]] = Archive{Name: parts[0]}
		if key, value, ok := strings.Cut(setting, "="); ok && len(parts) == 3 {
			id := [2]string(parts)
			if controls[id] == nil {
				controls[id] = map[string]string{}
			}
			controls[id][strings.TrimSpace(key)] = strings.Trim(value, " '\r\n")
		}
	}
	for name := range archives {
		archives[name] = Archive{Name: name, Owners: owners[name]}
	}
	for id, c := range controls {
		finished := c["status"] == "OK" || c["status"] == "DONE"
		if !finished || archives[id[0]].Err != nil {
			continue
		}
		start, serr := parseControlTime(c["start-time"])
		end, eerr := parseControlTime(c["end-time"])
		lsn, lerr := ha.ParseLSN(c["stop-lsn"])
		timeline, terr := strconv.ParseUint(c["timelineid"], 10, 32)
		if err := cmp.Or(serr, eerr, lerr, terr); err != nil {
			archives[id[0]] = unreadable(id[0], fmt.Errorf("cannot parse backups/%s/%s/backup.control: %w", id[0], id[1], err))
			continue
		}
		size, _ := strconv.ParseInt(c["pgdata-bytes"], 10, 64) // optional
		from, _ := ha.ParseLSN(c["start-lsn"])                 // without it, nothing is recycled and no WAL expires
		stored, _ := strconv.ParseInt(c[storedKey], 10, 64)    // only in a bucket
		if c["storage-type"] == "DSS" {                        // pgdata-bytes omits the volumes
			size, _ = strconv.ParseInt(c["uncompressed-bytes"], 10, 64)
		}
		note, databases, _ := strings.Cut(c["note"], databasesField)
		a := archives[id[0]]
		a.Backups = append(a.Backups, Backup{Label: id[1], Full: c["backup-mode"] == "FULL", Size: size, Note: parseNote(note), databases: databases,
			Omitted: omittedBy(c), external: c["external-dirs"], StartLSN: from, parent: c["parent-backup-id"], stored: stored,
			Start: start, End: end.Add(time.Second), EndLSN: lsn, EndSegment: restore.SegmentAt(uint32(timeline), lsn-1, gaussSegmentSize)})
		archives[id[0]] = a
	}
	return Catalog(slices.Collect(maps.Values(archives))).sorted(byDate)
}

// omittedBy returns [Backup].Omitted for the lines of one backup.
func omittedBy(control map[string]string) string {
	var locations []string
	for key, value := range control {
		if strings.HasPrefix(key, outerKey) {
			locations = append(locations, value)
		}
	}
	slices.Sort(locations)
	return strings.Join(omittedTablespaces(locations, filepath.SplitList(control["external-dirs"])), ", ")
}

func parseControlTime(text string) (time.Time, error) {
	if t, err := time.Parse(time.DateTime+"-07:00", text); err == nil {
		return t, nil
	}
	return time.Parse(time.DateTime+"-07", text)
}

func (p probackup) ReadWAL(ctx context.Context, a *Archive) error {
	out, err := p.shell(ctx, longTimeout, `find "$1/" -name '*.gz' -ignore_readdir_race -printf '%f %Ts\n'`, p.path("wal", a.Name))
	if err != nil {
		return err
	}
	segments := map[string]time.Time{}
	for line := range strings.Lines(string(out)) {
		name, text, _ := strings.Cut(strings.TrimSpace(line), ".gz ")
		if seconds, err := strconv.ParseInt(text, 10, 64); err == nil {
			segments[name] = time.Unix(seconds, 0)
		}
	}
	a.trace(segments, nil)
	return nil
}

func (p probackup) Create(ctx context.Context, archive string) error {
	// Unlike the tool's init, this can be repeated. An interrupted add-instance leaves empty directories.
	const prepare = `umask 077; mkdir -p "$1/backups" "$1/wal"; rmdir "$1/backups/$2" "$1/wal/$2" 2>/dev/null || true`
	if _, err := p.shell(ctx, shortTimeout, prepare, p.path(), archive); err != nil {
		return err
	}
	_, err := p.run(ctx, shortTimeout, p.command("add-instance", archive, "-D", p.DataDir))
	return err
}

func (p probackup) Backup(ctx context.Context, archive string, full bool, note Note, out io.Writer) error {
	take := func(mode string) error { return p.takeComplete(ctx, archive, mode, note, out) }
	a, err := readArchive(ctx, p, archive)
	if err != nil {
		return err
	}
	if err := p.deleteFailed(ctx, archive); err != nil { // repeated failures would fill the repository
		fmt.Fprintf(out, "warning: cannot delete the failed backups: %v\n", err)
	}
	if !full && len(a.Future(time.Now())) == 0 { // the tool chooses the parent by date
		err := take("PTRACK")
		if err == nil || ctx.Err() != nil {
			return err
		}
		// A member that was rebuilt has not tracked all changes since the last backup.
		fmt.Fprintf(out, "taking a full backup, because the incremental one failed: %v\n", err)
	}
	return take("FULL")
}

// takeComplete takes a backup, and deletes it again unless it has the files that the server's catalogs list.
func (p probackup) takeComplete(ctx context.Context, archive, mode string, note Note, out io.Writer) error {
	earlier, err := readArchive(ctx, p, archive)
	if err != nil {
		return err
	}
	required, err := p.takeInventory(ctx, out)
	if err != nil {
		return err
	}
	if mode != "FULL" && earlier.Latest().databases != required.digest() {
		fmt.Fprintln(out, "taking a full backup, because a database may have been created or moved since the last one began")
		mode = "FULL"
	}
	if err := p.addFiller(ctx); err != nil {
		return err
	}
	cmd := p.command("backup", archive, "-b", mode, "-D", p.DataDir, "--compress", "--log-level-console=warning",
		"--note="+note.String()+databasesField+required.digest(),
		"-h", p.SocketDir, "-p", strconv.Itoa(p.Port), "-U", p.Superuser, "-d", "postgres", "-w")
	cmd.Args = append(cmd.Args, externalOptions(required.tablespaces)...)
	cmd.Env = []string{withoutTimeouts(note.Version)}
	if err := p.stream(ctx, &noiseFilter{out: out}, cmd); err != nil {
		return err
	}
	now, err := readArchive(ctx, p, archive)
	if err != nil {
		return err
	}
	taken := now.newest(func(b Backup) bool { return earlier.labeled(b.Label).Label == "" })
	if taken.Label == "" {
		return errors.New("gs_probackup has succeeded, but its catalog has no new backup")
	}
	failure := p.checkComplete(ctx, archive, taken, required)
	if failure == nil {
		return p.syncDirectories(ctx, archive, taken.Label)
	}
	if err := p.DeleteBackup(context.WithoutCancel(ctx), archive, taken.Label); err != nil {
		return fmt.Errorf("the backup %s is not known to be complete: %w; cannot delete it: %w", taken.Label, failure, err)
	}
	return fmt.Errorf("discarded the new backup: %w", failure)
}

// syncDirectories makes a backup durable before the cluster records it. The tool syncs only files, so a power loss could undo
// the rename that marks the backup as finished (catalog.cpp: write_backup).
func (p probackup) syncDirectories(ctx context.Context, archive, label string) error {
	const script = `find "$1/$2" -type d -exec sync {} +; sync "$1"`
	if _, err := p.shell(ctx, longTimeout, script, p.path("backups", archive), label); err != nil {
		return fmt.Errorf("cannot sync the backup %s: %w", label, err)
	}
	return nil
}

// Delete does not use the tool's del-instance, which cannot be repeated. It begins with the control files, so that no incomplete backup is listed.
func (p probackup) Delete(ctx context.Context, archive string) error {
	const script = `cd "$1"; rm -f "backups/$2"/*/backup.control; rm -rf "terms/$2" "` + ownersKey + `/$2" "backups/$2" "wal/$2"`
	_, err := p.shell(ctx, longTimeout, script, p.path(), archive)
	return err
}

func (p probackup) Restore(ctx context.Context, archive, backup string) (run []string, walCommand string, env []string, err error) {
	tablespaces, err := p.tablespaceMap(ctx, archive, backup)
	if err != nil {
		return nil, "", nil, err
	}
	a, err := readArchive(ctx, p, archive)
	if err != nil {
		return nil, "", nil, err
	}
	run = p.restoreCommand(archive, a.labeled(backup), tablespaces)
	file := strings.ReplaceAll(quote.Shell(p.path("wal", archive)), "%", "%%") + "/%f.gz"
	return run, "test -e " + file + " && gzip -dc " + file + ` > "%p"`, nil, nil
}

// tablespaceMap returns the content of a backup's tablespace_map, which is empty if it has none.
func (p probackup) tablespaceMap(ctx context.Context, archive, backup string) (string, error) {
	out, err := p.shell(ctx, shortTimeout, `[ ! -e "$1" ] || cat "$1"`, p.path("backups", archive, backup, "database", "tablespace_map"))
	return string(out), err
}

func (p probackup) restoreCommand(archive string, b Backup, tablespaceMap string) []string {
	script := restoreScript(tablespaceMap, filepath.SplitList(b.external))
	return append([]string{"/bin/sh", "-c", script, p.Program}, p.command("restore", archive, "-i", b.Label).Args...)
}
