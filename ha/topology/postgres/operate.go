// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/internal/pgsql"
)

// detachSuffix is appended to primary_conninfo to detach a standby. It overrides the host with a socket
// directory that cannot exist. An empty value would also work, but would lose the replication login.
const detachSuffix = " host='/dev/null/detached-by-gausskit' hostaddr='' port='5432'"

// fenceName is the name of a nonexistent synchronous standby that a fenced server's commits wait
// for. Fencing saves the previous settings under names that start with savedPrefix.
const (
	fenceName   = "gausskit:fence"
	savedPrefix = "gausskit.unfenced_"
)

// replayIdle is an SQL condition that is true when recovery has applied all complete WAL records
// and is waiting for more. Comparing positions is not enough, because the last received record may
// be incomplete.
const replayIdle = `EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'startup'
	AND wait_event IN ('RecoveryRetrieveRetryInterval', 'RecoveryWalStream', 'RecoveryWalAll'))`

// wakeReplay is an SQL expression that wakes a standby that is sleeping between attempts to fetch
// WAL. The sleep lasts 5 s by default, and can begin even after promotion has been requested.
const wakeReplay = `(SELECT pg_reload_conf() FROM pg_stat_activity WHERE backend_type = 'startup' AND wait_event = 'RecoveryRetrieveRetryInterval')`

const noReceiver = `NOT EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'walreceiver')`

func parsePrimaryConninfo(setting string) (conninfo pgsql.Conninfo, detached bool, err error) {
	setting, detached = strings.CutSuffix(setting, detachSuffix)
	conninfo, err = pgsql.ParseConninfo(setting)
	return conninfo, detached, err
}

// session is a superuser's connection to a member, with the member's current state.
type session struct {
	*pgsql.Conn
	now topology.Member
}

// on opens a new session to a member and passes it to the callback. It fails if the server belongs
// to another cluster.
func (d *Driver) on(ctx context.Context, m topology.Member, do func(session) error) error {
	conn, err := d.pool.Connect(ctx, m.Address)
	if err != nil {
		return err
	}
	defer conn.Close()
	if conn.Parameter("is_superuser") != "on" {
		return errors.New("the user is not a superuser")
	}
	// primary_conninfo may contain a password, which must not reach the server's log.
	_, err = conn.Query(ctx, "SET log_statement = none", "SET log_min_error_statement = panic", "SET log_min_duration_statement = -1",
		"SET statement_timeout = 0")
	if err != nil {
		return err
	}
	now, err := probe(ctx, conn)
	if err != nil {
		return err
	}
	if m.SystemID != "" && now.SystemID != m.SystemID {
		return fmt.Errorf("the server has system identifier %s instead of %s", now.SystemID, m.SystemID)
	}
	return do(session{conn, now})
}

func (s session) setting(ctx context.Context, name string) (string, error) {
	row, err := s.Row(ctx, "SELECT current_setting("+pgsql.Literal(name)+", true) AS value")
	return row["value"], err
}

// set changes parameters, given as alternating names and values, and waits until the server has
// loaded them.
func (s session) set(ctx context.Context, pairs ...string) error {
	var names, loaded []string
	for i := 0; i < len(pairs); i += 2 {
		name, value := pairs[i], pgsql.Literal(pairs[i+1])
		statements := []string{"ALTER SYSTEM SET " + name + " = " + value}
		if strings.HasPrefix(name, savedPrefix) {
			// ALTER SYSTEM accepts a custom parameter only if it has already been set in the session.
			statements = []string{"SET " + name + " = ''", statements[0], "RESET " + name}
		}
		if err := s.Exec(ctx, statements...); err != nil {
			return fmt.Errorf("set %s: %w", name, err)
		}
		names, loaded = append(names, name), append(loaded, "current_setting('"+name+"') = "+value)
	}
	if err := s.Exec(ctx, "SELECT pg_reload_conf()"); err != nil {
		return err
	}
	return s.Await(ctx, "the server to load "+strings.Join(names, ", ")+" (a command-line option or a role setting may override it)",
		"SELECT "+strings.Join(loaded, " AND ")+" AS ok")
}

func (s session) conninfo(ctx context.Context) (pgsql.Conninfo, error) {
	setting, err := s.setting(ctx, "primary_conninfo")
	if err != nil {
		return nil, err
	}
	conninfo, _, err := parsePrimaryConninfo(setting)
	return conninfo, err
}

