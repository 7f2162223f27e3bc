// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/internal/pgsql"
)

// The modes of the disable_conn function, which restricts the servers that a standby may connect
// to. The "nowhere" address matches no replication channel, so restricting a standby to it closes
// the current connection.
const (
	lockNone = "polling_connection"
	lockOne  = "specify_connection"
	lockAll  = "prohibit_connection"
	nowhere  = "0.0.0.0"
)

// fenceName is the name of a nonexistent synchronous standby. Fencing makes commits wait for it.
const fenceName = "gausskit_fence"

var errNotStandby = errors.New("the server is not a standby")

// session is a connection to a member, with the member's current state.
type session struct {
	*pgsql.Conn
	state state
	now   topology.Member
}

// on opens a session to member m and passes it to the callback. It returns an error if the server
// belongs to another cluster or is of an unsupported kind.
func (d *Driver) on(ctx context.Context, m topology.Member, do func(*session) error) error {
	conn, err := d.pool.Connect(ctx, m.Address)
	if err != nil {
		return err
	}
	defer conn.Close()
	s := &session{Conn: conn}
	switch err := s.refresh(ctx); {
	case err != nil:
		return err
	case m.SystemID != "" && s.now.SystemID != m.SystemID:
		return fmt.Errorf("the server has system identifier %s instead of %s", s.now.SystemID, m.SystemID)
	case s.now.Group != nil, s.now.Role == topology.MainStandby:
		return fmt.Errorf("%w: the server is a group member or a main standby", errors.ErrUnsupported)
	}
	return do(s)
}

func (s *session) refresh(ctx context.Context) (err error) {
	if s.state, err = read(ctx, s.Conn); err == nil {
		s.now = s.state.member()
	}
	return err
}

// await probes a member until done returns true or an error. Failed probes are retried, because the
// server closes its sessions whenever its role changes.
func (d *Driver) await(ctx context.Context, m topology.Member, what string, done func(topology.Member) (bool, error)) error {
	return pgsql.Poll(ctx, what, func() (bool, error) {
		now, err := d.Probe(ctx, m.Address)
		if err != nil {
			return false, nil
		}
		return done(now)
	})
}

func (s *session) lock(ctx context.Context, mode, host string, port int32) error {
	return s.Exec(ctx, fmt.Sprintf("SELECT disable_conn('%s', %s, %d)", mode, pgsql.Literal(host), port))
}

// Detach implements [topology.Operator] with disable_conn. The server accepts that call only after
// it has replayed all of its WAL. The standby stays detached after a restart.
func (d *Driver) Detach(ctx context.Context, m topology.Member) (final topology.Position, err error) {
	err = d.on(ctx, m, func(s *session) error {
		err := s.detach(ctx)
		final = s.now.Received
		return err
	})
	return final, pgsql.Failed(err, "detach", m)
}

func (s *session) detach(ctx context.Context) error {
	if s.now.Role == topology.Primary {
		return errNotStandby
	}
	return pgsql.Poll(ctx, "the standby to disconnect and replay its WAL", func() (bool, error) {
		if err := s.refresh(ctx); err != nil || s.state.lock["disconn_mode"] == lockAll {
			return true, err
		}
		if s.state.receiver != nil {
			return false, s.lock(ctx, lockOne, nowhere, 1)
		}
		err := s.lock(ctx, lockAll, "", 0)
		if err != nil && strings.Contains(err.Error(), "could not add lock when DN is not redo all xlog") {
			return false, nil
		}
		if err == nil {
			err = s.refresh(ctx)
		}
		return s.state.receiver == nil, err
	})
}

// holdsReplay reports whether a standby delays its replay, or has paused it. Until it has replayed its WAL, it then
// starts no WAL receiver, and does not report where that WAL ends.
func holdsReplay(m topology.Member) bool {
	return m.Upstream != nil && (m.Upstream.Delay > 0 || !m.Upstream.Applying)
}

// WaitApplied implements [topology.Operator].
func (d *Driver) WaitApplied(ctx context.Context, m topology.Member, p topology.Position) error {
	if p.LSN == 0 {
		return pgsql.Failed(errors.New("the WAL position is unknown"), "wait for", m)
	}
	err := d.on(ctx, m, func(s *session) error {
		return pgsql.Poll(ctx, "replay to reach "+p.String(), func() (bool, error) {
			err := s.refresh(ctx)
			// Replay may never reach p, because the last WAL record can be incomplete. However, the
			// server prohibits replication connections only after it has replayed all complete records.
			finished := s.state.lock["disconn_mode"] == lockAll && s.now.Received.Contains(p)
			return finished || s.now.Applied.Contains(p), err
		})
	})
	return pgsql.Failed(err, "wait for", m)
}

