// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"sync"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/internal/pgsql"
	"github.com/gausskit/gausskit/ha/wal"
)

// stopScript stops the server and prints its control file. It first checks that the host can hold
// the upstream's tablespaces, because pg_rewind would fail halfway and replay would stop the server.
// The member's own volumes must be mounted too, or pg_rewind would fill their mount points.
const stopScript = `major=$1; shift
! half_rewound || { echo "pg_rewind did not finish in $data"; exit 9; }
need_files() { [ -e "$2" ] || [ ! -L "$1" ] || fail "$(readlink "$1") lacks the files of $data; mount the volume, or rebuild the member"; }
for link in "$data"/pg_tblspc/*; do need_files "$link" "$link"/PG_*; done
need_files "$data/pg_wal" "$data"/pg_wal/0*
while [ $# -gt 0 ]; do
	locate "$1" "$2"; shift 2
	[ -d "$dir" ] && [ -O "$dir" ] ||
		fail "the upstream has a tablespace in $dir; create that directory on this host, owned by the user $(id -un)"
done
stop; LC_ALL=C pg_controldata "$data"`

// Exit statuses of stopScript and rewindScript.
const (
	exitNoConnection = 8 // pg_rewind could not log in, and has changed nothing
	exitNoRewind     = 9
)

// rewindScript first saves the WAL, which may hold the only copy of committed transactions. A
// backup_label means that an interrupted run has already rewound the directory.
//
// The script runs crash recovery itself. If that were left to pg_rewind, it would not find a
// configuration file outside the data directory, and the final checkpoint could remove WAL that the
// rewind needs. A standby recovers as a standby: single-user mode would append a checkpoint to the
// upstream's own timeline, which pg_rewind cannot detect.
//
// With --progress, pg_rewind prints "need to copy" before it changes the first file. It keeps the
// segments that it has read. Those of a timeline above the upstream's ($3) are removed, because the
// member would otherwise still appear to be on that timeline.
const rewindScript = `password; keep
recover() {
	! LC_ALL=C pg_controldata "$data" | grep -q 'cluster state: *shut down' || return 0
	if [ -f "$data/standby.signal" ]; then
		start '-c primary_conninfo= -c recovery_target_timeline=current -c hot_standby=on' && stop
	else
		eval 'postgres --single -D "$data"' "$(last_options)" -c wal_keep_size=1TB template1 </dev/null >/dev/null
	fi && { [ -z "$saved" ] || cp "$data/global/pg_control" "$saved/"; }
}
give_up() { : >"$data/standby.signal"; restore; release; exit "$1"; }
if [ ! -f "$data/backup_label" ]; then
	save_wal "$data/pg_wal" "$2"
	recover || give_up 9
	cp "$data/global/pg_control" "$rewinding"; flush "$rewinding" "${data%/*}/"
	if ! output=$(LC_ALL=C pg_rewind -D "$data" --source-server "$1" --progress 2>&1 </dev/null); then
		printf '%s\n' "$output" | grep -v '%) copied' || :
		case $output in *'need to copy'*) give_up 9 ;; esac
		rm "$rewinding"
		case $output in *'connection to server '* | *'could not connect to server'*) give_up 8 ;; esac
		give_up 9
	fi
fi
if [ -f "$data/backup_label" ]; then
	for name in $(ls "$data/pg_wal/" | grep -E '^[0-9A-F]{24}(\.partial)?$'); do
		[ $((0x$(printf %.8s "$name"))) -le "$3" ] || rm -f "$data/pg_wal/$name" "$data/pg_wal/archive_status/$name".*
	done
fi
rm -f "$rewinding"
follow`

// Rejoin implements [topology.Lifecycle]. If the member has diverged, up to 1 GiB of the WAL after
// the fork is copied to DATADIR.gausskit-wal-TIME before pg_rewind runs. The latest five copies are
// kept. The member keeps its own configuration files. No rewind runs if parent lacks data files.
//
// The error is [topology.ErrNeedsRebuild] if pg_rewind fails, if an earlier run of it did not finish,
// or if the member and parent have different WAL under one timeline ID.
func (d *Driver) Rejoin(ctx context.Context, m, parent topology.Member) error {
	err := d.rejoin(ctx, m, parent)
	if errors.Is(err, errDiverged) {
		// pg_rewind considers only the WAL that a standby has replayed. The standby has now replayed
		// the rest.
		err = d.rejoin(ctx, m, parent)
	}
	return pgsql.Failed(err, "rejoin", m)
}