var errNotStandby = errors.New("the server is not a standby")

// lockLink takes a lock that serializes changes to primary_conninfo, and returns the current value.
// The lock is held until the session ends. Without it, a slow Reconnect could undo a Detach.
func (s session) lockLink(ctx context.Context) (string, error) {
	if s.now.Role == topology.Primary {
		return "", errNotStandby
	}
	if err := s.Exec(ctx, "SELECT pg_advisory_lock(hashtext('gausskit'), hashtext('primary_conninfo'))"); err != nil {
		return "", err
	}
	return s.setting(ctx, "primary_conninfo")
}

// Reconnect implements [topology.Reconnector]. Any change of primary_conninfo restarts the receiver, so
// the method adds or removes a trailing space in that setting.
func (d *Driver) Reconnect(ctx context.Context, m topology.Member) error {
	const moment = 500 * time.Millisecond
	err := d.on(ctx, m, func(s session) error {
		setting, err := s.lockLink(ctx)
		if err != nil {
			return err
		}
		conninfo, detached, err := parsePrimaryConninfo(setting)
		if err != nil || detached || len(conninfo) == 0 {
			return err
		}
		before, err := s.Row(ctx, "SELECT pid FROM pg_stat_wal_receiver")
		if err != nil {
			return err
		}
		changed := conninfo.String()
		if changed == setting {
			changed += " "
		}
		if err := s.set(ctx, "primary_conninfo", changed); err != nil {
			return err
		}
		deadline := time.Now().Add(moment)
		return pgsql.Poll(ctx, "a new connection", func() (bool, error) {
			now, err := s.Row(ctx, "SELECT pid FROM pg_stat_wal_receiver WHERE status = 'streaming'")
			return (now != nil && now["pid"] != before["pid"]) || time.Now().After(deadline), err
		})
	})
	return pgsql.Failed(err, "reconnect", m)
}

// Detach implements [topology.Operator]. The standby stays detached after a restart. The server
// stops its WAL receiver only when replay needs more WAL. Detach therefore resumes replay if it is
// paused, and a standby with recovery_min_apply_delay detaches only after that delay.
func (d *Driver) Detach(ctx context.Context, m topology.Member) (final topology.Position, err error) {
	err = d.on(ctx, m, func(s session) error {
		if err := s.detach(ctx); err != nil {
			return err
		}
		now, err := probe(ctx, s.Conn)
		final = now.Received
		return err
	})
	return final, pgsql.Failed(err, "detach", m)
}

func (s session) detach(ctx context.Context) error {
	if _, err := s.lockLink(ctx); err != nil {
		return err
	}
	conninfo, err := s.conninfo(ctx)
	if err != nil {
		return err
	}
	if err := s.set(ctx, "primary_conninfo", conninfo.String()+detachSuffix); err != nil {
		return err
	}
	if err := s.Exec(ctx, "SELECT pg_wal_replay_resume()"); err != nil {
		return err
	}
	// If a standby has not streamed since it started, the end of its WAL is known only once replay
	// gets there. The check must pass twice, because a WAL receiver may just be starting with the old
	// primary_conninfo.
	passed := 0
	return pgsql.Poll(ctx, "the WAL receiver to exit", func() (bool, error) {
		row, err := s.Row(ctx, "SELECT "+noReceiver+" AND (pg_last_wal_receive_lsn() >= pg_last_wal_replay_lsn() OR "+replayIdle+") AS ok")
		if passed++; !row.Bool("ok") {
			passed = 0
		}
		return passed > 2, err
	})
}

// WaitApplied implements [topology.Operator].
func (d *Driver) WaitApplied(ctx context.Context, m topology.Member, p topology.Position) error {
	err := d.on(ctx, m, func(s session) error {
		switch order := s.now.Received.Compare(p); {
		case p.LSN == 0:
			return errors.New("the WAL position is unknown")
		case order == topology.Diverged, s.now.Role == topology.Primary && order == topology.Behind:
			return fmt.Errorf("the server is at WAL position %s and cannot reach %s", s.now.Received, p)
		case s.now.Role == topology.Primary:
			return nil
		}
		return s.Await(ctx, "replay to reach "+p.String(), fmt.Sprintf(
			"SELECT pg_last_wal_replay_lsn() >= '%[1]s' OR (pg_last_wal_receive_lsn() >= '%[1]s' AND %[2]s AND %[3]s) AS ok", p.LSN, noReceiver, replayIdle))
	})
	return pgsql.Failed(err, "wait for", m)
}

