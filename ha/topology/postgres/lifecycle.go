// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/internal/pgsql"
	"github.com/gausskit/gausskit/ha/wal"
)

// functions defines the shell functions that all scripts share. A server counts as stopped only if
// pg_ctl status exits with 3 (not running) or 4 (no data directory). The start function reuses the
// options of the last start, such as the location of the configuration file. It does not reuse a
// relative data directory path. A fast shutdown can be blocked by the standbys or by a frozen
// server, so the stop function falls back to an immediate shutdown.
const functions = `
running() {
	status=0; pg_ctl status -D "$data" >/dev/null || status=$?
	case $status in 0) return 0 ;; 3 | 4) return 1 ;; *) exit $status ;; esac
}
last_options() { [ ! -f "$data/postmaster.opts" ] || sed 's/^[^"]*//; s|"-D" "[^/"][^"]*"||' "$data/postmaster.opts"; }
start() {
	running && return
	options=$(last_options)
	pg_ctl start -D "$data" ${options:+-o "$options"} -l "$data/gausskit-start.log" -s -w -t 86400 || { tail -n 3 "$data/gausskit-start.log"; exit 1; }
}
stop() {
	if running; then pg_ctl stop -D "$data" -m fast -s -w -t 60 || pg_ctl stop -D "$data" -m immediate -s -w -t 60; fi
}
own='postgresql.conf postgresql.auto.conf pg_hba.conf pg_ident.conf postmaster.opts conf.d server.crt server.key root.crt'
keep() {
	[ ! -d "$data.gausskit-conf" ] || return 0
	rm -rf "$data.gausskit-conf.tmp"; mkdir "$data.gausskit-conf.tmp"
	for f in $own; do [ ! -e "$data/$f" ] || cp -pR "$data/$f" "$data.gausskit-conf.tmp/"; done
	mv "$data.gausskit-conf.tmp" "$data.gausskit-conf"
}
restore() {
	for f in $own; do [ ! -e "$data.gausskit-conf/$f" ] || { rm -rf "${data:?}/$f"; cp -pR "$data.gausskit-conf/$f" "$data/"; }; done
}
follow() {
	restore
	cat >>"$data/postgresql.auto.conf"
	: >"$data/standby.signal"
	rm -rf "$data.gausskit-conf"
	start
}
password() { IFS= read -r PGPASSWORD; export PGPASSWORD; }
`

// exitNoRewind is the exit status of rewindScript when pg_rewind fails.
const exitNoRewind = 9

// rewindScript first saves the WAL, which may hold the only copy of committed transactions. It
// does not save the WAL again if the server has not run since the latest copy, so retries cannot
// fill the disk. A backup_label means that an interrupted run has already rewound the directory.
//
// The script runs crash recovery itself. If that were left to pg_rewind, it would not find a
// configuration file outside the data directory, and the final checkpoint could remove WAL that the
// rewind needs.
const rewindScript = `password; keep
if [ ! -f "$data/backup_label" ]; then
	for saved in "$data".gausskit-wal-*; do :; done
	if ! cmp -s "$data/global/pg_control" "$saved/pg_control"; then
		saved=$data.gausskit-wal-$(date -u +%Y%m%dT%H%M%SZ)
		mkdir -p "$saved"; cp -pR "$data/pg_wal/." "$saved"; cp -p "$data/global/pg_control" "$saved"
	fi
	rm -f "$data/standby.signal"
	{
		LC_ALL=C pg_controldata "$data" | grep -q 'cluster state: *shut down' ||
			eval 'postgres --single -D "$data"' "$(last_options)" -c wal_keep_size=1TB template1 </dev/null >/dev/null
	} && pg_rewind -D "$data" --source-server "$1" || { restore; : >"$data/standby.signal"; exit 9; }
fi
follow`

