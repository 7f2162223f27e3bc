// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"context"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/format/quote"
)

// versionFunctions locate a segment in the archive $wal. Its versions are named NUMBER-TERM-CHECKSUM.gz, and the last
// one counts. The function "last" prints nothing if there is none.
const versionFunctions = `unset LD_LIBRARY_PATH
versions() { printf '%s/%.16s/%s/' "$wal" "$1" "$1"; }
last() { found=$(rclone lsf "$(versions "$1")") && printf '%s\n' "$found" | LC_ALL=C sort | tail -n 1; }
`

func (g gaussBucket) Script() string {
	s := g.archiverAt(g.objects().object())
	s.Rclone, s.Termless = g.Rclone, g.Termless
	return s.Script(g.Archiver, g.objects().variables())
}

// fetchScript copies the segment $1 to the file $2. It exits with 1 only if the archive lacks the segment.
const fetchScript = `for attempt in 1 2 3; do
	version=$(last "$1") || continue
	[ -n "$version" ] || exit 1
	! rclone cat "$(versions "$1")$version" | gzip -dc >"$2" || exit 0
done
exit 2
`

// walCommand returns the command that fetches a segment during a restore, and the variables that it needs.
func (g gaussBucket) walCommand(archive string) (command string, env []string) {
	const fetchVariable = "GAUSSKIT_FETCH_WAL"
	head := "wal=" + quote.Shell(g.objects().object("wal", archive)) + "\n" + g.rcloneFunction() + versionFunctions
	env = append(g.objects().variables(), fetchVariable+"="+head+fetchScript, restore.ListVariable+"="+head+`rclone lsf --recursive --files-only "$wal/"`)
	return `/bin/sh -c "$` + fetchVariable + `" sh %f "%p"`, env
}

// archivedName returns the name of the file of which an object below "wal" is a version.
func archivedName(object string) string { return path.Base(path.Dir(object)) }

func (g gaussBucket) ReadWAL(ctx context.Context, a *Archive) error {
	entries, err := g.objects().entries(ctx, path.Join("wal", a.Name))
	if err != nil {
		return err
	}
	segments := map[string]time.Time{}
	for _, object := range slices.Sorted(maps.Keys(entries)) {
		segments[archivedName(object)] = time.Unix(entries[object].Time, 0)
	}
	a.trace(segments, nil)
	return g.findIncomplete(ctx, a)
}

// segmentsIn lists the segments of one group.
func (g gaussBucket) segmentsIn(ctx context.Context, dir string) (segments []string, err error) {
	entries, err := g.objects().entries(ctx, dir)
	for object := range entries {
		if name := archivedName(object); restore.IsSegment(name) {
			segments = append(segments, name)
		}
	}
	slices.Sort(segments)
	return slices.Compact(segments), err
}

func (g gaussBucket) Reach(ctx context.Context, a Archive, seen *Listings) (Reach, error) {
	w := walPath{size: gaussSegmentSize}
	b := a.base(w)
	if b.Label == "" {
		return Reach{}, nil
	}
	if lost := a.lostAncestor(b, func(string) bool { return true }); lost != "" {
		return Reach{Backup: b, Missing: "backup " + lost}, nil
	}
	if missing, err := seen.lackedFiles(ctx, a, b, g.findIncomplete); missing != "" || err != nil {
		return Reach{Backup: b, Missing: missing}, err
	}
	root := path.Join("wal", a.Name)
	groups, err := g.objects().names(ctx, root)
	if err != nil {
		return Reach{}, err
	}
	var needed []string
	for _, group := range groups {
		if restore.IsSegment(group+"00000000") && group >= b.EndSegment[:walDirLength] {
			needed = append(needed, path.Join(root, group))
		}
	}
	segments, err := seen.read(needed, int(1<<32/w.size), func(dir string) ([]string, error) { return g.segmentsIn(ctx, dir) })
	if err != nil {
		return Reach{}, err
	}
	files := map[string]bool{}
	for _, name := range segments {
		files[name] = true
	}
	return w.reach(b, b.EndLSN, files), nil
}

// isBefore reports whether an archived file is a segment before another one, or the history of a backup that began in such a segment.
func isBefore(name, segment string) bool {
	name, _, _ = strings.Cut(name, ".")
	return restore.IsSegment(name) && name[8:] < segment[8:]
}