func (s session) createSlot(ctx context.Context, name string) error {
	if name == "" {
		return nil
	}
	return s.Exec(ctx, fmt.Sprintf(`SELECT pg_create_physical_replication_slot(%[1]s, true)
		WHERE NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = %[1]s)`, pgsql.Literal(name)))
}

func slotOf(m topology.Member) string {
	if m.Upstream == nil {
		return ""
	}
	return m.Upstream.Slot
}

// Promote implements [topology.Operator]. The new primary accepts writes at once, unless it was made
// read-only before. The synchronous replication settings in p.Sync apply from its first commit.
func (d *Driver) Promote(ctx context.Context, m topology.Member, p topology.Promotion) error {
	err := d.on(ctx, m, func(s session) error {
		if err := s.set(ctx, "synchronous_standby_names", pgsql.PromotedSync(m, p)); err != nil {
			return err
		}
		// The slots must exist before the first checkpoint removes WAL that the replicas need.
		for _, replica := range p.Replicas {
			if err := s.createSlot(ctx, slotOf(replica)); err != nil {
				return err
			}
		}
		if s.now.Role == topology.Primary {
			return nil
		}
		if err := s.Exec(ctx, "SELECT pg_wal_replay_resume()", "SELECT pg_promote(false)"); err != nil {
			return err
		}
		return s.Await(ctx, "the promotion", "SELECT NOT pg_is_in_recovery() AS ok, "+wakeReplay)
	})
	return pgsql.Failed(err, "promote", m)
}

// pointAt returns conninfo with its host and port replaced by those of another server.
func pointAt(conninfo pgsql.Conninfo, address string) pgsql.Conninfo {
	conninfo["host"], conninfo["port"], _ = net.SplitHostPort(address) // members have valid addresses
	delete(conninfo, "hostaddr")
	delete(conninfo, "target_session_attrs")
	return conninfo
}

// Follow implements [topology.Operator]. The standby keeps its login, name and slot name. Its slot is
// created on the new parent. The slot on the old parent is dropped if the standby is still
// streaming from that parent.
func (d *Driver) Follow(ctx context.Context, m, parent topology.Member) error {
	err := d.on(ctx, m, func(s session) error {
		if _, err := s.lockLink(ctx); err != nil {
			return err
		}
		conninfo, err := s.conninfo(ctx)
		if err != nil {
			return err
		}
		var source topology.Member
		err = d.on(ctx, parent, func(p session) error {
			if source = p.now; source.ID == s.now.ID {
				return errors.New("a server cannot be its own upstream")
			}
			// An incomplete last record that the new primary discarded does not count as divergence.
			if s.now.Applied.Compare(source.Received) == topology.Diverged {
				return fmt.Errorf("%w: the server is at %s, which is not in the timeline history of %s", topology.ErrNeedsRebuild, s.now.Applied, parent.Address)
			}
			if len(conninfo) == 0 {
				if conninfo, err = d.replicationLogin(ctx, p, m, parent); err != nil {
					return err
				}
			}
			return p.createSlot(ctx, slotOf(s.now))
		})
		if err != nil {
			return err
		}
		if err := s.set(ctx, "primary_conninfo", pointAt(conninfo, parent.Address).String()); err != nil {
			return err
		}
		if err := s.awaitStream(ctx, parent.Address, source.Received.Timeline); err != nil {
			return err
		}
		if slot := slotOf(m); slot != "" && m.Receiving() && m.Parent != "" && m.Parent != parent.Address {
			d.dropSlot(ctx, topology.Member{Address: m.Parent, SystemID: m.SystemID}, slot)
		}
		return nil
	})
	return pgsql.Failed(err, "repoint", m)
}

func (s session) awaitStream(ctx context.Context, address string, timeline uint32) error {
	host, port, _ := net.SplitHostPort(address) // members have valid addresses
	return s.Await(ctx, "it to stream from "+address+" (see its log, and the parent's pg_hba.conf)", fmt.Sprintf(
		"SELECT status = 'streaming' AND sender_host = %s AND sender_port::text = %s AND greatest(received_tli, receive_start_tli) >= %d AS ok FROM pg_stat_wal_receiver",
		pgsql.Literal(host), pgsql.Literal(port), timeline))
}

