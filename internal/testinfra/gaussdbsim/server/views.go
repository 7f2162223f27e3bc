// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/wal"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/sql"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/table"
)

// view is a view or a function of the server.
type view struct {
	fields []sql.Field
	args   int
	rows   func(e *env, args []any) ([][]any, error)
}

// fieldsOf builds columns from words of the form "name" or "name:type". The default type is text.
func fieldsOf(words string) []sql.Field {
	var out []sql.Field
	for _, w := range strings.Fields(words) {
		name, typ, ok := strings.Cut(w, ":")
		f := sql.Field{Name: name, Type: table.Text}
		if ok {
			f.Type, _ = table.TypeOf(typ)
		}
		out = append(out, f)
	}
	return out
}

const (
	fourSent     = "sender_sent_location sender_write_location sender_flush_location sender_replay_location"
	fourReceived = "receiver_received_location receiver_write_location receiver_flush_location receiver_replay_location"
)

// lookup finds a view or function.
func lookup(name string, isCall bool) (view, bool) {
	if isCall {
		v, ok := functions()[name]
		return v, ok
	}
	switch name {
	case "pg_stat_replication", "dbe_perf.replication_stat":
		return view{fieldsOf("pid:int8 usesysid:oid usename application_name client_addr client_hostname client_port:int4 " +
			"backend_start:timestamptz state sender_sent_location receiver_write_location receiver_flush_location " +
			"receiver_replay_location sync_priority:int4 sync_state"), 0, statReplication}, true
	case "pg_settings":
		return view{fieldsOf("name setting unit context vartype source boot_val reset_val"), 0, pgSettings}, true
	case "pg_replication_slots":
		return view{fieldsOf("slot_name plugin slot_type datoid:oid database active:bool xmin catalog_xmin restart_lsn " +
			"dummy_standby:bool confirmed_flush"), 0, slots}, true
	case "pg_stat_activity":
		return view{fieldsOf("datid:oid datname pid:int8 sessionid:int8 usesysid:oid usename application_name client_addr client_hostname " +
			"client_port:int4 backend_start:timestamptz query_start:timestamptz state query"), 0, activity}, true
	case "pg_authid":
		return view{fieldsOf("rolname rolpassword rolcanlogin:bool rolreplication:bool rolsystemadmin:bool " +
			"oid:oid rolinherit:bool rolcreatedb:bool rolcreaterole:bool"), 0, authid}, true
	case "pg_auth_members":
		return view{fieldsOf("roleid:oid member:oid"), 0, memberships}, true
	case "pg_extension":
		return view{fieldsOf("extname"), 0, extensions}, true
	case "pg_roles", "pg_user":
		return view{fieldsOf("rolname usename rolcanlogin:bool rolsystemadmin:bool userepl:bool"), 0, roles}, true
	case "dbe_perf.global_streaming_hadr_rto_and_rpo_stat":
		return view{fieldsOf(lagNames + lagTimes), 0, lagOf(false)}, true
	case globalConfig: // used until the table has been created
		return view{fieldsOf("name value"), 0, func(*env, []any) ([][]any, error) { return nil, nil }}, true
	case "pg_database":
		return databaseCatalog(), true
	case "pg_namespace":
		return view{fieldsOf("nspname"), 0, one(func(*Server) []any { return []any{"public"} })}, true
	case "pg_class":
		return classCatalog(), true
	case "pg_tables":
		return view{fieldsOf("schemaname tablename"), 0, tables}, true
	case "dbe_perf.node_name":
		return view{fieldsOf("node_name"), 0, one(func(s *Server) []any { return []any{s.cfg.text("pgxc_node_name")} })}, true
	}
	return view{}, false
}

// one builds a view with a single row.
func one(row func(s *Server) []any) func(*env, []any) ([][]any, error) {
	return func(e *env, _ []any) ([][]any, error) { return [][]any{row(e.c.s)}, nil }
}

func lsnText(n uint64) string { return wal.LSN(n).String() }

func streamReplications(e *env, _ []any) ([][]any, error) {
	s := e.c.s
	state, detail := s.dbState()
	return [][]any{{s.roleName(), int64(s.cfg.connections()), string(state), string(detail)}}, nil
}

// sendersLocked returns the senders in the order in which they connected.
func (s *Server) sendersLocked() []*sender {
	var all []*sender
	for snd := range s.mu.senders {
		if snd.name != "" || snd.state == opengauss.SenderBackup {
			all = append(all, snd)
		}
	}
	slices.SortFunc(all, func(a, b *sender) int { return compareU(uint64(a.id), uint64(b.id)) })
	return all
}

