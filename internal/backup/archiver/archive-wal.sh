# Copyright 2026 The gausskit Authors
# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh

# The archive_command of openGauss. It takes the path of a segment, its name and the file with the restore ID, and runs in the
# data directory. The manager puts the variables of archiver.Settings before this text.
set -eu
unset LD_LIBRARY_PATH

# Only the file that the manager was started from is known to be an archiver.
if [ -x "$GAUSSKIT_ARCHIVE_HELPER" ] && [ "$(stat -Lc '%s %Y' "$GAUSSKIT_ARCHIVE_HELPER")" = "$GAUSSKIT_ARCHIVE_STAMP" ]; then
	export GAUSSKIT_ARCHIVER=true
	exec "$GAUSSKIT_ARCHIVE_HELPER" "$@"
fi

# The rest does the same as package archiver, whose tests run both. It serves programs that have no helper, and the time between the
# replacement of a program and the restart of its manager.
path=$1 name=$2 id_file=$3 home=$GAUSSKIT_ARCHIVE_HOME run_dir=$GAUSSKIT_ARCHIVE_RUN_DIR
not_ready=75

if [ -z "$GAUSSKIT_ARCHIVE_RCLONE" ]; then
	prepare() {
		[ -d "$wal" ] && return
		echo "$wal does not exist; the primary creates it before the first backup"
		exit $not_ready
	}
	record_term() {
		[ ! -e "$terms/$term" ] || return 0
		mkdir -p "$terms"
		touch "$terms/$term"
		sync "$terms"
	}
	add() {
		file=$wal/$name.gz
		part=$(mktemp "$wal/.part-XXXXXXXX")
		aside=$home/replaced/$archive-$name-${part##*-}.gz
		trap 'rm -f "$part"' EXIT
		gzip -1n <"$path" >"$part"
		sync "$part"
		case $name in
		*.tail) mv -f "$part" "$file" ;;
		*) ln "$part" "$file" 2>/dev/null || [ -e "$file" ] || mv -n "$part" "$file" ;;
		esac
		[ ! -e "$part" ] || cmp -s "$part" "$file" || gzip -dc "$file" | cmp -s - "$path" || differs=true
		sync "$wal"
	}
	list_terms() { [ ! -e "$terms" ] || ls "$terms"; }
	set_aside() {
		mkdir -p "$home/replaced"
		mv "$part" "$aside"
		sync "$home/replaced"
	}
	replace() {
		mkdir -p "$home/replaced"
		cp "$file" "$aside"
		sync "$aside" "$home/replaced"
		mv -f "$part" "$file"
		sync "$wal"
	}
else
	rclone() { "$GAUSSKIT_ARCHIVE_RCLONE" "$@" --contimeout=5s --timeout=15s --low-level-retries=2 --retries=1; }
	# upload OBJECT COMMAND... stores the output of a command.
	upload() {
		part=$(mktemp "$run_dir/upload.XXXXXXXX")
		exec 3>"$part"
		exec 4<"$part"
		rm "$part"
		object=$1
		shift
		"$@" >&3
		rclone copyto --copy-links --no-check-dest /dev/fd/4 "$object"
	}
	prepare() { :; }
	record_term() {
		[ "$(cat "$run_dir/archive-term" 2>/dev/null)" != "$terms/$term" ] || return 0
		upload "$terms/$term" echo
		printf '%s\n' "$terms/$term" >"$run_dir/archive-term"
	}
	add() {
		versions=$(printf '%s/%.16s/%s/' "$wal" "$name" "$name")
		sum=$(sha256sum <"$path")
		sum=$(printf %.32s "$sum")
		found=$(rclone lsf "$versions")
		last=$(printf '%s\n' "$found" | LC_ALL=C sort | tail -n 1)
		case $last in
		*-"$sum".gz) ;;
		"") replace ;;
		*) differs=true ;;
		esac
	}
	list_terms() { rclone lsf "$terms/"; }
	set_aside() { upload "$home/replaced/$archive-$name-$sum.gz" gzip -1n <"$path"; }
	replace() {
		number=${last%%-*}
		upload "$versions$((${number:-999} + 1))-$(printf %010d "$term")-$sum.gz" gzip -1n <"$path"
	}
fi

store() {
	archive=$(od -An -N8 -tu8 "$GAUSSKIT_ARCHIVE_CONTROL_FILE")
	archive=${archive##* }
	[ ! -e "$id_file" ] || archive=$archive-$(tr -cd 0-9- <"$id_file")
	wal=$home/wal/$archive terms=$home/terms/$archive
	prepare
	{ read -r permit <"$run_dir/archive-permit"; } 2>/dev/null || permit=
	if [ "$permit" != "$GAUSSKIT_ARCHIVE_PERMIT$archive" ]; then
		echo "the manager has not confirmed that the archive $archive exists, and that this member owns it"
		exit $not_ready
	fi
	term=0 by_server='' differs=''
	[ -n "$GAUSSKIT_ARCHIVE_TERMLESS" ] || [ ! -s term_file ] || term=$(($(od -An -N4 -tu4 term_file)))
	# shellcheck disable=SC3013 # POSIX has had -ef since 2024
	[ ! "$path" -ef "pg_xlog/$name" ] || by_server=true
	if [ -n "$by_server" ] || [ "${GAUSSKIT_ON_PRIMARY-}" = true ]; then record_term; fi
	add
	[ -n "$differs" ] || return 0
	known=$(list_terms)
	for other in $known; do
		[ "$other" -gt "$term" ] 2>/dev/null || continue
		if [ -z "$by_server" ]; then
			set_aside
			return
		fi
		case $terms in :s3:*) terms=s3://${terms#:s3:} ;; esac
		echo "a later primary (term $other) uses the archive, which has a different $name; if this member is the current primary, delete $terms"
		exit 1
	done
	replace
}

set +e
output=$(set -e; store 2>&1)
status=$?
[ $status != 0 ] || { rm -f "$run_dir/archive-error"; exit 0; }
printf '%s\n' "$output" | tee "$run_dir/archive-error" >&2
[ $status != $not_ready ] || exit $status
exit 1
