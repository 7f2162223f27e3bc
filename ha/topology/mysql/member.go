// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mysql

import (
	"cmp"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
)

// The variables of semi-synchronous replication, by their canonical names.
const (
	sourceEnabled  = "rpl_semi_sync_source_enabled"
	replicaEnabled = "rpl_semi_sync_replica_enabled"
	ackTimeout     = "rpl_semi_sync_source_timeout"
	ackCount       = "rpl_semi_sync_source_wait_for_replica_count"
	waitPoint      = "rpl_semi_sync_source_wait_point"
	waitNoReplica  = "rpl_semi_sync_source_wait_no_replica"
)

// semiSyncSettings lists the variables that are copied from the former primary to the new one.
var semiSyncSettings = []string{ackTimeout, waitPoint, waitNoReplica}

const (
	// endlessTimeout is the threshold at or above which a semi-sync timeout is treated as infinite.
	endlessTimeout = 24 * time.Hour
	// heartbeatSlack is the extra time allowed for a heartbeat to arrive on a busy host.
	heartbeatSlack = 200 * time.Millisecond
)

// member converts the values read from a server to a topology.Member. It does no I/O.
func (r *reading) member(account string) (m topology.Member, err error) {
	v := r.variables
	m = topology.Member{
		ID: r.id(), Name: serverName(v["server_id"]), Kind: topology.MySQL, Version: r.version, DataDir: v["datadir"],
		Role: topology.Primary, Writable: r.writable(), Downstreams: r.downstreams(), Sync: r.sync(), Binlog: r.binlog(),
		Settings: map[string]string{}, Events: r.events(), Hindrance: r.hindrance(),
	}
	if r.mariaDB {
		m.Kind = topology.MariaDB
	}
	if v.on("offline_mode") {
		m.State = "offline mode"
	}
	for _, name := range append(strings.Fields(settingNames), semiSyncSettings...) {
		if value, ok := v[name]; ok {
			m.Settings[name] = value
		}
	}
	for _, privilege := range r.missing {
		m.MissingRights = append(m.MissingRights, "GRANT "+privilege+" TO "+account)
	}
	if missing := r.missingForRecovery(); len(missing) > 0 {
		m.MissingRecoveryRights = []string{"GRANT " + strings.Join(missing, ", ") + " ON *.* TO " + account}
	}
	switch {
	case len(r.channels) > 0:
		m.Role, m.Upstream = topology.Replica, r.upstream(r.channel())
		for i := 0; i < len(r.channels) && len(r.channels) > 1; i++ {
			m.Sources = append(m.Sources, *r.upstream(r.channels[i]))
		}
	case r.channelsDenied && !m.Writable:
		m.Role, m.Upstream = topology.Replica, &topology.Upstream{} // the role is unknown; replica is the more likely one
	}
	r.describeGroup(&m)
	m.Received, m.Applied, m.Purged, err = r.positions()
	return m, err
}

// id identifies the server. MariaDB has no UUID, and its server_id is unique only within a cluster.
func (r *reading) id() string {
	v := r.variables
	return r.pick(v["server_uuid"], v["server_id"]+"@"+v["hostname"]+":"+v["port"])
}

func serverName(id string) string { return "server_id " + id }

func (r *reading) writable() bool {
	return !r.variables.on("read_only") && !r.variables.on("offline_mode")
}

// channel returns the first channel, or nil on a primary.
func (r *reading) channel() row {
	if len(r.channels) == 0 {
		return nil
	}
	return r.channels[0]
}

func sourceAddress(c row) string { return net.JoinHostPort(c["source_host"], c["source_port"]) }
func receiverRuns(c row) bool    { return c != nil && c["replica_io_running"] != "No" }
func applierRuns(c row) bool     { return c["replica_sql_running"] == "Yes" }
func connectsByGTID(c row) bool {
	return c["auto_position"] == "1" || strings.HasSuffix(c["using_gtid"], "_Pos")
}

// relayLogApplied compares file positions to determine whether the whole relay log has been
// applied.
func relayLogApplied(c row) bool {
	samePosition := c["source_log_file"] == c["relay_source_log_file"] && c["read_source_log_pos"] == c["exec_source_log_pos"]
	return samePosition || strings.Contains(c["replica_sql_running_state"], "has read all relay log")
}

