// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"cmp"
	"context"
	"errors"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/dms"
	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/internal/pgsql"
	"github.com/gausskit/gausskit/internal/format/quote"
	"github.com/gausskit/gausskit/replconn"
)

const (
	comparedSettings = `max_connections max_wal_senders max_replication_slots max_prepared_transactions max_locks_per_transaction
		wal_level synchronous_commit most_available_sync`
	otherSettings = `port data_directory default_transaction_read_only synchronous_standby_names primary_slotname pgxc_node_name
		recovery_min_apply_delay enable_dcf ss_enable_dms ss_interconnect_url ss_instance_id ss_dss_data_vg_name ss_dss_vg_name`

	serverQuery = `SELECT local_role, db_state, detail_information, pg_is_in_recovery() AS standby,
	extract(epoch FROM pg_postmaster_start_time()) AS started,
	CASE WHEN pg_is_in_recovery() THEN pg_last_xlog_receive_location() ELSE pg_current_xlog_location() END AS received,
	r.lsn AS replayed, r.term, extract(epoch FROM clock_timestamp() - pg_last_xact_replay_timestamp()) AS replay_age,
	(SELECT rolsuper OR rolsystemadmin OR rolmonitoradmin FROM pg_roles WHERE rolname = current_user) AS may_monitor, current_user AS login
FROM pg_stat_get_stream_replications(), pg_last_xlog_replay_location() r`

	// Use the underlying function, because the pg_stat_activity view omits WAL senders.
	sendersQuery = `SELECT s.*, a.application_name FROM pg_stat_get_wal_senders() s LEFT JOIN pg_stat_get_activity(NULL) a ON a.pid = s.pid
ORDER BY a.application_name, s.pid`
)

// The values of local_role that the driver distinguishes.
const (
	roleStandby     = "Standby"
	roleCascade     = "Cascade Standby"
	roleMainStandby = "Main Standby"
)

var (
	versionPattern = regexp.MustCompile(`^\([^)]*?(\d+\.\d+[^ )]*)`)     // read-only
	senderName     = regexp.MustCompile(`^WalSender to [^\[]*\[(.*)\]$`) // read-only
)

// state holds the query results of one probe. A result is empty if the query does not apply to the
// server or permission was denied.
type state struct {
	session                                       map[string]string
	server, settings, receiver, lock, paused, dcf pgsql.Row
	senders, slots, overrides, managers, waiting  pgsql.Rows
}

// Probe implements [topology.Driver].
func (d *Driver) Probe(ctx context.Context, address string) (m topology.Member, err error) {
	err = d.pool.Read(ctx, address, func(conn *pgsql.Conn) error {
		s, err := read(ctx, conn)
		if err == nil {
			m = s.member()
		}
		return err
	})
	return m, err
}

