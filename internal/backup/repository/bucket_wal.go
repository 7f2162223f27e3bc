// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"context"
	"maps"
	"path"
	"path/filepath"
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

// bucketArchiveScript follows the rules of archiveScript. Not every S3 server can create an object only if it is
// absent, so the script never replaces one. It adds a version with the next number. If two primaries choose the same
// number at once, the term decides.
const bucketArchiveScript = findArchive + `permitted
wal=$home/wal/$archive terms=$home/terms/$archive
if ` + onPrimary + ` && [ "$(cat "$recorded" 2>/dev/null)" != "$terms/$term" ]; then
	upload "$terms/$term" echo
	printf '%s\n' "$terms/$term" >"$recorded"
fi
sum=$(sha256sum <"$1")
sum=$(printf %.32s "$sum")
current=$(last "$2")
case $current in *-$sum.gz) return 0; esac
number=${current%%-*}
file=$(versions "$2")$((${number:-999} + 1))-$(printf %010d "$term")-$sum.gz
known=
[ -z "$current" ] || known=$(rclone lsf "$terms/")
for other in $known; do
	[ "$other" -gt "$term" ] 2>/dev/null || continue
	file=$home/replaced/$archive-$2-$sum.gz
	[ "$1" -ef "pg_xlog/$2" ] || break
	echo "a later primary (term $other) uses the archive, which has a different $2; if this member is the current primary, delete s3://${terms#:s3:}"
	exit 1
done
upload "$file" gzip -1n <"$1"
`

// recordedTermFile returns the path of the file that spares the script the record of its term for each segment.
func (g gaussBucket) recordedTermFile() string { return filepath.Join(g.RunDir, "archive-term") }

func (g gaussBucket) Script() string {
	text := g.scriptHead()
	for _, variable := range g.objects().variables() {
		text += "export " + quote.Shell(variable) + "\n"
	}
	text += "home=" + quote.Shell(g.objects().object()) + " recorded=" + quote.Shell(g.recordedTermFile()) + "\n"
	return text + g.uploadFunctions() + versionFunctions + "run() {\n" + g.termScript() + bucketArchiveScript + "}\n" + g.scriptTail()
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
	head := "wal=" + quote.Shell(g.objects().object("wal", archive)) + "\n" + g.rcloneFunction("") + versionFunctions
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
