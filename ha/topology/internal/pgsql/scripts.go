// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgsql

import "fmt"

// Limits on the WAL that is saved before a rewind. They are the defaults that a member uses.
const (
	SavedWALSize = 1 << 30 // bytes in one copy
	SavedWALKeep = 5       // copies next to one data directory
)

// SaveWAL returns the shell function "save_wal DIRECTORY FORK", which copies the WAL that may hold
// the only record of committed transactions to DATADIR.gausskit-wal-TIME. It sets $saved to that
// directory, or to "" if there is no such WAL.
//
// It copies at most limit bytes, from the byte position FORK onward. If FORK is 0 (unknown), the
// newest segments come first. The file NOT-SAVED lists the segments beyond the limit. A recycled
// segment is recognized by the page address at offset 8, which is lower than its name implies.
//
// Nothing is copied if the control file is unchanged since the latest copy, so retries cannot push
// older copies out. Only directories with the file SAVED count towards SavedWALKeep, because
// earlier releases left the removal of their copies to the operator.
func SaveWAL(limit int64) string {
	return fmt.Sprintf("saved_limit=%d; saved_keep=%d", limit, SavedWALKeep) + `
save_wal() {
	for saved in "$data".gausskit-wal-*; do :; done
	! cmp -s "$data/global/pg_control" "$saved/pg_control" || return 0
	partial=$data.gausskit-wal.tmp; rm -rf "$partial"; mkdir "$partial"; : >"$partial/SAVED"
	order=-r; [ "$2" = 0 ] || order=
	room=$saved_limit
	for name in $(ls "$1/" | grep -E '^[0-9A-F]{24}(\.partial)?$' | LC_ALL=C sort $order); do
		size=$(wc -c <"$1/$name"); number=${name%.partial}; number=${number#????????}
		first=$((0x${number%????????} * 4294967296 + 0x${number#????????} * size))
		[ $((first + size)) -gt "$2" ] || continue
		page=$(od -An -j8 -N8 -td8 "$1/$name") || page=$first
		[ $((page)) -ge $first ] || continue
		room=$((room - size))
		if [ $room -lt 0 ]; then echo "$name" >>"$partial/NOT-SAVED"; continue; fi
		cp -p "$1/$name" "$partial/"; echo "$name" >>"$partial/SAVED"
	done
	[ -s "$partial/SAVED" ] || [ -f "$partial/NOT-SAVED" ] || { rm -rf "$partial"; saved=; return 0; }
	for file in "$1"/*.history "$data/global/pg_control"; do [ ! -f "$file" ] || cp -p "$file" "$partial/"; done
	flush "$partial"/* "$partial"
	saved=$data.gausskit-wal-$(stamp)
	while [ -e "$saved" ]; do sleep 1; saved=$data.gausskit-wal-$(stamp); done
	mv "$partial" "$saved"
	set -- "$data".gausskit-wal-*/SAVED
	while [ $# -gt $saved_keep ]; do rm -rf "${1%/SAVED}"; shift; done
}
`
}

// helpers defines the shell functions that every script has.
//
// kill_server ends a server that does not react to signals. It checks the working directory of the
// process, because the ID in postmaster.pid may have been reused.
const helpers = `fail() { printf '%s\n' "$*"; exit 1; }
stamp() { date -u +%Y%m%dT%H%M%SZ; }
flush() { sync "$@" 2>/dev/null || sync; }
kill_server() {
	pid=$(head -n 1 "$data/postmaster.pid" 2>/dev/null) || return 0
	[ "/proc/$pid/cwd" -ef "$data" ] || return 0
	kill -STOP "$pid" || :
	children=$(grep -ls "^PPid:[[:space:]]*$pid\$" /proc/[0-9]*/status | cut -d/ -f3)
	kill -KILL $children "$pid" || :
	for second in 1 2 3 4 5; do running || return 0; sleep 1; done
}
`