func isCascade(m topology.Member) bool { return strings.HasPrefix(m.State, roleCascade) }

// Promote implements [topology.Operator] with gs_ctl failover. The new term is higher than the term
// of every member in p, so that the new primary's standbys refuse to replicate from the former
// primary.
func (d *Driver) Promote(ctx context.Context, m topology.Member, p topology.Promotion) error {
	var now topology.Member
	err := d.on(ctx, m, func(s *session) error {
		now = s.now
		return nil
	})
	if err == nil {
		err = d.promote(ctx, m, now, p)
	}
	return pgsql.Failed(err, "promote", m)
}

func (d *Driver) promote(ctx context.Context, m, now topology.Member, p topology.Promotion) error {
	if err := d.set(ctx, m, "synchronous_standby_names", pgsql.PromotedSync(m, p)); err != nil {
		return err
	}
	term := max(now.Term, p.Former.Term)
	for _, replica := range p.Replicas {
		term = max(term, replica.Term)
	}
	if isCascade(now) {
		if err := d.lift(ctx, m); err != nil {
			return err
		}
	}
	if now.Role != topology.Primary {
		if _, err := d.run(ctx, m, `ctl failover -T "$1"`, strconv.FormatUint(term+1, 10)); err != nil {
			return err
		}
	}
	if err := d.await(ctx, m, "the promotion", isPrimary); err != nil {
		return err
	}
	// Clear the disable_conn restriction, which would prevent streaming after a later switchover.
	return d.on(ctx, m, func(s *session) error { return s.lock(ctx, lockNone, "", 0) })
}

func isPrimary(now topology.Member) (bool, error) {
	return now.Role == topology.Primary && now.State == "Primary, Normal", nil
}

// lift turns a cascade standby into an ordinary standby by running gs_ctl failover on it.
func (d *Driver) lift(ctx context.Context, m topology.Member) error {
	if _, err := d.run(ctx, m, "ctl failover"); err != nil {
		return err
	}
	return d.await(ctx, m, "the cascade standby to become a standby", func(now topology.Member) (bool, error) { return !isCascade(now), nil })
}

// Follow implements [topology.Operator]. The parent must be in the standby's replconninfo settings. Only a
// cascade standby can follow a standby, so the server is restarted when it changes from an ordinary
// standby to a cascade standby, or back.
func (d *Driver) Follow(ctx context.Context, m, parent topology.Member) error {
	return pgsql.Failed(d.follow(ctx, m, parent), "repoint", m)
}

func modeBelow(parent topology.Member) (string, error) {
	switch {
	case parent.Role == topology.Primary:
		return "standby", nil
	case isCascade(parent):
		return "", fmt.Errorf("%w: a cascade standby cannot have standbys", errors.ErrUnsupported)
	}
	return "cascade_standby", nil
}

func (d *Driver) follow(ctx context.Context, m, parent topology.Member) error {
	source, err := d.Probe(ctx, parent.Address)
	if err != nil {
		return fmt.Errorf("probe %s: %w", parent.Address, err)
	}
	mode, err := modeBelow(source)
	if err != nil {
		return err
	}
	var restart, held bool
	err = d.on(ctx, m, func(s *session) error {
		if s.now.Role == topology.Primary {
			return errNotStandby
		}
		channels := s.state.channels()
		at := slices.IndexFunc(channels, func(c channel) bool { return c.address == parent.Address || slices.Contains(parent.Aliases, c.address) })
		if at < 0 {
			return fmt.Errorf("no replconninfo setting points to %s", parent.Address)
		}
		// The server's "needs rebuild" flag may refer to the previous parent, and only a restart clears it.
		restart = isCascade(s.now) != (mode == "cascade_standby") || s.now.NeedsRebuild != ""
		held = holdsReplay(s.now)
		if restart && !pgsql.HasHost(d.hosts, m) {
			return fmt.Errorf("%w: the standby must be restarted, which needs access to its host", errors.ErrUnsupported)
		}
		return s.lock(ctx, lockOne, channels[at].RemoteHost, channels[at].RemotePort)
	})
	if err == nil && restart {
		_, err = d.run(ctx, m, `stop; start "$1"`, mode)
	}
	if err != nil || held {
		return err
	}
	err = d.await(ctx, m, "it to stream from "+parent.Address, func(now topology.Member) (bool, error) {
		streams, err := isStreaming(now)
		return streams && (now.Upstream.Address == parent.Address || slices.Contains(parent.Aliases, now.Upstream.Address)), err
	})
	if err != nil {
		return err
	}
	// Clear the disable_conn restriction, so that the standby can again find a new primary by itself.
	return d.on(ctx, m, func(s *session) error { return s.lock(ctx, lockNone, "", 0) })
}