// threadError returns the last error of a replication thread. The thread argument is "io" or "sql".
func threadError(c row, thread string) string {
	if c.number("last_"+thread+"_errno") == 0 {
		return ""
	}
	return "error " + c["last_"+thread+"_errno"] + ": " + c["last_"+thread+"_error"]
}

// connectionErrors are the errors after which a receiver retries. If a stopped receiver shows one
// of them, then either an operator stopped the receiver or it ran out of retries.
var connectionErrors = []uint64{2002, 2003, 2013}

func (r *reading) upstream(c row) *topology.Upstream {
	u := &topology.Upstream{
		Address: sourceAddress(c), ID: c["source_uuid"], Channel: channelName(c), Error: threadError(c, "io"),
		Applying: applierRuns(c), ApplyError: threadError(c, "sql"),
		// A change of the variable takes effect only when the receiver restarts.
		Acknowledges: r.variables.on(replicaEnabled) || r.status.on("rpl_semi_sync_replica_status"),
		Delay:        c.seconds("sql_delay"), Lag: c.seconds("seconds_behind_source"),
		// Add the log offset, because it keeps advancing during a long transaction, when no heartbeats
		// or new GTIDs arrive.
		Heartbeats: c.number("replica_received_heartbeats") + c.number("read_source_log_pos"),
	}
	switch {
	case c["replica_io_running"] == "Yes":
		u.State, u.Error = topology.Streaming, ""
	case receiverRuns(c):
		u.State = topology.Connecting
	case u.Error != "" && !slices.Contains(connectionErrors, c.number("last_io_errno")):
		u.State = topology.Failed
	default:
		u.State = topology.Stopped
	}
	// A receiver that waits for relay log space does not read heartbeats.
	if period := c.seconds("replica_heartbeat_period"); period > 0 && !strings.Contains(c["replica_io_state"], "relay log space") {
		u.Heartbeat = period + heartbeatSlack
	}
	return u
}

// read-only: ownerSuffix matches the session ID after each GTID in gtid_owned.
var ownerSuffix = regexp.MustCompile(`#\d+`)

// read-only: serverUUID matches the origin of a GTID.
var serverUUID = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)

// ownedGTIDs converts gtid_owned to a GTID set. The server puts no separator between a session ID and
// the next origin, so only the length of a UUID shows where the ID ends.
func ownedGTIDs(owned string) string {
	return ownerSuffix.ReplaceAllString(serverUUID.ReplaceAllString(owned, ",$0"), "")
}

func (r *reading) positions() (received, applied, purged topology.Position, err error) {
	parse := func(texts ...string) topology.GTIDSet {
		set, errParse := topology.ParseGTIDSet(strings.Join(texts, ","))
		err = cmp.Or(err, errParse)
		return set
	}
	if !r.mariaDB && r.variables["gtid_mode"] != "ON" {
		return received, applied, purged, nil
	}
	has := parse(r.gtids["executed"], r.gtids["replicated"])
	committing := parse(ownedGTIDs(r.gtids["owned"]))
	switch {
	case !r.mariaDB:
		purged.GTIDs = new(parse(r.gtids["purged"]))
		if len(r.channels) == 0 {
			has = has.Union(committing)
		}
	case !r.variables.on("log_bin") || !r.variables.on("log_replica_updates"):
		purged.GTIDs = new(parse(r.gtids["replicated"]).Floor())
		has = has.Union(*purged.GTIDs)
	case r.facts.purged != nil:
		purged.GTIDs = r.facts.purged
		has = has.Union(*purged.GTIDs)
	}
	applied.GTIDs = new(has)
	if r.writable() { // it may be a primary that has a channel
		has = has.Union(committing)
	}
	for _, c := range r.channels {
		if r.mariaDB && !connectsByGTID(c) && !relayLogApplied(c) {
			return received, applied, purged, err // the GTIDs in the relay log are unknown
		}
		has = has.Union(parse(c["retrieved_gtid_set"], c["gtid_io_pos"]))
	}
	received.GTIDs = &has
	return received, applied, purged, err
}

