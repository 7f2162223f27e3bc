// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/internal/pgsql"
	"github.com/gausskit/gausskit/ha/wal"
	"github.com/gausskit/gausskit/internal/format/pgformat"
	"github.com/gausskit/gausskit/internal/format/quote"
)

const (
	comparedSettings = `max_connections max_worker_processes max_wal_senders max_replication_slots max_prepared_transactions
		max_locks_per_transaction wal_level wal_log_hints synchronous_commit archive_mode shared_preload_libraries`
	otherSettings = `port cluster_name data_directory default_transaction_read_only synchronous_standby_names primary_conninfo
		primary_slot_name recovery_min_apply_delay wal_receiver_timeout wal_segment_size recovery_target_timeline`

	serverQuery = `SELECT system_identifier, extract(epoch FROM pg_postmaster_start_time()) AS started, standby,
	CASE WHEN standby THEN pg_last_wal_receive_lsn() ELSE pg_current_wal_lsn() END AS received,
	CASE WHEN standby THEN pg_last_wal_replay_lsn() END AS replayed,
	CASE WHEN standby THEN pg_is_wal_replay_paused() END AS paused,
	CASE WHEN NOT standby THEN pg_walfile_name(pg_current_wal_lsn()) END AS wal_file,
	greatest(c.timeline_id, r.min_recovery_end_timeline) AS timeline,
	(SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep') AS waiting,
	` + replayBlocked + ` AND coalesce(clock_timestamp() - pg_last_xact_replay_timestamp() > '1s', true) AS blocked,
	pg_has_role('pg_read_all_stats', 'USAGE') AND pg_has_role('pg_read_all_settings', 'USAGE') AS may_monitor,
	has_function_privilege('pg_ls_waldir()', 'EXECUTE') AS may_list,
	has_function_privilege('pg_read_file(text, bigint, bigint, boolean)', 'EXECUTE') AS may_read, current_user AS login
FROM pg_control_system(), pg_control_checkpoint() c, pg_control_recovery() r, pg_is_in_recovery() standby`

	receiverQuery = `SELECT status, received_tli, sender_host, sender_port,
	extract(epoch FROM clock_timestamp() - last_msg_receipt_time) AS silence FROM pg_stat_wal_receiver`

	sendersQuery = `SELECT r.application_name, host(r.client_addr) AS host, r.state, r.flush_lsn, r.replay_lsn,
	CASE WHEN r.replay_lsn < r.sent_lsn THEN extract(epoch FROM r.replay_lag) END AS lag, r.sync_state, s.slot_name, a.datid IS NOT NULL AS logical
FROM pg_stat_replication r LEFT JOIN pg_replication_slots s ON s.active_pid = r.pid LEFT JOIN pg_stat_activity a ON a.pid = r.pid
ORDER BY r.application_name, r.pid`

	slotsQuery = `SELECT * FROM pg_replication_slots ORDER BY slot_name`

	archiverQuery = `SELECT last_failed_wal, last_failed_time > coalesce(last_archived_time, '-infinity') AS failing FROM pg_stat_archiver`

	segmentsQuery = `SELECT min(substr(name, 9) COLLATE "C") AS oldest, max(name COLLATE "C") AS newest FROM pg_ls_waldir() WHERE name ~ '^[0-9A-F]{24}$'`
)

// state holds the query results of one probe.
type state struct {
	server, settings, receiver, archiver, segments pgsql.Row
	senders, slots, overrides, managers, files     pgsql.Rows
}

// Probe implements [topology.Driver].
func (d *Driver) Probe(ctx context.Context, address string) (m topology.Member, err error) {
	err = d.pool.Read(ctx, address, func(conn *pgsql.Conn) error {
		m, err = probe(ctx, conn)
		return err
	})
	return m, err
}

func major(version string) int {
	digits := strings.TrimRight(version[:min(2, len(version))], ".")
	n, _ := strconv.Atoi(digits) // an unknown version is 0
	return n
}

func probe(ctx context.Context, conn *pgsql.Conn) (topology.Member, error) {
	version, _, _ := strings.Cut(conn.Parameter("server_version"), " ")
	if major(version) < 12 {
		return topology.Member{}, &topology.ProbeError{
			Failure: topology.Unavailable,
			Err:     fmt.Errorf("server version %s is not supported; PostgreSQL 12 or later is required", version),
		}
	}
	results, err := conn.Query(ctx, serverQuery,
		"SELECT name, setting, source, sourcefile FROM pg_settings WHERE name IN "+pgsql.List(comparedSettings+" "+otherSettings),
		receiverQuery, archiverQuery, sendersQuery, slotsQuery, pgsql.OverridesQuery, pgsql.ManagersQuery)
	if err != nil {
		return topology.Member{}, err
	}
	s := state{
		server: results[0].First(), settings: results[1].Settings(), files: results[1], receiver: results[2].First(), archiver: results[3].First(),
		senders: results[4], slots: results[5], overrides: results[6], managers: results[7],
	}
	if s.server.Bool("may_list") {
		if s.segments, err = conn.Row(ctx, segmentsQuery); err != nil {
			return topology.Member{}, err
		}
	}
	history, err := readHistory(ctx, conn, s)
	if err != nil {
		return topology.Member{}, err
	}
	m := s.member(history)
	m.Version = version
	return m, nil
}

