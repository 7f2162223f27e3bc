// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/internal/pgsql"
)

// serverFunctions defines the shell functions that control the server. A server counts as stopped
// only if pg_ctl status exits with 3 (not running) or 4 (no data directory). The start function
// reuses the options of the last start, such as the location of the configuration file. It does not
// reuse a relative data directory path, or the options with which rewindScript recovers a standby.
// A fast shutdown can be blocked by the standbys or by a frozen server, so the stop function falls
// back to an immediate shutdown.
//
// While pg_rewind runs, $rewinding is a copy of the control file, which pg_rewind changes last. As
// long as the two are equal, the data may mix the pages of two servers, and must not be started.
const serverFunctions = `
rewinding=$data.gausskit-rewind
half_rewound() { cmp -s "$rewinding" "$data/global/pg_control"; }
running() {
	status=0; pg_ctl status -D "$data" >/dev/null || status=$?
	case $status in 0) return 0 ;; 3 | 4) return 1 ;; *) exit $status ;; esac
}
last_options() { [ ! -f "$data/postmaster.opts" ] || sed 's/^[^"]*//; s|"-D" "[^/"][^"]*"||; s|"-c" "primary_conninfo=" "-c" "recovery_target_timeline=current".*||' "$data/postmaster.opts"; }
setting() { eval 'postgres -C "$1" -D "$data"' "$(last_options)" 2>/dev/null </dev/null; }
start() {
	running && return
	! half_rewound || fail "pg_rewind did not finish in $data, so the data is inconsistent; rebuild the member"
	options="$(last_options)${1:+ $1}"
	pg_ctl start -D "$data" ${options:+-o "$options"} -l "$data/gausskit-start.log" -s -w -t 86400 </dev/null || { tail -n 3 "$data/gausskit-start.log"; return 1; }
}
stop() {
	if running; then pg_ctl stop -D "$data" -m fast -s -w -t 60 || pg_ctl stop -D "$data" -m immediate -s -w -t 60; fi
}
password() { IFS= read -r PGPASSWORD; export PGPASSWORD; }
`

// configFunctions defines the shell functions that preserve the member's own configuration files,
// certificates and keys, which pg_rewind and pg_basebackup replace with the upstream's. The copy
// exists only while the data directory may hold the upstream's files. A copy that a failed operation
// of an earlier release has left is outdated if the server has been started since.
const configFunctions = `
kept=$data.gausskit-conf
keep() {
	if [ "$data/postmaster.opts" -nt "$kept" ] && [ -d "$kept" ]; then release; fi
	[ ! -d "$kept" ] || return 0
	rm -rf "$kept.tmp"; mkdir "$kept.tmp"
	for f in "$data"/*.conf "$data"/*.crt "$data"/*.key "$data"/*.pem "$data"/*.crl "$data/conf.d" "$data/postmaster.opts"; do
		[ ! -e "$f" ] || cp -pRP "$f" "$kept.tmp/"
	done
	mv "$kept.tmp" "$kept"
}
restore() {
	for f in "$kept"/*; do [ ! -e "$f" ] && [ ! -L "$f" ] || { rm -rf "${data:?}/${f##*/}"; cp -pRP "$f" "$data/"; }; done
}
release() { rm -rf "$kept.tmp"; mv "$kept" "$kept.tmp"; rm -rf "$kept.tmp"; }
follow() {
	: >"$data/standby.signal"
	restore
	cat >>"$data/postgresql.auto.conf"
	release
	start
}
`

// tablespaceFunctions defines "locate OID LOCATION", which sets $dir to the directory that holds one
// of the upstream's tablespaces on this host. That is the member's own location if it already has
// the tablespace. The function fails if the directory holds another server's files.
const tablespaceFunctions = `
target() { to=$(readlink "$1"); case $to in /*) printf '%s\n' "${to%/}" ;; *) (cd -P "$1" && pwd) ;; esac; }
is_own() {
	for link in "$data"/pg_tblspc/*; do [ ! "$link" -ef "$1" ] || return 0; done
	return 1
}
locate() {
	dir=$2
	[ ! -L "$data/pg_tblspc/$1" ] || dir=$(target "$data/pg_tblspc/$1")
	for link in /proc/[0-9]*/cwd/pg_tblspc/[0-9]*; do
		[ "$link" -ef "$dir" ] && [ ! "${link%/pg_tblspc/*}" -ef "$data" ] || continue
		[ ! "${link%/cwd/*}/root$(readlink "$link")" -ef "$dir" ] ||
			fail "the tablespace directory $dir is in use by the server in $(readlink "${link%/pg_tblspc/*}")"
	done
	for files in "$dir/PG_${major}"_*; do
		[ ! -e "$files" ] || is_own "$dir" || fail "the upstream has a tablespace in $2, but $files exists on this host and does not belong to $data; move it away"
	done
}
`

func (d *Driver) run(ctx context.Context, m topology.Member, script, stdin string, args ...string) (string, error) {
	return pgsql.Script(ctx, d.hosts, m, serverFunctions+configFunctions+tablespaceFunctions+script, []byte(stdin), args...)
}
