// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/internal/pgsql"
)

// copyFunctions defines "copy CONNINFO [OID LOCATION]...". The old server keeps running until the
// copy is complete. Each tablespace, and a WAL directory behind a link, is copied into a
// subdirectory of its final location, which therefore may be a mount point. Any failure removes the
// copy and leaves the member as it was.
//
// The copy is flushed to disk only after the old server has stopped. Until then, that server
// advances the slot that must retain the WAL for the copy.
const copyFunctions = `
is_mount() { case $(df -P "$1" | tail -n 1) in *"% $(cd -P "$1" && pwd)") return 0 ;; esac; return 1; }
escape() { printf '%s\n' "$1" | sed 's/=/\\=/g'; }
stage() { rm -rf "$1"; staged="$staged$1
"; }
abandon() {
	printf '%s' "$staged" | while IFS= read -r dir; do rm -rf "$dir"; done
	[ -z "$was_kept" ] || release
	[ -z "$was_running" ] || start || echo "the old server could not be started again"
}
copy() {
	source=$1; shift
	[ -w "${real%/*}/" ] || fail "the user $(id -un) cannot create $new"
	[ ! -e "$real" ] || ! is_mount "$real" || fail "$real is a mount point, so it cannot be replaced; move the data directory into a subdirectory"
	staged=; was_running=; was_kept=
	trap abandon EXIT; trap 'exit 1' HUP INT TERM
	stage "$new"
	left=$#
	while [ $left -gt 0 ]; do
		locate "$1" "$2"
		case $dir/ in "$real"/* | "$data"/*) fail "the tablespace directory $dir is inside the data directory" ;; esac
		stage "$dir/gausskit-new"
		set -- "$@" "--tablespace-mapping=$(escape "$2")=$(escape "$dir/gausskit-new")"
		shift 2; left=$((left - 2))
	done
	if [ -L "$data/pg_wal" ]; then
		dir=$(target "$data/pg_wal")
		case $dir/ in "$real"/* | "$data"/*) ;; *) stage "$dir/gausskit-new"; set -- "$@" "--waldir=$dir/gausskit-new" ;; esac
	fi
	pg_basebackup -D "$new" -d "$source" -c fast -X stream -w --no-sync "$@" </dev/null
	if running; then was_running=1; stop; fi
	: >"$new/standby.signal"
	initdb --sync-only -D "$new" >/dev/null
	[ -d "$kept" ] || was_kept=1
	keep
	trap '' HUP INT TERM PIPE
	stamp >"$new/gausskit-swap"
	while [ -e "$real.gausskit-old-$(cat "$new/gausskit-swap")" ]; do sleep 1; stamp >"$new/gausskit-swap"; done
	[ ! -e "$real" ] || mv "$real" "$real.gausskit-old-$(cat "$new/gausskit-swap")"
	trap - EXIT
}
`

// swapFunctions defines "swap", which replaces the old tablespaces and WAL with the new ones. Every
// step can be repeated. The old data directory's links follow its files, so it can still be started.
// Files go next to their directory if possible, because pg_rewind treats everything inside a
// tablespace or WAL directory as part of the database.
const swapFunctions = `
set_aside() {
	dir=$(target "$1")
	case $dir in *"$suffix") return 0 ;; esac
	[ -d "$dir" ] || return 0
	aside=$dir.$suffix
	if [ -L "$dir" ] || [ ! -w "$dir/.." ] || is_mount "$dir"; then aside=$dir/$suffix; fi
	mkdir -p "$aside"
	for f in "$dir"/$2; do
		case ${f##*/} in gausskit-* | lost+found) ;; *) [ ! -e "$f" ] || mv "$f" "$aside/" ;; esac
	done
	ln -sfn "$aside" "$1"
}
move_in() {
	dir=$(target "$1")
	case $dir in */gausskit-new) ;; *) return 0 ;; esac
	for f in "$dir"/*; do [ ! -e "$f" ] || mv "$f" "${dir%/*}/"; done
	ln -sfn "${dir%/*}" "$1"
	rmdir "$dir"
}
swap() {
	suffix=gausskit-old-$(cat "$new/gausskit-swap"); old=$real.$suffix
	if [ ! -f "$new/gausskit-aside" ]; then
		version=$(cat "$old/PG_VERSION" 2>/dev/null) || version=$major
		for link in "$old"/pg_tblspc/*; do [ ! -L "$link" ] || set_aside "$link" "PG_${version}_*"; done
		[ ! -L "$old/pg_wal" ] || set_aside "$old/pg_wal" '*'
		: >"$new/gausskit-aside"
	fi
	for link in "$new"/pg_tblspc/* "$new/pg_wal"; do [ ! -L "$link" ] || move_in "$link"; done
	mv "$new" "$real"
	rm "$real/gausskit-swap" "$real/gausskit-aside"
	flush "$real" "${real%/*}/"
}
`

// rebuildScript replaces the directory that $data refers to, so a link to another volume stays
// valid. If a run was interrupted after it had moved the old data directory, the next run finishes
// that swap.
const rebuildScript = copyFunctions + swapFunctions + `password; major=$1; shift
real=$data
if [ -d "$data" ]; then real=$(cd -P "$data" && pwd); elif [ -L "$data" ]; then real=$(readlink -f "$data"); fi
new=$real.gausskit-new
[ -f "$new/gausskit-swap" ] && [ ! -e "$real" ] || copy "$@"
swap
trap - HUP INT TERM PIPE
rm -f "$rewinding"
follow`

// Rebuild implements [topology.Lifecycle] with pg_basebackup. The server is stopped only when the
// copy is complete, so a failed copy changes nothing. The old data directory, tablespaces and WAL
// are kept in directories named gausskit-old-TIME, and their volumes need room for a second copy.
// A parent that lacks data files is not copied.
func (d *Driver) Rebuild(ctx context.Context, m, parent topology.Member) error {
	src, err := d.prepare(ctx, m, parent)
	if err == nil {
		err = d.checkSource(ctx, parent)
	}
	if err == nil {
		_, err = d.run(ctx, m, rebuildScript, src.password+src.settings, append([]string{src.major, src.conninfo}, src.tablespaces...)...)
	}
	if err == nil {
		err = d.settle(ctx, m, parent, src)
	}
	return pgsql.Failed(err, "rebuild", m)
}
