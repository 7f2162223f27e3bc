// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mysql

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
)

// reading is the raw result of a probe.
type reading struct {
	release
	variables, status row
	gtids             row
	channels          []row // SHOW REPLICA STATUS
	channelsDenied    bool
	ignore            func(row) bool // selects the channels that an operation must not touch; may be nil
	ignored           []row
	shared            bool   // the server has several channels
	lockHolder        string // the session that holds the global read lock
	replicas          []row  // SHOW REPLICAS
	threads           []row  // binary log senders, waiting commits, blocked appliers, the event scheduler
	group             []row  // replication_group_members
	log               row    // file and position
	facts             slowFacts
	missing           []string // privileges
}

// variableNames lists the server variables that a probe reads in addition to settingNames.
// Variables that do not exist in the server's version are ignored.
const variableNames = "server_id server_uuid hostname port datadir read_only super_read_only offline_mode log_bin " +
	"log_slave_updates log_replica_updates gtid_mode wsrep_on wsrep_cluster_name wsrep_cluster_address group_replication_group_name " +
	"event_scheduler max_connections"

// settingNames lists variables that should have the same value on all members, as should those in
// semiSyncSettings.
const settingNames = "binlog_format binlog_row_image sync_binlog innodb_flush_log_at_trx_commit lower_case_table_names " +
	"character_set_server collation_server sql_mode max_allowed_packet gtid_strict_mode"

const statusNames = "wsrep_cluster_size wsrep_cluster_status wsrep_local_state_comment wsrep_incoming_addresses " +
	"binlog_snapshot_file binlog_snapshot_position threads_connected"

// show returns the statement that reads the named variables and the semi-synchronous replication
// variables.
func show(what, names string) string {
	return "SHOW GLOBAL " + what + " WHERE variable_name LIKE 'rpl_semi_sync%' OR variable_name IN ('" + strings.ReplaceAll(names, " ", "','") + "')"
}

const waitingForAck = "Waiting for semi-sync ACK"

// lingerTimeout is how long a probe may go on after its caller has given up.
const lingerTimeout = 10 * time.Second

// answeredKey is the context key under which a session records the time of the server's last answer.
type answeredKey struct{}

// Probe reads the server at address. If ctx is done, Probe returns immediately, but the read
// continues in the background (at most one per address). Cancelling the read would close its
// session, and on an overloaded server every later probe would then time out during the login.
func (d *Driver) Probe(ctx context.Context, address string) (topology.Member, error) {
	if err := ctx.Err(); err != nil {
		return topology.Member{}, err
	}
	var answered atomic.Pointer[time.Time]
	start := time.Now()
	m, err := d.linger(context.WithValue(ctx, answeredKey{}, &answered), address)
	if err == nil {
		m.Labels = d.labels(ctx, address)
		return m, nil
	}
	// Classify the server as slow only if it was still responding in the second half of the probe.
	// Otherwise it is unreachable.
	if last := answered.Load(); ctx.Err() != nil && last != nil && time.Since(*last) < last.Sub(start) {
		err = &topology.ProbeError{Failure: topology.Unavailable, Err: errors.New("the server answers too slowly")}
	}
	return topology.Member{}, err
}

func (d *Driver) linger(ctx context.Context, address string) (topology.Member, error) {
	type result struct {
		member topology.Member
		err    error
	}
	var done chan result
	d.withServer(address, func(srv *server) {
		if srv.cancelProbe != nil {
			return
		}
		patient, cancel := context.WithCancel(context.WithoutCancel(ctx))
		done, srv.cancelProbe = make(chan result, 1), cancel
		d.probes.Go(func() {
			defer cancel()
			defer context.AfterFunc(ctx, func() { time.AfterFunc(lingerTimeout, cancel) })()
			m, err := d.probe(patient, address)
			d.withServer(address, func(srv *server) { srv.cancelProbe = nil })
			done <- result{m, err}
		})
	})
	if done == nil {
		return d.probe(ctx, address)
	}
	select {
	case r := <-done:
		return r.member, r.err
	case <-ctx.Done():
		return topology.Member{}, ctx.Err()
	}
}

func (d *Driver) probe(ctx context.Context, address string) (m topology.Member, err error) {
	err = d.use(ctx, address, func(s *session) error {
		r, err := d.read(ctx, s)
		if err == nil {
			m, err = r.member(s.account)
			m.Address, m.Started = address, s.started
		}
		if err != nil && !s.broken {
			return &topology.ProbeError{Failure: topology.Unavailable, Err: err}
		}
		return classify(err)
	})
	return m, err
}