func isStreaming(now topology.Member) (bool, error) {
	if now.NeedsRebuild != "" {
		return false, fmt.Errorf("%w: %s", topology.ErrNeedsRebuild, now.NeedsRebuild)
	}
	return now.Receiving(), nil
}

// set changes a parameter with gs_guc. Note that gs_guc reports success even if the server rejects
// the value.
func (d *Driver) set(ctx context.Context, m topology.Member, name, value string) error {
	if strings.ContainsAny(value, "'\\\n") {
		return fmt.Errorf("%s cannot be set to %q", name, value)
	}
	if _, err := d.run(ctx, m, `gs_guc reload -D "$data" -c "$1"`, name+"='"+value+"'"); err != nil {
		return err
	}
	return d.on(ctx, m, func(s *session) error {
		// Do not compare with "=", because an empty string is NULL in openGauss's default compatibility
		// mode.
		return pgsql.Poll(ctx, "the server to load "+name, func() (bool, error) {
			row, err := s.Row(ctx, "SELECT current_setting('"+name+"') AS value")
			return row["value"] == value, err
		})
	})
}

// disconnectClients ends all other client sessions. Clients whose commits are waiting for a standby
// are disconnected without a response.
func (d *Driver) disconnectClients(ctx context.Context, m topology.Member) error {
	return d.on(ctx, m, func(s *session) error {
		row, err := s.Row(ctx, "SELECT clock_timestamp() AS now")
		if err != nil {
			return err
		}
		return s.Await(ctx, "the sessions to end", `SELECT count(pg_terminate_session(pid, sessionid)) = 0 AS ok FROM pg_stat_activity
			WHERE client_port IS NOT NULL AND sessionid <> pg_current_sessid() AND coalesce(application_name, '-') <> '`+pgsql.ApplicationName+`'
			AND pid NOT IN (SELECT pid FROM pg_stat_get_wal_senders()) AND backend_start < `+pgsql.Literal(row["now"]))
	})
}

// SetReadOnly implements [topology.Operator] with default_transaction_read_only, and ends the open sessions.
func (d *Driver) SetReadOnly(ctx context.Context, m topology.Member, readOnly bool) error {
	change := d.unfence
	if readOnly {
		change = d.rejectWrites
	}
	return pgsql.Failed(change(ctx, m), "change the read-only mode of", m)
}

func (d *Driver) rejectWrites(ctx context.Context, m topology.Member) error {
	if err := d.set(ctx, m, "default_transaction_read_only", "on"); err != nil {
		return err
	}
	return d.disconnectClients(ctx, m)
}

// fenced lists the parameters that a fence sets, in the order in which they are set and saved.
var fenced = [...][2]string{{"most_available_sync", "off"}, {"synchronous_commit", "on"}, {"synchronous_standby_names", fenceName}} // read-only

// saveSettingsScript saves its arguments, unless an earlier fence has saved its own.
const saveSettingsScript = `f=$data.gausskit-fence; [ -f "$f" ] || { printf '%s\n' "$@" >"$f.tmp"; mv "$f.tmp" "$f"; }`

