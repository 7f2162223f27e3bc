// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/internal/pgsql"
	"github.com/gausskit/gausskit/internal/format/pgformat"
)

// detachSuffix is appended to primary_conninfo to detach a standby. It overrides the host with a socket
// directory that cannot exist. An empty value would also work, but would lose the replication login.
const detachSuffix = " host='/dev/null/detached-by-gausskit' hostaddr='' port='5432'"

// replayIdle is an SQL condition that is true when recovery has applied all complete WAL records
// and is waiting for more. Comparing positions is not enough, because the last received record may
// be incomplete.
const replayIdle = `EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'startup'
	AND wait_event IN ('RecoveryRetrieveRetryInterval', 'RecoveryWalStream', 'RecoveryWalAll'))`

// wakeReplay is an SQL expression that wakes a standby that is sleeping between attempts to fetch
// WAL. The sleep lasts 5 s by default, and can begin even after promotion has been requested.
const wakeReplay = `(SELECT pg_reload_conf() FROM pg_stat_activity WHERE backend_type = 'startup' AND wait_event = 'RecoveryRetrieveRetryInterval')`

const noReceiver = `NOT EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'walreceiver')`

func parsePrimaryConninfo(setting string) (conninfo pgformat.Conninfo, detached bool, err error) {
	setting, detached = strings.CutSuffix(setting, detachSuffix)
	conninfo, err = pgformat.ParseConninfo(setting)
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
	conn, release, err := d.pool.Session(ctx, m.Address)
	if err != nil {
		return err
	}
	defer release()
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
func (s session) set(ctx context.Context, pairs ...string) error { return s.alter(ctx, nil, pairs) }

// restore is like set. However, it removes a parameter from postgresql.auto.conf if the other files
// give it the wanted value, so that later changes to those files take effect.
func (s session) restore(ctx context.Context, pairs ...string) error {
	results, err := s.Query(ctx, `SELECT p.name, coalesce(f.setting, p.boot_val) AS setting FROM pg_settings p LEFT JOIN (
		SELECT DISTINCT ON (lower(name)) lower(name) AS name, setting FROM pg_file_settings
		WHERE sourcefile NOT LIKE '%/postgresql.auto.conf' ORDER BY lower(name), seqno DESC) f USING (name) WHERE p.context <> 'postmaster'`)
	if err != nil {
		return err
	}
	return s.alter(ctx, results[0].Settings(), pairs)
}

// alter implements set and restore. Parameters whose wanted value is in underlying are reset.
func (s session) alter(ctx context.Context, underlying pgsql.Row, pairs []string) error {
	var names, loaded []string
	for i := 0; i < len(pairs); i += 2 {
		name, value := pairs[i], pgsql.Literal(pairs[i+1])
		statements := []string{"ALTER SYSTEM SET " + name + " = " + value}
		if strings.HasPrefix(name, savedPrefix) {
			// ALTER SYSTEM accepts a custom parameter only if it has already been set in the session.
			statements = []string{"SET " + name + " = ''", statements[0], "RESET " + name}
		} else if base, ok := underlying[name]; ok && base == pairs[i+1] {
			statements = []string{"ALTER SYSTEM RESET " + name}
		}
		if err := s.Exec(ctx, statements...); err != nil {
			return fmt.Errorf("set %s: %w", name, err)
		}
		// pg_settings shows a duration in its base unit, and omits custom parameters.
		names = append(names, name)
		loaded = append(loaded, fmt.Sprintf("(current_setting('%[1]s') = %[2]s OR %[2]s IN (SELECT setting FROM pg_settings WHERE name = '%[1]s'))", name, value))
	}
	if err := s.Exec(ctx, "SELECT pg_reload_conf()"); err != nil {
		return err
	}
	return s.Await(ctx, "the server to load "+strings.Join(names, ", ")+" (a command-line option or a role setting may override it)",
		"SELECT "+strings.Join(loaded, " AND ")+" AS ok")
}

func (s session) conninfo(ctx context.Context) (pgformat.Conninfo, error) {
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

// Detach implements [topology.Operator]. The standby stays detached after a restart. Replay that is
// paused or delayed stays so. If such a standby has not streamed since it started, the end of its
// WAL is unknown, and Detach returns the position of its replay.
func (d *Driver) Detach(ctx context.Context, m topology.Member) (final topology.Position, err error) {
	err = d.on(ctx, m, func(s session) error {
		if err := d.detach(ctx, s, m); err != nil {
			return err
		}
		now, err := probe(ctx, s.Conn)
		final = now.Received
		return err
	})
	return final, pgsql.Failed(err, "detach", m)
}

func (d *Driver) detach(ctx context.Context, s session, m topology.Member) error {
	if _, err := s.lockLink(ctx); err != nil {
		return err
	}
	conninfo, err := s.conninfo(ctx)
	if err != nil {
		return err
	}
	if err := d.relink(ctx, s, m, conninfo.String()+detachSuffix); err != nil {
		return err
	}
	// If a standby has not streamed since it started, the end of its WAL is known only once replay
	// gets there. The check must pass twice, because a WAL receiver may just be starting with the old
	// primary_conninfo.
	passed := 0
	return pgsql.Poll(ctx, "the WAL receiver to exit", func() (bool, error) {
		row, err := s.Row(ctx, "SELECT "+noReceiver+" AND (pg_last_wal_receive_lsn() >= pg_last_wal_replay_lsn() OR "+replayIdle+" OR "+replayHeld+") AS ok")
		passed++
		if !row.Bool("ok") {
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
	// A slot that has lost its WAL retains nothing, and PostgreSQL 18 refuses to stream through it.
	dropLost := "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots s WHERE to_jsonb(s) ->> 'wal_status' = 'lost' AND slot_type = 'physical' AND NOT active AND slot_name = "
	return s.Exec(ctx, dropLost+pgsql.Literal(name), fmt.Sprintf(`SELECT pg_create_physical_replication_slot(%[1]s, true)
		WHERE NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = %[1]s)`, pgsql.Literal(name)))
}

func slotOf(m topology.Member) string {
	if m.Upstream == nil {
		return ""
	}
	return m.Upstream.Slot
}

func (s session) inheritSync(ctx context.Context, m topology.Member, p topology.Promotion) error {
	switch own := s.now.Sync; {
	case !own.Fixed:
		return s.set(ctx, "synchronous_standby_names", pgsql.PromotedSync(m, p))
	case own.Required < p.Sync.Required:
		return fmt.Errorf("its command line sets synchronous_standby_names to %q, which requires fewer standbys than on the old primary", own.Setting)
	}
	return nil
}

// Promote implements [topology.Operator]. The new primary accepts writes at once, unless it was made
// read-only before. The synchronous replication settings in p.Sync apply from its first commit.
// Queries that block replay are ended.
func (d *Driver) Promote(ctx context.Context, m topology.Member, p topology.Promotion) error {
	err := d.on(ctx, m, func(s session) error {
		if err := s.inheritSync(ctx, m, p); err != nil {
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
		return s.Await(ctx, "the promotion", "SELECT NOT pg_is_in_recovery() AS ok, "+wakeReplay+", "+unblockReplay)
	})
	return pgsql.Failed(err, "promote", m)
}

// pointAt returns conninfo with its host and port replaced by those of another server.
func pointAt(conninfo pgformat.Conninfo, address string) pgformat.Conninfo {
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
			source = p.now
			source.Address = parent.Address
			if err := s.canFollow(ctx, source); err != nil {
				return err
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
		if err := d.relink(ctx, s, m, pointAt(conninfo, parent.Address).String()); err != nil {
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

// canFollow returns an error if the standby could never stream from source.
func (s session) canFollow(ctx context.Context, source topology.Member) error {
	row, err := s.Row(ctx, "SELECT current_setting('restore_command') = '' AND "+replayIdle+" AS exhausted")
	switch now := s.now; {
	case err != nil:
		return err
	case source.ID == now.ID:
		return errors.New("a server cannot be its own upstream")
	case now.Applied.Compare(source.Received) == topology.Diverged: // an incomplete last record that the new primary discarded does not count
		return fmt.Errorf("%w: the server is at %s, which is not in the timeline history of %s", topology.ErrNeedsRebuild, now.Applied, source.Address)
	case now.Upstream.FixedTimeline && now.Received.Timeline < source.Received.Timeline:
		return errors.New("its recovery_target_timeline is not latest; a rejoin corrects that")
	case row.Bool("exhausted") && !now.Receiving() && now.Received.LSN < source.Purged.LSN:
		return fmt.Errorf("%w: it needs the WAL from %s, which %s has removed", topology.ErrNeedsRebuild, now.Received.LSN, source.Address)
	}
	return nil
}

// streamsQuery returns a query whose column "ok" is true when a standby streams the given timeline
// from address, or will do so once its held replay needs more WAL. The column "idle" is replayIdle.
func streamsQuery(address string, timeline uint32) string {
	host, port, _ := net.SplitHostPort(address) // members have valid addresses
	return fmt.Sprintf(`SELECT %s OR EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming' AND sender_host = %s AND sender_port::text = %s
		AND greatest(received_tli, receive_start_tli) >= %d) AS ok, %s AS idle`, replayHeld, pgsql.Literal(host), pgsql.Literal(port), timeline, replayIdle)
}

func (s session) awaitStream(ctx context.Context, address string, timeline uint32) error {
	return s.Await(ctx, "it to stream from "+address+" (see its log, and the parent's pg_hba.conf)", streamsQuery(address, timeline))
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
func (d *Driver) replicationLogin(ctx context.Context, parentSession session, m, parent topology.Member) (pgformat.Conninfo, error) {
	conninfo, err := parentSession.conninfo(ctx)
	if err != nil {
		return nil, err
	}
	if len(conninfo) == 0 {
		cfg, err := d.pool.Config(parent.Address)
		if err != nil {
			return nil, err
		}
		conninfo = pgformat.Conninfo{"user": cfg.User, "password": cfg.Password}
	}
	conninfo["application_name"] = pgsql.NameOf(m)
	return pointAt(conninfo, parent.Address), nil
}