func hexField(name string, from, to int) uint64 {
	if len(name) < to {
		return 0
	}
	n, _ := strconv.ParseUint(name[from:to], 16, 32) // an invalid name is 0
	return n
}

// timeline returns the timeline of the newest WAL. A standby's control file may still show an older
// timeline.
func (s state) timeline() uint32 {
	switch {
	case !s.server.Bool("standby"):
		return uint32(hexField(s.server["wal_file"], 0, 8))
	case s.segments["newest"] != "":
		return uint32(hexField(s.segments["newest"], 0, 8))
	}
	return uint32(max(s.server.Int("timeline"), s.receiver.Int("received_tli")))
}

func readHistory(ctx context.Context, conn *pgsql.Conn, s state) ([]topology.Fork, error) {
	if s.timeline() <= 1 || !s.server.Bool("may_read") {
		return nil, nil
	}
	row, err := conn.Row(ctx, fmt.Sprintf("SELECT pg_read_file('pg_wal/%08X.history', 0, 1048576, true) AS text", s.timeline()))
	return parseHistory(row["text"]), err
}

// parseHistory reads a timeline history file. An invalid file yields an unknown history.
func parseHistory(text string) (forks []topology.Fork) {
	branches, err := pgformat.ParseHistory(text)
	if err != nil {
		return nil
	}
	for _, b := range branches {
		forks = append(forks, topology.Fork{Timeline: b.TLI, End: b.End})
	}
	return forks
}

func (s state) member(history []topology.Fork) topology.Member {
	at := func(lsn wal.LSN) topology.Position {
		return topology.Position{LSN: lsn, Timeline: s.timeline(), History: history}
	}
	// An invalid primary_conninfo is treated as an empty one, as the server cannot use it either.
	conninfo, detached, _ := parsePrimaryConninfo(s.settings["primary_conninfo"])
	m := topology.Member{
		ID:       s.server["system_identifier"] + "-" + s.settings["port"] + "-" + s.server["started"],
		SystemID: s.server["system_identifier"],
		Name:     cmp.Or(conninfo["application_name"], s.settings["cluster_name"]),
		Kind:     topology.PostgreSQL,
		Started:  time.Unix(0, 0).Add(s.server.Seconds("started")).Round(time.Microsecond).UTC(),
		DataDir:  s.settings["data_directory"],
		Role:     topology.Primary,
		Manager:  s.manager(),
		Received: at(max(s.server.LSN("received"), s.server.LSN("replayed"))),
		Sync:     pgsql.SyncOf(s.settings, s.overrides),
		Settings: s.settings.Pick(comparedSettings),
	}
	m.Sync.Fixed = slices.ContainsFunc(s.files, func(setting pgsql.Row) bool {
		return setting["name"] == "synchronous_standby_names" && setting["source"] == "command line"
	})
	if oldest := s.segments["oldest"]; oldest != "" {
		m.Purged.LSN = wal.LSN(hexField(oldest, 0, 8)<<32 + hexField(oldest, 8, 16)*uint64(s.settings.Int("wal_segment_size")))
		m.Purged.Timeline, m.Purged.History = m.Received.Timeline, history
	}
	if !s.server.Bool("may_monitor") {
		m.MissingRights = []string{"GRANT pg_monitor TO " + quote.Identifier(s.server["login"])}
	}
	if s.server.Bool("standby") {
		m.Role, m.Applied = topology.Replica, at(s.server.LSN("replayed"))
		s.readUpstream(&m, conninfo, detached)
		if s.server.Bool("blocked") {
			m.Hindrance = "a query on it blocks its replay"
		}
	} else {
		m.Applied, m.Writable = m.Received, !s.settings.Bool("default_transaction_read_only")
		m.Sync.Waiting = s.server.Int("waiting")
		m.Sync.Waits = m.Sync.Required > 0
		if slices.Contains(m.Sync.Names, fenceName) {
			m.State = "fenced"
		}
	}
	s.readDownstreams(&m)
	for _, slot := range s.slots {
		if slot.Bool("synced") { // a slot synchronized to a standby is inactive by design
			continue
		}
		entry := topology.Slot{Name: slot["slot_name"], Logical: slot["slot_type"] == "logical", Active: slot.Bool("active"), Lost: slot["wal_status"] == "lost"}
		if from := slot.LSN("restart_lsn"); from != 0 {
			entry.Retained = from.Behind(m.Received.LSN)
		}
		m.Slots = append(m.Slots, entry)
	}
	if mode := s.settings["archive_mode"]; mode == "always" || (mode == "on" && m.Role == topology.Primary) {
		m.Archive = &topology.Archive{Failing: s.archiver.Bool("failing")}
		if m.Archive.Failing {
			m.Archive.FailedFile = s.archiver["last_failed_wal"]
		}
	}
	return m
}

