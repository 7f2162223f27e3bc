// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/wal"
	"github.com/gausskit/gausskit/internal/message/cause"
	"github.com/gausskit/gausskit/sdr"
)

// Roles as openGauss reports them.
const (
	rolePrimary = "Primary"
	roleNormal  = "Normal"  // a primary that has no replication channels
	roleUnknown = "Unknown" // reported instead of Normal in a shared-storage cluster that is set up for a second site
	roleStandby = "Standby"
	roleMain    = "Main Standby"
	roleCascade = "Cascade Standby"
	rolePending = "Pending"
	stateNormal = "Normal"

	stateDisconnected = "Disconnected" // of a main standby on shared storage that receives no WAL
)

// status queries a server's state. A standby rejects the last statement, which is harmless.
const status = `select 'gk', 'role', local_role, db_state, detail_information from pg_stat_get_stream_replications();
select 'gk', 'replay', term, lsn from pg_last_xlog_replay_location();
select 'gk', 'receiver', state, peer_role, sender_flush_location, receiver_flush_location from pg_stat_get_wal_receiver();
select 'gk', 'system', system_identifier from pg_control_system();
select 'gk', 'sync', current_setting('synchronous_commit'), current_setting('most_available_sync'), current_setting('synchronous_standby_names');
select 'gk', 'sender', state, sync_priority from pg_stat_replication;
select 'gk', 'current', pg_current_xlog_location();`

// server is the observed state of a node's server.
type server struct {
	node   *Node
	err    error // the query failed, so the state is unknown
	down   bool  // no server is running
	role   string
	state  string // db_state
	detail string
	term   uint64
	flush  wal.LSN // end position of the server's WAL
	replay wal.LSN
	upper  wal.LSN // the last flush position that its upstream reported
	peer   string  // role of the upstream server; empty if there is none
	system string  // system identifier of its database

	sync       *syncSettings // nil if unknown
	confirming int           // the standbys of its synchronous list that stream from it
}

func (v server) isWritable() bool { return v.role == rolePrimary || v.role == roleNormal }

// is reports whether the server has the role and is in state Normal.
func (v server) is(role string) bool { return v.role == role && v.state == stateNormal }

// String describes the server's state.
func (v server) String() string {
	switch {
	case v.err != nil:
		return fmt.Sprintf("%s does not respond: %v", v.node.Name, v.err)
	case v.down:
		return v.node.Name + ": the server is not running"
	}
	text := fmt.Sprintf("%s is %s, %s", v.node.Name, v.role, v.state)
	if v.detail != "" && v.detail != v.state {
		text += " (" + v.detail + ")"
	}
	return text
}

// query queries the server of a node.
func (s *Site) query(ctx context.Context, n *Node) server {
	v := server{node: n}
	rows, err := s.sql(ctx, n, status)
	for _, row := range rows {
		v.addRow(row)
	}
	if v.role != "" {
		return v
	}
	if err == nil {
		err = fmt.Errorf("the server does not report its role")
	}
	if down, derr := s.isDown(ctx, n); derr == nil && down {
		v.down = true
		return v
	}
	v.err = err
	return v
}

func (v *server) addRow(row []string) {
	lsn := func(text string) wal.LSN {
		l, err := wal.ParseLSN(text)
		if err != nil {
			return 0 // the column is empty if the server has no such position
		}
		return l
	}
	switch {
	case row[0] == "role" && len(row) == 4:
		v.role = row[1]
		v.state = row[2]
		v.detail = row[3]
	case row[0] == "replay" && len(row) == 3:
		v.term, _ = strconv.ParseUint(row[1], 10, 64) // 0 if the server reports no term
		v.replay = lsn(row[2])
		v.flush = max(v.flush, v.replay)
	case row[0] == "receiver" && len(row) == 5:
		v.peer, v.upper = row[2], lsn(row[3])
		v.flush = max(v.flush, lsn(row[4]))
	case row[0] == "system" && len(row) == 2:
		v.system = row[1]
	case row[0] == "sync" && len(row) >= 4:
		v.sync = &syncSettings{commit: row[1], mostAvailable: row[2] == "on", names: strings.Join(row[3:], "|")}
	case row[0] == "sender" && len(row) == 3:
		if strings.EqualFold(row[1], "streaming") && row[2] != "0" {
			v.confirming++
		}
	case row[0] == "current" && len(row) == 2:
		v.flush = max(v.flush, lsn(row[1]))
		if v.role == roleUnknown { // a starting server also reports Unknown, but returns no "current" row
			v.role = roleNormal
		}
	}
}