// rebuildScript moves the old data aside only after the copy is complete.
const rebuildScript = `password; stop; keep
rm -rf "$data.gausskit-new"
pg_basebackup -D "$data.gausskit-new" -d "$1" -c fast -X stream -w
[ ! -e "$data" ] || mv "$data" "$data.gausskit-old-$(date -u +%Y%m%dT%H%M%SZ)"
mv "$data.gausskit-new" "$data"
follow`

func (d *Driver) run(ctx context.Context, m topology.Member, script, stdin string, args ...string) (string, error) {
	return pgsql.Script(ctx, d.hosts, m, functions+script, []byte(stdin), args...)
}

// Start implements [topology.Lifecycle]. The server's output goes to gausskit-start.log in its data
// directory.
func (d *Driver) Start(ctx context.Context, m topology.Member) error {
	script := "start"
	if m.Role != topology.Primary {
		script = `running || [ -f "$data/standby.signal" ] || { echo "standby.signal is missing, so the server would start as a primary"; exit 1; }; start`
	}
	_, err := d.run(ctx, m, script, "")
	return pgsql.Failed(err, "start", m)
}

// Stop implements [topology.Lifecycle]. If a fast shutdown takes over a minute, Stop switches to an
// immediate shutdown.
func (d *Driver) Stop(ctx context.Context, m topology.Member) error {
	_, err := d.run(ctx, m, `[ -f "$data/PG_VERSION" ] || { echo "$data is not a data directory"; exit 1; }; stop`, "")
	return pgsql.Failed(err, "stop", m)
}

// source holds the connection details that a member needs to copy a parent's data and replicate
// from it.
type source struct {
	member   topology.Member
	conninfo string // connection string for the driver's login, without the password
	password string // the password, as a line of input for the scripts
	settings string // lines for postgresql.auto.conf
}

var notInSlotName = regexp.MustCompile(`[^a-z0-9_]`) // read-only

