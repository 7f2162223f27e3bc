// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/internal/pgsql"
)

// functions defines the shell functions that all scripts share. gs_ctl fails instead of waiting if
// another gs_ctl of the same user is running. The output of gs_ctl is redirected to a file, because
// a newly started server would inherit a pipe and keep it open.
const functions = `
ctl() {
	log=$data.gausskit-ctl.log
	for attempt in 1 2 3 4 5 6 7 8 9 10; do
		status=0; gs_ctl "$@" -D "$data" >"$log" 2>&1 </dev/null || status=$?
		[ $status != 0 ] && grep -q 'another gs_ctl command is running' "$log" || break
		sleep 1
	done
	[ $status = 0 ] || tail -n 4 "$log"
	return $status
}
running() { pid=$(head -n 1 "$data/postmaster.pid" 2>/dev/null) && kill -0 "$pid" 2>/dev/null && grep -qs gaussdb "/proc/$pid/cmdline"; }
start() { running || ctl start -M "$1" -t 86400; }
stop() {
	[ -f "$data/PG_VERSION" ] || [ ! -f "$data/postmaster.pid" ] || { echo "$data is not a data directory"; exit 1; }
	if running; then ctl stop -m fast -t 60 || ctl stop -m immediate -t 60; fi
}
`

// exitNoRewind is the exit status of rewindScript when the incremental build fails.
const exitNoRewind = 9

// These scripts save the old files before they replace them, because those files may hold the only
// copy of committed transactions. A rebuild checks for room before it stops the server, and starts
// the server again if the old files cannot be saved. The links are followed, so that the copy holds
// the tablespaces and the WAL too.
const (
	rewindScript = `stop; save_wal "$data/pg_xlog" 0
ctl build -b incremental -M "$1" -t 86400 || exit 9`
	rebuildScript = `need=$(du -skL "$data/" 2>/dev/null | cut -f1); free=$(df -Pk "${data%/*}/" | awk 'NR == 2 { print $4 }')
[ "${need:-0}" -lt "$free" ] || fail "the old data needs $need kB next to $data, but only $free kB are free"
old=$data.gausskit-old-$(stamp); mkdir "$old"
was_running=; ! running || was_running=1
stop
cp -pRL "$data/." "$old" || { rm -rf "$old"; [ -z "$was_running" ] || start "$2"; exit 1; }
ctl build -b full -M "$1" -t 86400`
)

// checkSourceScript fails if a tablespace has no files, as when its volume is not mounted.
const checkSourceScript = `for link in "$data"/pg_tblspc/*; do
	[ -L "$link" ] || continue
	set -- "$link"/PG_*
	[ -d "$1" ] || fail "the tablespace in $(readlink "$link") has no files, and the member may have the only copy; mount the volume or restore the files"
done`

// checkSource returns an error if a build from parent would delete a tablespace without replacing it.
func (d *Driver) checkSource(ctx context.Context, parent topology.Member) error {
	if _, err := pgsql.Script(ctx, d.hosts, parent, checkSourceScript, nil); err != nil {
		return fmt.Errorf("check the files of %s: %w", parent.Address, err)
	}
	return nil
}

func (d *Driver) run(ctx context.Context, m topology.Member, script string, args ...string) (string, error) {
	if m.Group != nil || m.Role == topology.MainStandby {
		return "", fmt.Errorf("%w: the server is a group member or a main standby", errors.ErrUnsupported)
	}
	return pgsql.Script(ctx, d.hosts, m, functions+script, nil, args...)
}

// modeOf returns the server mode of a member's last known role.
func modeOf(m topology.Member) string {
	switch {
	case m.Role == topology.Primary:
		return "primary"
	case isCascade(m):
		return "cascade_standby"
	}
	return "standby"
}

// Start implements [topology.Lifecycle].
func (d *Driver) Start(ctx context.Context, m topology.Member) error {
	_, err := d.run(ctx, m, `start "$1"`, modeOf(m))
	if err == nil {
		err = d.await(ctx, m, "it to accept connections", func(topology.Member) (bool, error) { return true, nil })
	}
	return pgsql.Failed(err, "start", m)
}

// Stop implements [topology.Lifecycle]. If a fast shutdown takes over a minute, Stop switches to an
// immediate shutdown.
func (d *Driver) Stop(ctx context.Context, m topology.Member) error {
	_, err := d.run(ctx, m, `[ -d "$data" ] || { echo "$data does not exist"; exit 1; }; stop; ! running`)
	return pgsql.Failed(err, "stop", m)
}

// below returns the server mode (standby or cascade standby) that a member needs to replicate from
// the given parent.
func (d *Driver) below(ctx context.Context, m, parent topology.Member) (string, error) {
	if m.Address == parent.Address {
		return "", errors.New("a server cannot be its own upstream")
	}
	source, err := d.Probe(ctx, parent.Address)
	if err != nil {
		return "", fmt.Errorf("probe %s: %w", parent.Address, err)
	}
	return modeBelow(source)
}

// settle waits until a newly started standby streams from parent, and then unfences the standby.
func (d *Driver) settle(ctx context.Context, m, parent topology.Member) error {
	err := d.await(ctx, m, "it to accept connections", func(now topology.Member) (bool, error) {
		_, err := isStreaming(now)
		return true, err
	})
	if err == nil {
		err = d.follow(ctx, m, parent)
	}
	if err == nil {
		err = d.unfence(ctx, m)
	}
	return err
}

// Rejoin implements [topology.Lifecycle]. It starts the member as a standby. If the member has
// diverged, its newest 1 GiB of WAL is copied to DATADIR.gausskit-wal-TIME before an incremental build.
func (d *Driver) Rejoin(ctx context.Context, m, parent topology.Member) error {
	return pgsql.Failed(d.rejoin(ctx, m, parent), "rejoin", m)
}

func (d *Driver) rejoin(ctx context.Context, m, parent topology.Member) error {
	mode, err := d.below(ctx, m, parent)
	if err != nil {
		return err
	}
	probing, cancel := context.WithTimeout(ctx, topology.DefaultTimeout)
	defer cancel()
	if now, err := d.Probe(probing, m.Address); err != nil || !now.Receiving() {
		if _, err := d.run(ctx, m, `stop; start "$1"`, mode); err != nil {
			return err
		}
	}
	if err := d.settle(ctx, m, parent); !errors.Is(err, topology.ErrNeedsRebuild) {
		return err
	}
	if err := d.checkSource(ctx, parent); err != nil {
		return err
	}
	_, err = d.run(ctx, m, pgsql.SaveWAL(pgsql.SavedWALSize)+rewindScript, mode)
	if script, ok := errors.AsType[*pgsql.ScriptError](err); ok && script.Exit == exitNoRewind {
		return fmt.Errorf("%w: %s", topology.ErrNeedsRebuild, script.Output)
	}
	if err != nil {
		return err
	}
	return d.settle(ctx, m, parent)
}

// Rebuild implements [topology.Lifecycle] with a full build. The old data is first copied to
// DATADIR.gausskit-old-TIME, so the parent directory must be writable and have room for it.
func (d *Driver) Rebuild(ctx context.Context, m, parent topology.Member) error {
	mode, err := d.below(ctx, m, parent)
	if err == nil {
		err = d.checkSource(ctx, parent)
	}
	if err == nil {
		_, err = d.run(ctx, m, rebuildScript, mode, modeOf(m))
	}
	if err == nil {
		m.SystemID = parent.SystemID
		err = d.settle(ctx, m, parent)
	}
	return pgsql.Failed(err, "rebuild", m)
}