// senderRow is a sender's data for the views.
type senderRow struct {
	*sender
	sync syncState
	ack  Ack
	sent uint64
}

func (s *Server) senderRows() []senderRow {
	groups, err := parseSyncNames(s.cfg.text("synchronous_standby_names"))
	if err != nil {
		groups = nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	all := s.sendersLocked()
	states := make([]syncState, len(all))
	if s.mu.mode == opengauss.ModePrimary {
		states, _, _ = judge(groups, s.standbysLocked(levelFlush), s.log.Flushed(), true)
	}
	var out []senderRow
	for i, snd := range all {
		st := states[i]
		if st.state == "" {
			st = syncState{"Async", 0}
		}
		out = append(out, senderRow{snd, st, snd.ack, snd.sent})
	}
	return out
}

func (r senderRow) peerRole() string {
	switch {
	case r.name == "":
		return "Unknown"
	case r.cascade:
		return opengauss.ModeCascade.String()
	}
	return opengauss.ModeStandby.String()
}

func walSenders(e *env, _ []any) ([][]any, error) {
	s := e.c.s
	role := s.roleName()
	available := "Off"
	if s.cfg.bool("most_available_sync") {
		available = "On"
	}
	flushed := lsnText(s.log.Flushed())
	written := lsnText(s.log.End().LSN)
	replayed := lsnText(s.replayAt.Load())
	var out [][]any
	for _, r := range s.senderRows() {
		row := []any{r.id, r.thread}
		if !e.c.sysadmin {
			out = append(out, append(row, make([]any, 19)...))
			continue
		}
		lhost, lport := peerName(r.conn.LocalAddr())
		rhost, rport := peerName(r.conn.RemoteAddr())
		var c0, c1 any
		if !r.catchup[0].IsZero() {
			c0 = r.catchup[0]
		}
		if !r.catchup[1].IsZero() {
			c1 = r.catchup[1]
		}
		state := string(r.ack.State)
		if state == "" {
			state = "Unknown"
		}
		row = append(row, role, r.peerRole(), state, string(r.sender.state), c0, c1,
			lsnText(r.sent), written, flushed, replayed,
			lsnText(r.ack.Received), lsnText(r.ack.Write), lsnText(r.ack.Flush), lsnText(r.ack.Replay),
			percent(r.ack.Flush, r.sent, s.log.Base()), r.sync.state, int64(r.sync.priority), available,
			fmt.Sprintf("%s:%d-->%s:%d", lhost, lport, rhost, rport))
		out = append(out, row)
	}
	return out, nil
}

func percent(done, all, base uint64) string {
	if all <= base || done >= all {
		return "100%"
	}
	return fmt.Sprintf("%d%%", (done-base)*100/(all-base))
}

func statReplication(e *env, _ []any) ([][]any, error) {
	var out [][]any
	for _, r := range e.c.s.senderRows() {
		host, port := peerName(r.conn.RemoteAddr())
		out = append(out, []any{r.id, int64(10), e.c.s.initialUser(), "WalSender to Standby[" + r.name + "]", host, nil, port, r.began,
			string(r.sender.state), lsnText(r.sent), lsnText(r.ack.Write), lsnText(r.ack.Flush), lsnText(r.ack.Replay),
			int64(r.sync.priority), r.sync.state})
	}
	return out, nil
}

func (s *Server) initialUser() string {
	for _, r := range s.db.Roles() {
		if r.IsInitial {
			return r.Name
		}
	}
	return "omm"
}

func walReceiver(e *env, _ []any) ([][]any, error) {
	s := e.c.s
	if s.dcf != nil {
		return s.dcf.receiverRow(), nil
	}
	state, _ := s.dbState()
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.mu.receiver
	if r == nil || !r.online || r.conn == nil {
		return nil, nil
	}
	lhost, lport := peerName(r.conn.LocalAddr())
	rhost, rport := peerName(r.conn.RemoteAddr())
	end, flushed := lsnText(s.log.End().LSN), lsnText(s.log.Flushed())
	return [][]any{{int64(10000), s.roleLocked(), r.alive.Role, string(r.alive.State), string(state),
		lsnText(r.alive.Sent), lsnText(r.alive.Write), lsnText(r.alive.Flush), lsnText(r.alive.Replay),
		lsnText(max(r.received, s.log.End().LSN)), end, flushed, lsnText(s.replayAt.Load()),
		percent(s.log.Flushed(), r.alive.Flush, s.log.Base()), fmt.Sprintf("%s:%d<--%s:%d", lhost, lport, rhost, rport)}}, nil
}

func activity(e *env, _ []any) ([][]any, error) {
	s := e.c.s
	s.mu.Lock()
	var all []*session
	for _, c := range s.mu.sessions {
		all = append(all, c)
	}
	s.mu.Unlock()
	slices.SortFunc(all, func(a, b *session) int { return compareU(uint64(a.id), uint64(b.id)) })
	var out [][]any
	for _, c := range all {
		host, port := peerName(c.conn.RemoteAddr())
		var addr any
		if host != "" {
			addr = host
		}
		c.mu.Lock()
		query := c.query
		state := "idle"
		asked := c.asked
		if c.cancel != nil {
			state = "active"
		}
		c.mu.Unlock()
		out = append(out, []any{int64(15000), "postgres", int64(c.id), int64(c.id), int64(10), c.user, c.app(), addr, nil, port, c.began, asked, state, query})
	}
	return out, nil
}

func authid(e *env, _ []any) ([][]any, error) {
	if !e.c.sysadmin {
		return nil, sql.Errorf("42501", "permission denied for relation pg_authid")
	}
	var out [][]any
	for _, r := range e.c.s.db.Roles() {
		unlessOff := func(option string) bool { on, given := r.Options[option]; return on || !given }
		out = append(out, []any{r.Name, r.Password, unlessOff("login"), r.IsInitial || r.Replicates, r.SysAdmin || r.IsInitial,
			oidOf(r.Name), unlessOff("inherit"), r.Options["createdb"], r.Options["createrole"]})
	}
	return out, nil
}

func roles(e *env, _ []any) ([][]any, error) {
	var out [][]any
	for _, r := range e.c.s.db.Roles() {
		out = append(out, []any{r.Name, r.Name, true, r.SysAdmin || r.IsInitial, r.IsInitial || r.Replicates})
	}
	return out, nil
}

func tables(e *env, _ []any) ([][]any, error) {
	var out [][]any
	for _, n := range e.c.s.db.Tables() {
		if n == globalConfig {
			continue
		}
		out = append(out, []any{"public", n})
	}
	return out, nil
}

// pgSettings lists the parameters as the real server does, with numbers in the parameter's unit and
// the unit in a separate column.
func pgSettings(e *env, _ []any) ([][]any, error) {
	var out [][]any
	seen := map[string]bool{}
	bare := func(p conf.Param, text string) string {
		if v, err := p.Parse(text); err == nil && p.Kind == conf.KindInt {
			return strconv.FormatInt(v.Int(), 10)
		} else if err == nil && p.Kind == conf.KindBool {
			return onOff(v.Bool())
		}
		return text
	}
	row := func(p conf.Param, context string) {
		seen[p.Name] = true
		var unit any
		if p.Kind == conf.KindInt {
			unit = p.Unit.String()
		}
		kind := p.Kind.String()
		value := bare(p, e.c.show(p.Name))
		boot := bare(p, p.Default)
		if p.Kind == conf.KindText {
			kind = "string"
		}
		source := "default"
		if e.c.s.cfg.isSet(p.Name) {
			source = "configuration file"
		}
		out = append(out, []any{p.Name, value, unit, context, kind, source, boot, value})
	}
	for p := range conf.Params() {
		context := "sighup"
		switch p.Apply {
		case conf.ApplyRestart:
			context = "postmaster"
		case conf.ApplySession:
			context = "user"
		}
		row(p, context)
	}
	for n, value := range defaults {
		if !seen[n] {
			row(conf.Param{Name: n, Kind: conf.KindText, Default: value}, "user")
		}
	}
	// If these parameters are not set, the server derives them from the node name (syslogger.cpp:
	// init_instr_log_directory).
	for _, n := range []string{"asp_log", "perf", "query_log"} {
		if name := n + "_directory"; !e.c.s.cfg.isSet(name) {
			seen[name] = true
			out = append(out, []any{name, "pg_" + n + "/" + e.c.s.cfg.text("pgxc_node_name"), nil, "postmaster", "string", "default", "", ""})
		}
	}
	for _, n := range e.c.s.cfg.names() { // the real server lists all parameters, set or not
		if !seen[n] {
			row(conf.Param{Name: n, Kind: conf.KindText}, "user")
		}
	}
	slices.SortFunc(out, func(a, b []any) int { return strings.Compare(a[0].(string), b[0].(string)) })
	return out, nil
}