func (d *Driver) prepare(ctx context.Context, m, parent topology.Member) (src source, err error) {
	if !pgsql.HasHost(d.hosts, m) {
		return src, fmt.Errorf("%w: the operation needs access to the host and a known data directory", errors.ErrUnsupported)
	}
	if m.Address == parent.Address {
		return src, errors.New("a server cannot be its own upstream")
	}
	cfg, err := d.pool.Config(parent.Address)
	if err != nil {
		return src, err
	}
	if strings.Contains(cfg.Password, "\n") {
		return src, errors.New("the password contains a line break")
	}
	src.conninfo = pointAt(pgsql.Conninfo{"user": cfg.User, "dbname": cfg.Database}, parent.Address).String()
	src.password = cfg.Password + "\n"
	err = d.on(ctx, parent, func(p session) error {
		src.member = p.now
		conninfo, err := d.replicationLogin(ctx, p, m, parent)
		if err != nil {
			return err
		}
		slot := slotOf(m)
		if parentSlot, err := p.setting(ctx, "primary_slot_name"); err != nil {
			return err
		} else if m.Upstream == nil && parentSlot != "" { // the cluster uses slots
			slot = notInSlotName.ReplaceAllString(strings.ToLower(pgsql.NameOf(m)), "_")
			slot = slot[:min(len(slot), 63)]
		}
		quote := strings.NewReplacer(`\`, `\\`, `'`, `''`, "\n", `\n`).Replace
		src.settings = fmt.Sprintf("primary_conninfo = '%s'\nprimary_slot_name = '%s'\n", quote(conninfo.String()), quote(slot))
		// pg_rewind reads the parent's timeline from its control file, which a checkpoint updates.
		return errors.Join(p.createSlot(ctx, slot), p.Exec(ctx, "CHECKPOINT"))
	})
	return src, err
}

// settle waits until a new standby is streaming. It then unfences the standby and drops any
// replication slots left from its time as a primary.
func (d *Driver) settle(ctx context.Context, m, parent topology.Member, src source) error {
	m.SystemID = src.member.SystemID
	return d.on(ctx, m, func(s session) error {
		if err := s.awaitStream(ctx, parent.Address, src.member.Received.Timeline); err != nil {
			return err
		}
		if m.Role == topology.Primary {
			const drop = "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE NOT active AND slot_type = 'physical'"
			if err := s.Exec(ctx, drop); err != nil {
				return err
			}
		}
		return s.unfence(ctx)
	})
}

// follows reports whether a member already streams from parent.
func (d *Driver) follows(ctx context.Context, m, parent topology.Member, src source) bool {
	ctx, cancel := context.WithTimeout(ctx, topology.DefaultTimeout)
	defer cancel()
	now, err := d.Probe(ctx, m.Address)
	return err == nil && now.Receiving() && now.Upstream.Address == parent.Address && now.Received.Timeline == src.member.Received.Timeline
}

// Rejoin implements [topology.Lifecycle]. If the member has diverged, its WAL is copied to
// DATADIR.gausskit-wal-TIME before pg_rewind runs. The member keeps its own configuration files.
func (d *Driver) Rejoin(ctx context.Context, m, parent topology.Member) error {
	return pgsql.Failed(d.rejoin(ctx, m, parent), "rejoin", m)
}

func (d *Driver) rejoin(ctx context.Context, m, parent topology.Member) error {
	src, err := d.prepare(ctx, m, parent)
	if err != nil {
		return err
	}
	if d.follows(ctx, m, parent, src) {
		return d.settle(ctx, m, parent, src)
	}
	control, err := d.run(ctx, m, `stop; LC_ALL=C pg_controldata "$data"`, "")
	if err != nil {
		return err
	}
	if id := controlField(control, "Database system identifier"); id != src.member.SystemID {
		return fmt.Errorf("%w: the server's system identifier %s differs from the upstream's", topology.ErrNeedsRebuild, id)
	}
	if stoppedBeforeFork(control, src.member.Received) {
		_, err = d.run(ctx, m, "keep; follow", src.settings)
	} else {
		_, err = d.run(ctx, m, rewindScript, src.password+src.settings, src.conninfo)
	}
	if script, ok := errors.AsType[*pgsql.ScriptError](err); ok && script.Exit == exitNoRewind && !strings.Contains(script.Output, "connect") {
		return fmt.Errorf("%w: %s", topology.ErrNeedsRebuild, script.Output)
	}
	if err != nil {
		return err
	}
	return d.settle(ctx, m, parent, src)
}

func controlField(control, name string) string {
	_, rest, _ := strings.Cut(control, name+":")
	value, _, _ := strings.Cut(rest, "\n")
	return strings.TrimSpace(value)
}

// stoppedBeforeFork reports whether the parent's WAL includes the former primary's shutdown
// checkpoint, as it does after a switchover. In that case the former primary can rejoin without
// pg_rewind, and so does not need checksums or wal_log_hints.
func stoppedBeforeFork(control string, parent topology.Position) bool {
	checkpoint, lsnErr := wal.ParseLSN(controlField(control, "Latest checkpoint location"))
	timeline, err := strconv.ParseUint(controlField(control, "Latest checkpoint's TimeLineID"), 10, 32)
	if lsnErr != nil || err != nil || controlField(control, "Database cluster state") != "shut down" {
		return false
	}
	return uint32(timeline) < parent.Timeline && parent.Contains(topology.Position{LSN: checkpoint + 1, Timeline: uint32(timeline)})
}

// Rebuild implements [topology.Lifecycle] with pg_basebackup. The old data directory is renamed to
// DATADIR.gausskit-old-TIME, so its parent directory must be writable and have room for a second copy.
func (d *Driver) Rebuild(ctx context.Context, m, parent topology.Member) error {
	src, err := d.prepare(ctx, m, parent)
	if err == nil {
		_, err = d.run(ctx, m, rebuildScript, src.password+src.settings, src.conninfo)
	}
	if err == nil {
		err = d.settle(ctx, m, parent, src)
	}
	return pgsql.Failed(err, "rebuild", m)
}