// optional records the privilege as missing and returns nil if err is a permission error. It
// returns any other error unchanged.
func (r *reading) optional(privilege string, err error) error {
	if !isDenied(err) {
		return err
	}
	if !slices.Contains(r.missing, privilege) {
		r.missing = append(r.missing, privilege)
	}
	return nil
}

// readReplication reads what operations need: the variables, the channels and the positions.
func readReplication(ctx context.Context, s *session) (r *reading, err error) {
	r = &reading{release: s.release}
	if r.variables, err = s.pairs(ctx, show("VARIABLES", variableNames+" "+settingNames)); err != nil {
		return nil, err
	}
	return r, r.readPositions(ctx, s)
}

func (r *reading) readPositions(ctx context.Context, s *session) error {
	channels, err := s.query(ctx, r.pick(r.sql("SHOW REPLICA STATUS"), "SHOW ALL SLAVES STATUS"))
	r.channelsDenied = isDenied(err)
	if err := r.optional(r.pick("REPLICATION CLIENT ON *.*", "SLAVE MONITOR ON *.*"), err); err != nil {
		return err
	}
	r.setChannels(slices.DeleteFunc(channels, func(c row) bool {
		return c["source_host"] == "" || strings.HasPrefix(c["channel_name"], "group_replication_")
	}))
	// SHOW VARIABLES would truncate long GTID sets. While a commit waits for its acknowledgement, its
	// GTID is in gtid_owned rather than gtid_executed, although replicas may already have the commit.
	r.gtids, err = s.row(ctx, r.pick(
		"SELECT @@global.gtid_owned AS owned, @@global.gtid_executed AS executed, @@global.gtid_purged AS purged",
		"SELECT @@global.gtid_binlog_state AS executed, @@global.gtid_slave_pos AS replicated"))
	return err
}

func (d *Driver) read(ctx context.Context, s *session) (*reading, error) {
	r, err := readReplication(ctx, s)
	if err != nil {
		return nil, err
	}
	if r.status, err = s.pairs(ctx, show("STATUS", statusNames)); err != nil {
		return nil, err
	}
	r.threads, err = s.query(ctx, "SELECT user, host, command, time, state FROM information_schema.processlist "+
		"WHERE command LIKE 'Binlog Dump%' OR state LIKE '"+waitingForAck+"%' OR "+activeScheduler+" OR "+lockedApplier)
	if err != nil {
		return nil, err
	}
	r.replicas, err = s.query(ctx, r.sql("SHOW REPLICAS"))
	if err := r.optional(r.pick("REPLICATION SLAVE ON *.*", "REPLICATION MASTER ADMIN ON *.*"), err); err != nil {
		return nil, err
	}
	if r.mariaDB {
		// SHOW MASTER STATUS would hang while commits wait for an acknowledgement.
		r.log = row{"file": r.status["binlog_snapshot_file"], "position": r.status["binlog_snapshot_position"]}
	} else if err := r.readMySQL(ctx, s); err != nil {
		return nil, err
	}
	r.facts, err = d.slowFacts(ctx, s, r)
	return r, err
}

func (r *reading) readMySQL(ctx context.Context, s *session) (err error) {
	statement := "SHOW MASTER STATUS"
	if r.mysqlSince(80200) {
		statement = "SHOW BINARY LOG STATUS"
	}
	r.log, err = s.row(ctx, statement)
	if err := r.optional("REPLICATION CLIENT ON *.*", err); err != nil {
		return err
	}
	if r.variables["group_replication_group_name"] != "" {
		r.group, err = s.query(ctx, "SELECT * FROM performance_schema.replication_group_members")
		if err := r.optional(selectPrivilege, err); err != nil {
			return err
		}
	}
	if err := r.readBackupLock(ctx, s); err != nil {
		return err
	}
	return r.readHeartbeats(ctx, s)
}

const selectPrivilege = "SELECT ON performance_schema.*"

// readHeartbeats adds two heartbeat columns to the channels. MariaDB already reports them.
func (r *reading) readHeartbeats(ctx context.Context, s *session) error {
	if r.mariaDB || len(r.channels) == 0 {
		return nil
	}
	all, err := s.query(ctx, "SELECT channel_name, heartbeat_interval, count_received_heartbeats FROM performance_schema.replication_connection_configuration "+
		"JOIN performance_schema.replication_connection_status USING (channel_name)")
	for _, beats := range all {
		if i := slices.IndexFunc(r.channels, func(c row) bool { return channelName(c) == channelName(beats) }); i >= 0 {
			c := r.channels[i]
			c["replica_heartbeat_period"], c["replica_received_heartbeats"] = beats["heartbeat_interval"], beats["count_received_heartbeats"]
		}
	}
	return r.optional(selectPrivilege, err)
}