// fenceScript changes the configuration before it stops the server, because a supervisor may start
// the server again at once. It also stops the server if the configuration cannot be changed.
const fenceScript = `[ -f "$data/PG_VERSION" ] || fail "$data is not a data directory"
store() {
	` + saveSettingsScript + `
	gs_guc set -D "$data" -c "default_transaction_read_only='on'" -c "most_available_sync='off'" -c "synchronous_commit='on'" \
		-c "synchronous_standby_names='` + fenceName + `'" >/dev/null
	grep -q "^ *default_transaction_read_only *= *'*on" "$data/postgresql.conf"
}
stored=1; store "$@" || stored=
flush "$data/postgresql.conf" "$data"
! running || ctl stop -m fast -t 3 || ctl stop -m immediate -t 2 || kill_server
! running || fail "the server is still running"
[ -n "$stored" ] || fail "the server is stopped, but its configuration cannot be changed, so it would accept writes after a restart"`

// FenceOnHost implements [topology.HostFencer]. It saves the settings from the member's last probe.
// A server that has not stopped after 5 s is killed.
func (d *Driver) FenceOnHost(ctx context.Context, m topology.Member) error {
	var saved []string
	if len(m.Settings) > 0 {
		saved = []string{
			"most_available_sync=" + m.Settings["most_available_sync"], "synchronous_commit=" + m.Settings["synchronous_commit"],
			"synchronous_standby_names=" + m.Sync.Setting,
		}
	}
	_, err := d.run(ctx, m, fenceScript, saved...)
	return pgsql.Failed(err, "fence", m)
}

// Fence implements [topology.Operator]. It makes the server read-only, makes commits wait for a standby
// that does not exist, and ends all sessions. The previous settings are saved in DATADIR.gausskit-fence.
func (d *Driver) Fence(ctx context.Context, m topology.Member) error {
	err := d.on(ctx, m, func(s *session) error {
		var saved []string
		for _, setting := range fenced {
			saved = append(saved, setting[0]+"="+s.state.settings[setting[0]])
		}
		if _, err := d.run(ctx, m, saveSettingsScript, saved...); err != nil {
			return err
		}
		for _, setting := range fenced {
			if s.state.settings[setting[0]] == setting[1] {
				continue
			}
			if err := d.set(ctx, m, setting[0], setting[1]); err != nil {
				return err
			}
		}
		return d.rejectWrites(ctx, m)
	})
	return pgsql.Failed(err, "fence", m)
}

func (d *Driver) unfence(ctx context.Context, m topology.Member) error {
	return d.on(ctx, m, func(s *session) error {
		saved, err := d.run(ctx, m, `[ ! -f "$data.gausskit-fence" ] || cat "$data.gausskit-fence"`)
		if err == nil && s.now.Sync.Setting == fenceName {
			err = d.disconnectClients(ctx, m) // otherwise, unfencing would report the blocked commits as successful
		}
		lines := strings.Split(saved, "\n")
		for _, setting := range fenced {
			at := slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, setting[0]+"=") })
			if err == nil && at >= 0 && s.state.settings[setting[0]] == setting[1] && lines[at] != setting[0]+"="+setting[1] {
				err = d.set(ctx, m, setting[0], lines[at][len(setting[0])+1:])
			}
		}
		if err == nil && s.state.settings.Bool("default_transaction_read_only") {
			err = d.set(ctx, m, "default_transaction_read_only", "off")
		}
		if err == nil && saved != "" {
			_, err = d.run(ctx, m, `rm "$data.gausskit-fence"`)
		}
		return err
	})
}

// Switchover implements [topology.Switcher] with gs_ctl switchover.
func (d *Driver) Switchover(ctx context.Context, primary, target topology.Member) error {
	return pgsql.Failed(d.switchover(ctx, primary, target), "switch over to", target)
}

func (d *Driver) switchover(ctx context.Context, primary, target topology.Member) error {
	now, err := d.Probe(ctx, target.Address)
	if err != nil {
		return err
	}
	if now.Role != topology.Primary {
		if !d.Supports(topology.OpPromote, now) || isCascade(now) || !now.Receiving() {
			return errors.New("the server must be a streaming standby of the primary, and its host must be accessible")
		}
		promotion := topology.Promotion{Sync: primary.Sync, Former: primary}
		if err := d.set(ctx, target, "synchronous_standby_names", pgsql.PromotedSync(target, promotion)); err != nil {
			return err
		}
		// gs_ctl also exits with 0 after a timeout.
		if _, err := d.run(ctx, target, "ctl switchover -m fast"); err != nil {
			return err
		}
	}
	if err := d.await(ctx, target, "the promotion", isPrimary); err != nil {
		return err
	}
	return d.await(ctx, primary, "the former primary to follow", isStreaming)
}
