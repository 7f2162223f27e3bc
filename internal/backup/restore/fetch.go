// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/format/quote"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// workDir is the directory inside the data directory that holds the files of a running restore.
const workDir = "gausskit.restoring"

// afterFetch is the script that runs after each call of restore_command, with the exit code, the
// name of the file and its path. It records failures, and stops the server before it replays a
// CREATE TABLESPACE that matches a line of the file "forbidden". That record contains an absolute
// path, so the server would write to the files of whichever server uses that directory.
//
// The server fetches a segment with a timeline switch under the new timeline's name, but reads the prepared
// transactions before the switch under the old one (XlogReadTwoPhaseData in twophase.c). The script provides both.
//
// A promotion archives the end of the old timeline as NAME.partial. The server asks for NAME only if the archive lacks
// the new timeline's first segment, which has the same WAL. The script then provides the incomplete file.
//
// For a restore to a time, the script also shows each segment to serveWAL.
//
// An exit code above 125 is fatal to the server. Lower codes mean that the archive has ended.
const afterFetch = `code=$1 name=$2 path=$3 dir=` + workDir + `
if [ $code != 0 ]; then
	echo $name $code >>$dir/failures
	[ $code -le $highest ] || exit 255
	[ $code -le 125 ] && [ ${#name} = 24 ] && [ -n "$partial" ] || exit $code
	/bin/sh -c "$(printf %s "$partial" | sed "s|@NAME@|$name|g; s|@PATH@|$path|g")" 2>/dev/null && [ -s $path ] || exit $code
	echo $name >$dir/` + partialFile + `
fi
case $name in *.history) exit 0; esac
[ ! -p $dir/request ] || /bin/sh $dir/fetch $name $path || exit 255

size=$(wc -c <$path) timeline=${name%????????????????} rest=${name#????????}
start=$(((0x${rest%????????} << 32) + 0x${rest#????????} * size))
[ ! -f pg_wal/$timeline.history ] || while read parent end reason; do
	case $parent/$end in [0-9]*/*/*) ;; *) continue; esac
	end=$(((0x${end%/*} << 32) + 0x${end#*/}))
	[ $end -le $start ] || [ $end -ge $((start + size)) ] || { cp $path $dir/switch && mv -f $dir/switch pg_wal/$(printf %08X $parent)$rest; } || exit 255
done <pg_wal/$timeline.history
[ -s $dir/forbidden ] || exit 0

lsn() { printf %X/%X $(($1 >> 32)) $(($1 & 0xFFFFFFFF)); }
scan() {
	[ $2 -le $redo ] || "$waldump" -p $dir/wal -t $((0x$timeline)) -r Tablespace -s $(lsn $(($1 > redo ? $1 : redo))) -e $(lsn $2) 2>/dev/null
}
# A record can begin in the previous segment.
from=$((start - 16384))
previous=$(printf %08X%08X $((from >> 32)) $(((from & 0xFFFFFFFF) / size)))
for before in pg_wal/????????$previous; do :; done # the latest timeline that has it
rm -f $dir/wal/* && ln -s "$PWD/$path" $dir/wal/$name || exit 255
{
	scan $start $((start + size))
	[ -f $before ] && ln -s "$PWD/$before" $dir/wal/$timeline$previous && scan $from $((start + 16384))
} | grep -aF -f $dir/forbidden >$dir/blocked
[ $? = 1 ] || exit 255
`

// partialFile is the file in workDir with the name of the last segment that afterFetch has found only as a .partial file.
const partialFile = "partial"

// partialCommand returns the command with which afterFetch fetches such a file, or "". A verification does not need
// it, because its cluster is about to archive the complete segment.
func (j *Job) partialCommand() string {
	if j.scratch != "" || strings.Contains(j.walCommand, ".partial") {
		return ""
	}
	return strings.NewReplacer("%%", "%", "%f", "@NAME@.partial", "%p", "@PATH@", "%r", strings.Repeat("0", segmentLength)).Replace(j.walCommand)
}

// partialSegment returns the content of partialFile.
func (j *Job) partialSegment() string {
	text, _ := os.ReadFile(filepath.Join(j.DataDir, workDir, partialFile)) // usually absent
	return strings.TrimSpace(string(text))
}

// errNewTablespace means that the WAL creates a tablespace in a directory that must not be written.
var errNewTablespace = errors.New("a tablespace was created after the backup")

