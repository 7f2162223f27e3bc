// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package scripts

// NotThere is the exit status of a script whose precondition does not hold, such as a missing file.
const NotThere = 9

// ReadFile prints the file $1.
const ReadFile = `[ -e "$1" ] || exit 9; exec cat -- "$1"`

// WriteFile replaces the file $1 atomically and durably. If $2 is not empty, the script fails
// unless the file $2 exists. The new file is readable only by its owner.
const WriteFile = `[ -z "$2" ] || [ -e "$2" ] || exit 9; umask 077; d=${1%/*}; [ -d "$d" ] || mkdir -p -- "$d"
dd of="$1.new" conv=fsync status=none; mv -f -- "$1.new" "$1"; exec sync "$d"`

// ReplaceFile is like WriteFile; $2 is the checksum of the expected content. Mode and owner are preserved.
const ReplaceFile = `[ "$(sha256sum <"$1" | cut -c1-64)" = "$2" ] || exit 9
cp -p -- "$1" "$1.new"; dd of="$1.new" conv=fsync status=none; mv -f -- "$1.new" "$1"; exec sync "${1%/*}"`

// RemoveFiles removes the given files and directories.
const RemoveFiles = `rm -rf -- "$@"`

// IsMissing exits with NotThere if $1 exists.
const IsMissing = `[ ! -e "$1" ] || exit 9`

// StartJob starts a detached job. $1 is the job's file, and the remaining arguments are the command.
// The exit status is recorded atomically.
const StartJob = `job=$1; shift; mkdir -p -- "$(dirname -- "$job")"; rm -f -- "$job.exit"
setsid sh -c 'job=$1; shift; s=0; "$@" >"$job.log" 2>&1 </dev/null || s=$?; echo $s >"$job.new"; mv -f -- "$job.new" "$job.exit"' sh "$job" "$@" >/dev/null 2>&1 </dev/null &
echo $! >"$job.pid"`

// Synced runs a command that writes to the data directory $1, and then syncs the file systems of that database. An incremental
// build syncs only the WAL, and a build on shared storage only the volumes. The option -f needs coreutils 8.24.
const Synced = `data=$1; shift; "$@" || exit
sync --help | grep -q -e --file-system || exec sync
for d in "$data" "$data"/pg_xlog "$data"/pg_tblspc/*; do [ ! -d "$d" ] || sync -f "$d/" || exit; done`

// AskJob prints the exit status, "running", or nothing if the job has disappeared. It looks for the process
// first, because the job can finish between the two tests.
const AskJob = `state=; if [ -e "$1.pid" ] && kill -0 "$(cat -- "$1.pid")" 2>/dev/null; then state=running; fi
if [ -e "$1.exit" ]; then cat -- "$1.exit"; else echo $state; fi`

// EndJob prints the end of the output of the job $1, and removes its state.
const EndJob = `tail -c 32768 -- "$1.log" 2>/dev/null || true; rm -f -- "$1.exit" "$1.pid"`

// OnOwnNode runs cm_ctl for the node on which the script runs.
const OnOwnNode = `id=$(cm_ctl view -N | sed -n 's/^node://p'); exec cm_ctl "$@" -n "${id:?cm_ctl view shows no node}"`

// FindCM queries CM, if it is installed. cm_ctl fails if CM is stopped, as it is on a former primary site.
const FindCM = `command -v cm_ctl >/dev/null || exit 9; cm_ctl query || true`

// ReadResources prints CM's resource file, if the node has one.
const ReadResources = `file=$(cm_ctl view -N | sed -n 's/^cmDataPath *://p' | head -n 1)/cm_agent/cm_resource.json
[ ! -e "$file" ] || cat -- "$file"`

// ListLocks prints the age, name and content of each lock file in directory $1 whose name begins
// with $2. It also prints whether the tool gs_$3 is running.
const ListLocks = `now=$(date +%s)
for f in "$1"/"$2"*; do [ -e "$f" ] || continue
echo "$((now - $(stat -c %Y -- "$f"))) ${f##*/} $(tr -d '\n' <"$f")"; done
ps -u "$(id -u)" -o args= 2>/dev/null | grep -q "[g]s_$3" && echo running || true`

// TouchFile updates a lock file's modification time. It does not recreate a missing file, because
// the lock was removed on purpose.
const TouchFile = `touch -c -- "$1"`

// FindProgram exits with status NotThere if program $1 is not in the PATH.
const FindProgram = `command -v "$1" >/dev/null || exit 9`

// BuildCascade tries an incremental build and falls back to a full one.
const BuildCascade = `gs_ctl build -b incremental "$@" || gs_ctl build -b standby_full "$@"`

// OwnParameters runs "cm_ctl $1 --param $2 ..." for the node on which the script runs. It exits with
// status NotThere if $2 is --server and the node has no cm_server.
//
// For a whole cluster, cm_ctl waits for each unreachable machine and then skips it. Its exit status
// covers only the last node.
const OwnParameters = `view=$(cm_ctl view -N); id=$(echo "$view" | sed -n 's/^node://p'); : "${id:?cm_ctl view shows no node}"
action=$1; shift
case $1:$view in --server:*cmServerLocalHAPort*) ;; --server:*) exit 9 ;; esac
exec cm_ctl "$action" --param "$@" -n "$id"`

// FindStorage finds the dssserver process whose DSS_HOME is $1. The process
// lingers briefly after it stops responding, and no other dssserver can start in that time.
const FindStorage = `pid=$(tr -cd 0-9 <"$1/process/dss.process" 2>/dev/null) || true
[ -z "$pid" ] || ps -p "$pid" -o pid=,comm= | grep dssserver || true`

// StartDetached starts a detached program. $1 is its log file.
const StartDetached = `log=$1; shift; mkdir -p -- "$(dirname -- "$log")"; setsid "$@" >>"$log" 2>&1 </dev/null &`

// PassPassword reads a password from standard input and runs a program with the password as the
// last argument.
const PassPassword = `IFS= read -r password; exec "$@" -P "$password"`

// AnyTablespace prints something if the data directory $1 has a tablespace.
const AnyTablespace = `[ ! -d "$1/pg_tblspc" ] || ls -A "$1/pg_tblspc"`

// ListTablespaces prints the directories of relative tablespaces below $1 that are not empty.
const ListTablespaces = `for d in "$1"/pg_location/*/PG_* "$1"/pg_location/*/*/PG_*; do [ ! -d "$d" ] || [ -z "$(ls -A "$d")" ] || echo "$d"; done`

// ListLocations prints the directory of each tablespace of the data directory $1, except for the relative ones.
const ListLocations = `for l in "$1"/pg_tblspc/*; do [ -L "$l" ] || continue
d=$(readlink -- "$l"); case $d in "$1"/* | "$(readlink -f -- "$1")"/*) ;; /*) printf '%s\n' "$d" ;; esac; done`

// ListUnwritable prints those of the given directories that the user can neither write to nor create.
const ListUnwritable = `for d; do p=$d; while [ ! -e "$p" ] && [ ! -L "$p" ]; do p=$(dirname -- "$p"); done
{ [ -d "$p" ] && [ -w "$p" ] && [ -x "$p" ]; } || printf '%s\n' "$d"; done`

// RowMark is the first column of each row that the queries of package omsite return.
const RowMark = "gk"