// dropSlot tries to drop a replication slot and ignores errors. If the slot remains, the topology
// analysis reports it.
func (d *Driver) dropSlot(ctx context.Context, m topology.Member, name string) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	_ = d.on(ctx, m, func(s session) error { // best effort; the analysis reports a leftover slot
		return s.Exec(ctx, "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE NOT active AND slot_name = "+pgsql.Literal(name))
	})
}

// replicationLogin returns primary_conninfo for a member that has none. It uses the login that the
// parent used as a standby, or else the driver's own.
func (d *Driver) replicationLogin(ctx context.Context, parentSession session, m, parent topology.Member) (pgsql.Conninfo, error) {
	conninfo, err := parentSession.conninfo(ctx)
	if err != nil {
		return nil, err
	}
	if len(conninfo) == 0 {
		cfg, err := d.pool.Config(parent.Address)
		if err != nil {
			return nil, err
		}
		conninfo = pgsql.Conninfo{"user": cfg.User, "password": cfg.Password}
	}
	conninfo["application_name"] = pgsql.NameOf(m)
	return pointAt(conninfo, parent.Address), nil
}

// disconnectClients ends all other sessions. Clients whose commits are waiting for a standby are
// disconnected without a response.
func (s session) disconnectClients(ctx context.Context) error {
	row, err := s.Row(ctx, "SELECT clock_timestamp() AS now")
	if err != nil {
		return err
	}
	return s.Await(ctx, "the sessions to end", `SELECT count(pg_terminate_backend(pid)) = 0 AS ok FROM pg_stat_activity
		WHERE backend_type = 'client backend' AND pid <> pg_backend_pid() AND application_name <> '`+pgsql.ApplicationName+`'
		AND backend_start < `+pgsql.Literal(row["now"]))
}

// SetReadOnly implements [topology.Operator] with default_transaction_read_only, and ends the open
// sessions. A client that begins a transaction with READ WRITE can still write; use Fence to
// prevent such writes.
func (d *Driver) SetReadOnly(ctx context.Context, m topology.Member, readOnly bool) error {
	err := d.on(ctx, m, func(s session) error {
		if readOnly {
			if err := s.set(ctx, "default_transaction_read_only", "on"); err != nil {
				return err
			}
			return s.disconnectClients(ctx)
		}
		return s.unfence(ctx)
	})
	return pgsql.Failed(err, "change the read-only mode of", m)
}

func (s session) unfence(ctx context.Context) error {
	pairs := []string{"default_transaction_read_only", "off"}
	commit, err := s.setting(ctx, savedPrefix+"synchronous_commit")
	if err != nil || commit == "" {
		return cmp.Or(err, s.set(ctx, pairs...))
	}
	pairs = append(pairs, "synchronous_commit", commit)
	if strings.Contains(s.now.Sync.Setting, fenceName) { // false if a promotion has already overwritten the setting
		names, err := s.setting(ctx, savedPrefix+"synchronous_standby_names")
		if err != nil {
			return err
		}
		// Disconnect the clients first. Otherwise, unfencing would report their blocked commits as
		// successful.
		if err := s.disconnectClients(ctx); err != nil {
			return err
		}
		pairs = append(pairs, "synchronous_standby_names", names)
	}
	if err := s.set(ctx, pairs...); err != nil {
		return err
	}
	return s.Exec(ctx, "ALTER SYSTEM RESET "+savedPrefix+"synchronous_commit", "ALTER SYSTEM RESET "+savedPrefix+"synchronous_standby_names", "SELECT pg_reload_conf()")
}

// Fence implements [topology.Operator]. It makes the server read-only, makes commits wait for a standby
// that does not exist, and ends all sessions. The standbys continue to stream, and the fence survives a
// restart. Only a client that overrides both read-only mode and synchronous_commit can still commit.
func (d *Driver) Fence(ctx context.Context, m topology.Member) error {
	err := d.on(ctx, m, func(s session) error {
		if !strings.Contains(s.now.Sync.Setting, fenceName) {
			err := s.set(ctx, savedPrefix+"synchronous_standby_names", s.now.Sync.Setting, savedPrefix+"synchronous_commit", s.now.Settings["synchronous_commit"])
			if err != nil {
				return err
			}
		}
		err := s.set(ctx, "synchronous_standby_names", pgsql.Identifier(fenceName), "synchronous_commit", "on", "default_transaction_read_only", "on")
		if err != nil {
			return err
		}
		return s.disconnectClients(ctx)
	})
	return pgsql.Failed(err, "fence", m)
}
