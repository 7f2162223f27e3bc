// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"context"
	"fmt"

	"github.com/gausskit/gausskit/internal/format/quote"
)

// downloadScript downloads the backups $labels to a temporary catalog, and runs its arguments, which name that catalog
// as $usual. A verification has it in the scratch directory, whose space it watches.
const downloadScript = `set -e
catalog=$usual
[ -z "${GAUSSKIT_TABLESPACE_DIR-}" ] || { staging=$GAUSSKIT_TABLESPACE_DIR/download; catalog=$staging; }
trap 'rm -rf "$staging"' EXIT
rm -rf "$staging"
(umask 077; mkdir -p "$catalog/backups/$archive" "$catalog/wal/$archive")
for label in $labels; do
	echo "downloading the backup $label to $staging"
	rclone copy "$backups/$label/" "$catalog/backups/$archive/$label"
done
cp "$catalog/backups/$archive/${labels%% *}/pg_probackup.conf" "$catalog/backups/$archive"
for argument; do
	shift
	[ "$argument" != "$usual" ] || argument=$catalog
	set -- "$@" "$argument"
done
"$@"
`

// tablespaceMap returns the content of a backup's tablespace_map, which is empty if it has none.
func (g gaussBucket) tablespaceMap(ctx context.Context, archive, backup string) (string, error) {
	r := g.objects()
	// Given the object's own name, rclone would take a failed request for a missing object.
	out, err := r.run(ctx, shortTimeout, r.command("cat", "--max-depth=1", "--include=/tablespace_map", r.directory("backups", archive, backup, "database")))
	return string(out), err
}

func (g gaussBucket) Restore(ctx context.Context, archive, backup string) (run []string, walCommand string, env []string, err error) {
	a, err := readArchive(ctx, g, archive)
	if err != nil {
		return nil, "", nil, err
	}
	if lost := a.lostAncestor(Backup{Label: backup}, func(string) bool { return true }); lost != "" {
		return nil, "", nil, fmt.Errorf("cannot restore the backup %s: the repository lacks the backup %s", backup, lost)
	}
	tablespaces, err := g.tablespaceMap(ctx, archive, backup)
	if err != nil {
		return nil, "", nil, err
	}
	var labels string
	for _, b := range a.chain(backup) {
		labels += b.Label + " "
	}
	local := g.staged(downloadSuffix)
	script := fmt.Sprintf("staging=%s usual=%s backups=%s archive=%s labels=%s\n", quote.Shell(local.Location.Path), quote.Shell(local.path()),
		quote.Shell(g.objects().object("backups", archive)), quote.Shell(archive), quote.Shell(labels))
	run = []string{"/bin/sh", "-c", script + g.rcloneFunction() + downloadScript, "sh"}
	walCommand, env = g.walCommand(archive)
	return append(run, local.restoreCommand(archive, a.labeled(backup), tablespaces)...), walCommand, env, nil
}