// servers queries all servers.
func (s *Site) servers(ctx context.Context) []server {
	all := make([]server, len(s.c.Nodes))
	s.each(func(i int, n *Node) { all[i] = s.query(ctx, n) })
	return all
}

// Look implements [sdr.Site].
func (s *Site) Look(ctx context.Context) (sdr.State, error) {
	st := sdr.State{Cluster: s.c.Name, At: time.Now()}
	all := s.servers(ctx)
	// A site whose servers all refuse logins can still be fenced.
	if !slices.ContainsFunc(all, func(v server) bool { return v.err == nil || s.reach(ctx, v.node) == nil }) {
		return st, fmt.Errorf("%w: %s: %w", sdr.ErrUnseen, s.c.Name, all[0].err)
	}
	r, err := s.load(ctx)
	if err != nil {
		addOpen(&st, cause.SiteRecordUnread, "%v", err)
	}
	st.Partner = r.Partner
	st.Refused = r.Refused
	st.Seized = r.Forced
	for _, v := range all {
		if s.c.Storage != "" && v.is(roleMain) && v.peer == "" { // on shared storage, db_state ignores replication
			v.state = stateDisconnected
		}
		m := sdr.Member{
			Name:    v.node.Name,
			Address: net.JoinHostPort(v.node.Address, strconv.Itoa(s.c.Port)),
			Role:    v.role,
			State:   v.state,
			Seen:    v.err == nil,
			Main:    v.role == roleMain,
			Stopped: v.down,
		}
		if v.down {
			m.State = "stopped"
		}
		st.Members = append(st.Members, m)
		st.Term = max(st.Term, v.term)
		if v.err != nil || v.down || v.state != stateNormal {
			addOpen(&st, cause.SiteServerAbnormal, "%s", v)
		}
	}
	deriveRole(&st, all, r)
	if s.c.Storage == "" {
		noteCommits(&st, all)
	}
	return st, nil
}

// addOpen adds an inconsistency with its code.
func addOpen(st *sdr.State, code, format string, args ...any) {
	st.Open = append(st.Open, fmt.Sprintf(format, args...))
	st.OpenCodes = append(st.OpenCodes, code)
}

// deriveRole derives a site's role from its servers' states and the saved relation record. A server
// that could not be observed is never assumed to be stopped.
func deriveRole(st *sdr.State, all []server, r record) {
	has := func(is func(server) bool) *server {
		if i := slices.IndexFunc(all, is); i >= 0 {
			return &all[i]
		}
		return nil
	}
	primary := has(server.isWritable)
	main := has(func(v server) bool { return v.role == roleMain })
	unseen := has(func(v server) bool { return v.err != nil })
	switch {
	case primary != nil:
		st.Writable = true
		st.Role = sdr.RolePrimary
		st.End = primary.flush
		if r.Partner == "" {
			st.Role = sdr.RoleAlone
		}
		if r.Role == sdr.RoleYielded || r.Role == sdr.RoleStandby || r.Role == sdr.RoleOld {
			st.Role = r.Role
			addOpen(st, cause.OldSiteWrites, "%s accepts writes, but the recorded role of %s is %s", primary.node.Name, st.Cluster, r.Role)
		}
	case main != nil:
		st.Lag = main.flush.Behind(main.upper)
		st.Role = sdr.RoleStandby
		st.End = main.flush
		st.Applied = main.replay
		if r.Partner == "" {
			addOpen(st, cause.SiteSourceUnrecorded, "%s is the standby of a cluster that is not recorded", st.Cluster)
		}
	case unseen != nil:
		addOpen(st, cause.SiteRoleUnknown, "cannot determine whether a server of %s accepts writes", st.Cluster)
	case r.Role == sdr.RoleYielded || r.Role == sdr.RoleOld:
		st.Role = r.Role
		st.End = r.End
		st.Term = max(st.Term, r.Term)
	case r.Role != "":
		st.Role = r.Role
		for _, v := range all {
			st.End = max(st.End, v.flush)
		}
		addOpen(st, cause.SiteWithoutLeader, "no server of %s is its %s", st.Cluster, map[bool]string{true: "main standby", false: "primary"}[r.Role == sdr.RoleStandby])
	default:
		st.Role = sdr.RoleAlone
	}
	if n := len(writable(all)); n > 1 {
		addOpen(st, cause.SiteWithTwoWriters, "%d servers of %s accept writes: %s", n, st.Cluster, strings.Join(writable(all), ", "))
	}
}

func writable(all []server) []string {
	var names []string
	for _, v := range all {
		if v.isWritable() {
			names = append(names, v.node.Name)
		}
	}
	return names
}