// manager detects which HA manager controls the cluster. A stopped manager is still recognized by
// the files that it leaves behind.
func (s state) manager() topology.Manager {
	for _, setting := range s.files {
		switch file := setting["sourcefile"]; {
		case strings.HasSuffix(file, "/gausskit.conf"):
			return topology.Gausskit
		case strings.HasSuffix(file, "/postgresql.base.conf"):
			return topology.Patroni
		}
	}
	return pgsql.ManagerOf(s.managers)
}

func (s state) readUpstream(m *topology.Member, conninfo pgformat.Conninfo, detached bool) {
	u := &topology.Upstream{
		Applying:     !s.server.Bool("paused"),
		Slot:         s.settings["primary_slot_name"],
		Acknowledges: true,
		Delay:        time.Duration(s.settings.Int("recovery_min_apply_delay")) * time.Millisecond,
		// An idle upstream sends nothing until the standby requests a reply, which happens after half
		// of wal_receiver_timeout.
		Heartbeat: time.Duration(s.settings.Int("wal_receiver_timeout")) * time.Millisecond / 2,
	}
	m.Upstream = u
	if target, ok := s.settings["recovery_target_timeline"]; ok {
		u.FixedTimeline = target != "latest"
	}
	if !u.Applying {
		u.ApplyError = "replay is paused"
	}
	if !s.server.Bool("may_monitor") {
		m.Name = "" // this user cannot see the standby's application_name
		return
	}
	m.Name = cmp.Or(m.Name, "walreceiver")
	if addresses := conninfo.Addresses(); len(addresses) > 1 {
		m.Peers = addresses
	} else if len(conninfo) > 0 && conninfo["service"] == "" {
		u.Address = addresses[0]
	}
	switch {
	case s.receiver["status"] == "streaming":
		u.State, u.Silence = topology.Streaming, max(s.receiver.Seconds("silence"), 1)
		u.Address = pgformat.Address(s.receiver["sender_host"], s.receiver["sender_port"])
	case detached:
		u.State, u.Error = topology.Stopped, "detached by gausskit"
	case len(conninfo) == 0:
		u.State, u.Error = topology.Stopped, "primary_conninfo is empty"
	default:
		u.State = topology.Connecting
	}
}

func (s state) readDownstreams(m *topology.Member) {
	for _, sender := range s.senders {
		if sender["state"] == "backup" {
			continue
		}
		name := sender["application_name"]
		admitted := m.Role == topology.Primary && m.Sync.Admits(&topology.Member{Name: name})
		// A client that reports no flush position, such as pg_basebackup, acknowledges nothing.
		if admitted && (sender["flush_lsn"] != "" || sender["state"] == "") {
			m.Sync.Connected++
		}
		standby := !sender.Bool("logical") && (sender["replay_lsn"] != "" || sender["state"] == "")
		if !standby {
			if admitted && sender["flush_lsn"] != "" {
				m.Sync.Gaps = append(m.Sync.Gaps, name+" can acknowledge commits, but is not a standby")
			}
			continue
		}
		d := topology.Downstream{
			Name: name, Slot: sender["slot_name"], Streaming: sender["state"] == "streaming", Lag: sender.Seconds("lag"),
			Synchronous: m.Sync.Required > 0 && (sender["sync_state"] == "sync" || sender["sync_state"] == "quorum"),
			Flushed:     topology.Position{LSN: sender.LSN("flush_lsn"), Timeline: m.Received.Timeline, History: m.Received.History},
		}
		if sender["state"] != "" {
			// The server does not know a standby's port. Most clusters use the same one everywhere.
			host := cmp.Or(sender["host"], "localhost")
			d.Addresses = []string{net.JoinHostPort(host, s.settings["port"])}
			if _, port, err := net.SplitHostPort(name); err == nil && port != s.settings["port"] {
				d.Addresses = append(d.Addresses, net.JoinHostPort(host, port))
			}
		}
		m.Downstreams = append(m.Downstreams, d)
	}
}