func (d *Driver) rejoin(ctx context.Context, m, parent topology.Member) error {
	src, err := d.prepare(ctx, m, parent)
	if err != nil {
		return err
	}
	running, follows := d.follows(ctx, m, parent, src)
	if follows {
		return d.settle(ctx, m, parent, src)
	}
	// A refusal must leave a running server as it is. A stopped one may need no rewind, and then no check.
	checkSource := sync.OnceValue(func() error { return d.checkSource(ctx, parent) })
	if running && checkSource() != nil {
		return checkSource()
	}
	text, err := d.run(ctx, m, stopScript, "", append([]string{src.major}, src.tablespaces...)...)
	if err != nil {
		return rewindError(err, parent)
	}
	c := control(text)
	if id := c.field("Database system identifier"); id != src.member.SystemID {
		return fmt.Errorf("%w: the server's system identifier %s differs from the upstream's", topology.ErrNeedsRebuild, id)
	}
	if err := d.checkHiddenFork(ctx, m, parent, c, src.member.Received); err != nil {
		return err
	}
	fork := c.fork(m.Received, src.member.Received)
	if fork != 0 && fork < src.member.Purged.LSN && !src.restores {
		return fmt.Errorf("%w: it needs the WAL from %s, which %s has removed", topology.ErrNeedsRebuild, fork, parent.Address)
	}
	if c.stoppedBeforeFork(src.member.Received) {
		_, err = d.run(ctx, m, "keep; follow", src.settings)
	} else if err = checkSource(); err == nil {
		_, err = d.run(ctx, m, pgsql.SaveWAL(d.savedWALSize)+rewindScript, src.password+src.settings, src.conninfo,
			strconv.FormatUint(uint64(fork), 10), fmt.Sprint(src.member.Received.Timeline))
	}
	if err != nil {
		return rewindError(err, parent)
	}
	return d.settle(ctx, m, parent, src)
}

// rewindError translates the exit statuses of stopScript and rewindScript.
func rewindError(err error, parent topology.Member) error {
	if script, ok := errors.AsType[*pgsql.ScriptError](err); ok && script.Exit == exitNoRewind {
		return fmt.Errorf("%w: %s", topology.ErrNeedsRebuild, script.Output)
	} else if ok && script.Exit == exitNoConnection {
		return fmt.Errorf("pg_rewind cannot log in to %s: %s", parent.Address, script.Output)
	}
	return err
}

// follows reports whether a member is running, and whether it already streams from parent.
func (d *Driver) follows(ctx context.Context, m, parent topology.Member, src source) (running, follows bool) {
	ctx, cancel := context.WithTimeout(ctx, topology.DefaultTimeout)
	defer cancel()
	now, err := d.Probe(ctx, m.Address)
	return err == nil, err == nil && now.Receiving() && now.Upstream.Address == parent.Address && now.Received.Timeline == src.member.Received.Timeline
}

// control is the output of pg_controldata.
type control string

func (c control) field(name string) string {
	_, rest, _ := strings.Cut(string(c), name+":")
	value, _, _ := strings.Cut(rest, "\n")
	return strings.TrimSpace(value)
}

// timeline returns a timeline field, or 0 if it is missing.
func (c control) timeline(name string) uint32 {
	n, _ := strconv.ParseUint(c.field(name), 10, 32) // 0 is not a valid timeline
	return uint32(n)
}

// lastTimeline returns the timeline that the member was last on.
func (c control) lastTimeline() uint32 {
	return max(c.timeline("Latest checkpoint's TimeLineID"), c.timeline("Min recovery ending loc's timeline"))
}

// fork returns the position up to which the member's timeline is part of the parent's WAL, or 0 if
// that is unknown. The member's position is from its last probe, and supplies its timeline history.
func (c control) fork(member, parent topology.Position) wal.LSN {
	if member.Timeline < c.lastTimeline() {
		return 0
	}
	member.LSN = math.MaxInt64
	if member.Compare(parent) == topology.Unknown {
		return 0
	}
	return member.LSN - wal.LSN(parent.Lacks(member).Bytes)
}

// stoppedBeforeFork reports whether the parent's WAL includes the former primary's shutdown
// checkpoint, as it does after a switchover. In that case the former primary can rejoin without
// pg_rewind, and so does not need checksums or wal_log_hints.
func (c control) stoppedBeforeFork(parent topology.Position) bool {
	checkpoint, err := wal.ParseLSN(c.field("Latest checkpoint location"))
	timeline := c.timeline("Latest checkpoint's TimeLineID")
	if err != nil || timeline == 0 || c.field("Database cluster state") != "shut down" {
		return false
	}
	return timeline < parent.Timeline && parent.Contains(topology.Position{LSN: checkpoint + 1, Timeline: timeline})
}