// Plan is like the function [Plan]. For PostgreSQL, it also makes the server run afterFetch.
func (j *Job) Plan(found func(name string) string) Recovery {
	plan := Plan(j.effective(), found)
	if j.sourceID != "" { // the file already has the new ID, but the WAL is in the source's archive
		plan["restore_command"] = j.sourceID.Expand(plan["restore_command"])
	}
	j.walCommand = plan["restore_command"]
	if j.walCommand != noArchive && j.Format == walfile.PostgreSQL {
		plan["restore_command"] = "/bin/sh -c " + quote.Shell(j.walCommand) + "; /bin/sh " + workDir + "/fetched $? %f %p"
	}
	return plan
}

// failsOnErrors reports whether an error of the archive stops the server. pgBackRest exits with 1 for
// an absent file, so any higher code is an error.
func (j *Job) failsOnErrors() bool {
	return strings.Contains(j.walCommand, "pgbackrest") && j.AcceptEnd == 0
}

// prepareFetch writes the files that afterFetch needs, and applies it to the WAL inside the backup.
// The programs argument is the directory of the server's programs.
func (j *Job) prepareFetch(ctx context.Context, programs string) error {
	dir, owner := filepath.Join(j.DataDir, workDir), j.Account.Owner
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	if err := engine.MakeDir(dir, owner); err != nil {
		return err
	}
	if err := engine.MakeDir(filepath.Join(dir, "wal"), owner); err != nil {
		return err
	}
	if j.Format != walfile.PostgreSQL {
		return nil
	}
	highest := 255
	forbidden := ""
	waldump := filepath.Join(programs, "pg_waldump")
	if j.failsOnErrors() {
		highest = 1
	}
	for _, location := range usedTablespaces(j.DataDir) {
		forbidden += ` "` + location + "\"\n"
	}
	if j.scratch != "" {
		forbidden = ` "/` + "\n" // any absolute path is outside the scratch directory
	}
	if _, err := os.Stat(waldump); err != nil && forbidden != "" {
		return fmt.Errorf("cannot check the WAL for new tablespaces: %w", err)
	}
	script := fmt.Sprintf("highest=%d redo=%d waldump=%s partial=%s\n%s",
		highest, uint64(j.backup.redo), quote.Shell(waldump), quote.Shell(j.partialCommand()), afterFetch)
	if err := atomicfile.Write(filepath.Join(dir, "fetched"), []byte(script), 0o600, owner); err != nil {
		return err
	}
	if err := atomicfile.Write(filepath.Join(dir, "forbidden"), []byte(forbidden), 0o600, owner); err != nil {
		return err
	}
	entries, _ := os.ReadDir(j.walDir()) // the server reports a missing directory
	for _, entry := range entries {
		if name := entry.Name(); IsSegment(name) && forbidden != "" {
			if _, err := j.shell(ctx, fmt.Sprintf("/bin/sh %s/fetched 0 %s pg_wal/%[2]s", workDir, name)); err != nil {
				return errors.Join(j.blockedTablespace(), fmt.Errorf("cannot use the segment %s of the backup: %w", name, err))
			}
		}
	}
	return nil
}

// blockedTablespace returns an error if afterFetch has stopped the server at a CREATE TABLESPACE.
func (j *Job) blockedTablespace() error {
	text, _ := os.ReadFile(filepath.Join(j.DataDir, workDir, "blocked")) // absent if nothing was scanned
	first, _, _ := strings.Cut(string(text), "\n")
	_, location, found := strings.Cut(first, `"`)
	if !found {
		return nil
	}
	return newTablespaceError(strings.TrimSuffix(location, `"`))
}

func newTablespaceError(location string) error {
	return fmt.Errorf(`%w, and replaying that would write to "%s", which another server may be using; use or take a newer backup`, errNewTablespace, location)
}

// exitCodeFor returns the exit code with which restore_command last failed for a file, or 0.
func (j *Job) exitCodeFor(name string) (code int) {
	text, _ := os.ReadFile(filepath.Join(j.DataDir, workDir, "failures")) // absent if nothing failed
	for line := range strings.Lines(string(text)) {
		if number, ok := strings.CutPrefix(strings.TrimSpace(line), name+" "); ok {
			code, _ = strconv.Atoi(number) // the shell wrote a number
		}
	}
	return code
}