func (r *reading) sync() topology.Sync {
	v := r.variables
	var s topology.Sync
	for _, thread := range r.threads {
		if waitsForAck(thread) {
			s.Waiting++
			s.LongestWait = max(s.LongestWait, thread.seconds("time"))
		}
	}
	if !v.on(sourceEnabled) {
		return topology.Sync{}
	}
	s.Required = max(int(v.number(ackCount)), 1)
	s.Connected = int(r.status.number("rpl_semi_sync_source_clients"))
	s.Unacknowledged = r.status.number("rpl_semi_sync_source_no_tx")
	s.FellBack = r.status["rpl_semi_sync_source_status"] == "OFF" || (!v.on(waitNoReplica) && s.Connected < s.Required)
	s.Setting = fmt.Sprintf("semi-sync, %s, timeout %s ms", v[waitPoint], v[ackTimeout])
	gap := func(open bool, name string) {
		if open {
			s.Gaps = append(s.Gaps, cmp.Or(v[spelling+name], name)+" = "+v[name])
		}
	}
	gap(v.number(ackTimeout) < uint64(endlessTimeout.Milliseconds()), ackTimeout)
	gap(!v.on(waitNoReplica), waitNoReplica)
	s.Waits = len(s.Gaps) == 0
	gap(v[waitPoint] != "AFTER_SYNC", waitPoint)
	for _, name := range []string{"sync_binlog", "innodb_flush_log_at_trx_commit"} {
		gap(v[name] != "1", name)
	}
	return s
}

// downstreams lists the connected replicas. If a replica does not set report_host, SHOW REPLICAS
// gives only its port and the process list gives only its host. Every combination of host and port
// is then a candidate address.
func (r *reading) downstreams() []topology.Downstream {
	var hosts []string
	for _, thread := range r.threads {
		if i := strings.LastIndex(thread["host"], ":"); i > 0 && strings.HasPrefix(thread["command"], "Binlog Dump") {
			hosts = append(hosts, strings.Trim(thread["host"][:i], "[]"))
		}
	}
	slices.Sort(hosts)
	hosts = slices.Compact(hosts)
	var list []topology.Downstream
	for _, replica := range r.replicas {
		d := topology.Downstream{
			ID: replica["replica_uuid"], Name: serverName(replica["server_id"]), Streaming: true,
			// The server reports how many replicas acknowledge commits, but not which ones.
			Synchronous: r.variables.on(sourceEnabled) && r.status.number("rpl_semi_sync_source_clients") >= uint64(len(r.replicas)),
		}
		for _, host := range append([]string{replica["host"]}, hosts...) {
			if address := net.JoinHostPort(host, replica["port"]); host != "" && replica.number("port") != 0 && !slices.Contains(d.Addresses, address) {
				d.Addresses = append(d.Addresses, address)
			}
		}
		list = append(list, d)
	}
	if len(list) == 0 { // the account may lack the privilege to list replicas
		for _, host := range hosts {
			list = append(list, topology.Downstream{Addresses: []string{net.JoinHostPort(host, r.variables["port"])}, Streaming: true})
		}
	}
	slices.SortStableFunc(list, func(a, b topology.Downstream) int { return strings.Compare(a.Name, b.Name) })
	return list
}

func (r *reading) binlog() *topology.Binlog {
	v, c := r.variables, r.channel()
	b := &topology.Binlog{
		ServerID: uint32(v.number("server_id")), Enabled: v.on("log_bin"), LogsApplied: v.on("log_replica_updates"),
		Format: v["binlog_format"], GTIDMode: v["gtid_mode"], UsesGTID: r.mariaDB || v["gtid_mode"] == "ON",
		File: r.log["file"], Offset: r.log.number("position"), Channels: len(r.channels), WritableAtStart: r.facts.writableAtStart,
		Filtered: r.log["binlog_do_db"] != "" || r.log["binlog_ignore_db"] != "", NoSemiSync: v[sourceEnabled] == "",
		ReadOnlyAtStart: r.facts.readOnlyAtStart, CanPersist: r.mysqlSince(80000) && r.facts.holds("PERSIST_RO_VARIABLES_ADMIN"), TLS: channelTLS(c),
	}
	if c == nil {
		return b
	}
	b.UsesGTID = connectsByGTID(c)
	b.RetryWindow = time.Duration(min(c.number("source_retry_count")*c.number("connect_retry"), 1<<32)) * time.Second
	for name, value := range c {
		b.Filtered = b.Filtered || (strings.HasPrefix(name, "replicate_") && value != "")
	}
	return b
}