// optional runs a query that may fail because of the server's version or missing privileges. A
// server error is treated as an empty result.
func optional(ctx context.Context, conn *pgsql.Conn, query string) (pgsql.Rows, error) {
	results, err := conn.Query(ctx, query)
	if pg, ok := errors.AsType[*pgconn.PgError](err); ok && pg.Severity != "FATAL" {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return results[0], nil
}

// greet reads the values that stay constant during a session, and then sets the session's
// application name.
func greet(ctx context.Context, conn *pgsql.Conn) error {
	row, err := conn.Row(ctx, "SELECT version() AS version, current_setting('application_name') AS name")
	if err != nil {
		return err
	}
	version := versionPattern.FindStringSubmatch(row["version"])
	if version == nil {
		return &topology.ProbeError{Failure: topology.Foreign, Err: errors.New("the server is not openGauss")}
	}
	control, err := optional(ctx, conn, "SELECT system_identifier FROM pg_control_system()")
	if err != nil {
		return err
	}
	conn.Cache = map[string]string{"version": version[1], "name": row["name"], "system": control.First()["system_identifier"]}
	return conn.Exec(ctx, "SET application_name = '"+pgsql.ApplicationName+"'")
}

func read(ctx context.Context, conn *pgsql.Conn) (state, error) {
	if conn.Cache == nil {
		if err := greet(ctx, conn); err != nil {
			return state{}, err
		}
	}
	results, err := conn.Query(ctx, serverQuery,
		"SELECT name, setting FROM pg_settings WHERE name LIKE '%replconninfo%' OR name IN "+pgsql.List(comparedSettings+" "+otherSettings),
		"SELECT * FROM pg_stat_get_wal_receiver()", sendersQuery, pgsql.ManagersQuery)
	if err != nil {
		return state{}, err
	}
	s := state{
		session: conn.Cache, server: results[0].First(), settings: results[1].Settings(), receiver: results[2].First(),
		senders: results[3], managers: results[4],
	}
	more := func(wanted bool, query string) (rows pgsql.Rows) {
		if wanted && err == nil {
			rows, err = optional(ctx, conn, query)
		}
		return rows
	}
	standby, admin := s.server.Bool("standby"), conn.Parameter("is_sysadmin") == "on"
	s.slots = more(true, "SELECT * FROM pg_get_replication_slots() ORDER BY slot_name")
	s.overrides = more(!standby, pgsql.OverridesQuery)
	s.waiting = more(!standby && s.server.Bool("may_monitor"), "SELECT 1 AS one FROM pg_thread_wait_status WHERE wait_status = 'wait wal sync'")
	s.paused = more(standby && admin, "SELECT pg_is_xlog_replay_paused() AS paused").First()
	s.lock = more(standby && s.receiver == nil && len(s.channels()) > 0, "SELECT * FROM read_disable_conn_file()").First()
	s.dcf = more(s.settings.Bool("enable_dcf"), "SELECT * FROM get_paxos_replication_info()").First()
	return s, err
}

// channel is a replconninfo setting with the peer's SQL address.
type channel struct {
	replconn.ServerChannel
	address string
}

// channels parses the replconninfo settings. These list a peer's replication port but not its SQL
// port. The offset between the two ports is assumed to be the same on the peer as on this server.
func (s state) channels() []channel {
	var channels []channel
	for slot := range replconn.Slots() {
		if c, ok := replconn.ParseServer(s.settings[slot.String()]).Effective(); ok {
			port := int(c.RemotePort) - (int(c.LocalPort) - s.settings.Int("port"))
			channels = append(channels, channel{c, net.JoinHostPort(c.RemoteHost, strconv.Itoa(port))})
		}
	}
	return channels
}

// peerAt returns the SQL address for the host and replication port of a channel, or "".
func (s state) peerAt(host, port string) string {
	for _, c := range s.channels() {
		if c.RemoteHost == host && strconv.Itoa(int(c.RemotePort)) == port {
			return c.address
		}
	}
	return ""
}

// remoteEnd extracts the remote host and port from "local-->remote" or "local<--remote". The server
// writes IPv6 hosts without brackets.
func remoteEnd(channel string) (host, port string) {
	_, remote, _ := strings.Cut(strings.Replace(channel, "<--", "-->", 1), "-->")
	colon := strings.LastIndexByte(remote, ':')
	if colon < 0 {
		return "", ""
	}
	return strings.Trim(remote[:colon], "[]"), remote[colon+1:]
}

func (s state) member() topology.Member {
	role, detail := s.server["local_role"], s.server["detail_information"]
	m := topology.Member{
		ID:       s.session["system"] + "-" + s.settings["port"] + "-" + s.server["started"],
		SystemID: s.session["system"],
		Name:     s.session["name"],
		Kind:     topology.OpenGauss,
		Version:  s.session["version"],
		Started:  time.Unix(0, 0).Add(s.server.Seconds("started")).Round(time.Microsecond).UTC(),
		DataDir:  s.settings["data_directory"],
		Role:     topology.Replica,
		State:    role + ", " + s.server["db_state"],
		Manager:  pgsql.ManagerOf(s.managers),
		Term:     uint64(s.server.Int("term")),
		Received: topology.Position{LSN: max(s.server.LSN("received"), s.server.LSN("replayed"))},
		Applied:  topology.Position{LSN: s.server.LSN("replayed")},
		Sync:     pgsql.SyncOf(s.settings, s.overrides),
		Settings: s.settings.Pick(comparedSettings),
	}
	if detail != "" && detail != "Normal" {
		m.State += " (" + detail + ")"
	}
	if !s.server.Bool("may_monitor") {
		m.MissingRights = []string{"ALTER USER " + quote.Identifier(s.server["login"]) + " MONADMIN"}
	}
	for _, c := range s.channels() {
		m.Peers = append(m.Peers, c.address)
	}
	s.readGroup(&m)
	switch {
	case role == roleMainStandby:
		m.Role = topology.MainStandby
		s.readUpstream(&m)
	case role == "Primary", role == "Normal" && !s.server.Bool("standby"):
		m.Role = topology.Primary
		m.Applied = m.Received
		m.Writable = !s.settings.Bool("default_transaction_read_only")
	case m.Group == nil:
		s.readUpstream(&m)
	}
	s.readDownstreams(&m)
	for _, slot := range s.slots {
		entry := topology.Slot{Name: slot["slot_name"], Logical: slot["slot_type"] == "logical", Active: slot.Bool("active")}
		from := slot.LSN("restart_lsn")
		if from != 0 {
			entry.Retained = from.Behind(m.Received.LSN)
		}
		// Report an inactive slot only if it retains WAL on a primary. The server creates slots
		// automatically, and they remain after a role change without retaining WAL. It also copies
		// logical slots to the standbys.
		if entry.Active || (from != 0 && m.Role == topology.Primary) {
			m.Slots = append(m.Slots, entry)
		}
	}
	return m
}

func (s state) readGroup(m *topology.Member) {
	switch {
	case s.settings.Bool("enable_dcf"):
		m.Group = &topology.Group{Kind: topology.DCF, HasQuorum: true}
		if info, err := dcf.ParseStreamInfo(s.dcf["dcf_replication_info"]); err == nil {
			m.Group.Role = info.Role.String()
			m.Group.Size = len(info.Nodes)
			m.Group.HasQuorum = info.Leader != nil
			m.Group.Minority, m.Term = info.RunMode != dcf.RunNormal, info.Term
		} else if s.dcf != nil && s.dcf["dcf_replication_info"] == "" { // a user with only MONADMIN gets a row of NULLs
			m.MissingRights = append(m.MissingRights, "GRANT gs_role_replication TO "+quote.Identifier(s.server["login"]))
		}
	case s.settings.Bool("ss_enable_dms"):
		m.Group = &topology.Group{
			Kind:      topology.SharedStorage,
			Name:      s.settings["ss_interconnect_url"],
			Role:      "instance " + s.settings["ss_instance_id"],
			HasQuorum: true,
		}
		url, err := dms.Parse(m.Group.Name)
		m.Group.Size = len(url.Instances)
		if err != nil || len(m.Peers) > 0 {
			break
		}
		for _, instance := range url.Instances {
			if instance.ID != s.settings.Int("ss_instance_id") {
				m.Peers = append(m.Peers, net.JoinHostPort(instance.Addr.Addr().String(), s.settings["port"]))
			}
		}
	case s.settings["ss_enable_dms"] == "" && cmp.Or(s.settings["ss_dss_data_vg_name"], s.settings["ss_dss_vg_name"]) != "":
		// Only SYSADMIN sees ss_enable_dms and the list of instances, but every user sees the volume group.
		m.Group = &topology.Group{Kind: topology.SharedStorage, HasQuorum: true}
		m.MissingRights = []string{"ALTER USER " + quote.Identifier(s.server["login"]) + " SYSADMIN"}
	default:
		return
	}
	m.Sync = topology.Sync{} // synchronous_standby_names has no effect in a group
}

// rebuildReasons are the values of detail_information after which a standby stops trying to connect.
var rebuildReasons = [...]string{"WAL segment removed", "Timeline not matched", "System id not matched", "Version not matched", "DCF log loss"} // read-only

func (s state) readUpstream(m *topology.Member) {
	u := &topology.Upstream{
		State:        topology.Connecting,
		Applying:     !s.paused.Bool("paused"),
		Acknowledges: s.server["local_role"] == roleStandby,
		Delay:        time.Duration(s.settings.Int("recovery_min_apply_delay")) * time.Millisecond,
	}
	m.Upstream, m.Name = u, cmp.Or(m.Name, "walreceiver")
	if m.Role == topology.MainStandby {
		m.Name = "hadr_" + m.Name
	}
	if m.Applied.LSN.Behind(m.Received.LSN) > 1<<20 {
		u.Lag = s.server.Seconds("replay_age")
	}
	dbState, detail := s.server["db_state"], s.server["detail_information"]
	switch mode := s.lock["disconn_mode"]; {
	case s.receiver != nil && dbState != "Need repair":
		// Only SYSADMIN sees the channel. For other users, the collector finds the parent by this
		// standby's name.
		u.State, u.Address = topology.Streaming, s.peerAt(remoteEnd(s.receiver["channel"]))
	case slices.ContainsFunc(rebuildReasons[:], func(reason string) bool { return strings.EqualFold(reason, detail) }):
		u.State = topology.Failed
		u.Error = detail
		m.NeedsRebuild = detail
	case mode == lockAll, mode == lockOne && s.lock["disconn_host"] == nowhere:
		u.State, u.Error = topology.Stopped, "connections are prohibited with disable_conn"
	case mode == lockOne:
		u.Address = s.peerAt(s.lock["disconn_host"], s.lock["disconn_port"])
	}
}

func (s state) readDownstreams(m *topology.Member) {
	for _, sender := range s.senders {
		role := sender["peer_role"]
		if sender["state"] == "Backup" {
			continue
		}
		d := topology.Downstream{
			Streaming:   sender["state"] == "Streaming",
			Synchronous: m.Sync.Required > 0 && (sender["sync_state"] == "Sync" || sender["sync_state"] == "Quorum"),
			Flushed:     topology.Position{LSN: sender.LSN("receiver_flush_location")},
			OtherSite:   role == roleMainStandby || strings.HasPrefix(role, "StandbyCluster"),
		}
		if name := senderName.FindStringSubmatch(sender["application_name"]); name != nil {
			d.Name = name[1]
			d.OtherSite = d.OtherSite || strings.HasPrefix(d.Name, "hadr_")
		}
		host, _ := remoteEnd(sender["channel"])
		for _, c := range s.channels() {
			if c.RemoteHost == host && d.Name != "" {
				d.Addresses = append(d.Addresses, c.address)
			}
		}
		if sender.Int("sync_priority") > 0 || role == "" { // without privileges to check, assume that the standby is synchronous
			m.Sync.Connected++
		}
		m.Downstreams = append(m.Downstreams, d)
	}
	if m.Role != topology.Primary || m.Sync.Required == 0 {
		return
	}
	m.Sync.Waiting = len(s.waiting)
	m.Sync.Waits = s.server["local_role"] != "Normal" && !s.settings.Bool("most_available_sync")
	switch {
	case slices.Equal(m.Sync.Names, []string{"*"}) && len(m.Peers) == 0:
		m.Sync = topology.Sync{} // the default synchronous_standby_names has no effect without replication channels
	case s.server["local_role"] == "Normal":
		m.Sync.Gaps = append(m.Sync.Gaps, "the server was started without -M primary, so its commits wait for no standby")
		m.Sync.FellBack = true
	case s.settings.Bool("most_available_sync"):
		m.Sync.Gaps = append(m.Sync.Gaps, "most_available_sync is on")
		m.Sync.FellBack = m.Sync.Connected < m.Sync.Required
	}
}
