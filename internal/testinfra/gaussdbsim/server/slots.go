// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/sql"
)

// slots returns a slot for each standby that the server has served. WAL is never removed, so slots
// retain nothing.
func slots(e *env, _ []any) ([][]any, error) {
	s := e.c.s
	s.mu.Lock()
	defer s.mu.Unlock()
	var out [][]any
	for _, n := range slices.Sorted(maps.Keys(s.mu.lag)) {
		out = append(out, []any{n, "", "physical", int64(0), nil, s.hasSenderLocked(n), nil, nil, lsnText(s.mu.lag[n]), false, nil})
	}
	return out, nil
}

// bareSlots is like slots without the database name.
func bareSlots(e *env, args []any) ([][]any, error) {
	const database = 4
	out, err := slots(e, args)
	for i := range out {
		out[i] = slices.Delete(out[i], database, database+1)
	}
	return out, err
}

// slotOf returns the name of a standby's slot. A main standby that connects as hadr_dn_6001 has the
// slot dn_6001_hadr.
func slotOf(standby string) string {
	if name, ok := strings.CutPrefix(standby, hadrPrefix); ok {
		return name + "_hadr"
	}
	return standby
}

func (s *Server) hasSenderLocked(name string) bool {
	for snd := range s.mu.senders {
		if slotOf(snd.name) == name {
			return true
		}
	}
	return false
}

func dropSlot(e *env, args []any) ([][]any, error) {
	name, _ := args[0].(string)
	s := e.c.s
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, ok := s.mu.lag[name]; !ok {
		return nil, sql.Errorf(sql.CodeNoObject, "replication slot \"%s\" does not exist", name)
	}
	if s.hasSenderLocked(name) { // dropping an active physical slot is not an error (slot.cpp: ReplicationSlotAcquire)
		e.c.notice("WARNING", "55006", "replication slot \""+name+"\" is already active")
	}
	delete(s.mu.lag, name)
	return [][]any{{""}}, nil
}

const redoFields = "node_name redo_start_ptr:int8 redo_start_time:int8 redo_done_time:int8 curr_time:int8 min_recovery_point:int8 " +
	"read_ptr:int8 last_replayed_read_ptr:int8 recovery_done_ptr:int8 read_xlog_io_counter:int8 read_xlog_io_total_dur:int8 " +
	"read_data_io_counter:int8 read_data_io_total_dur:int8 write_data_io_counter:int8 write_data_io_total_dur:int8 " +
	"process_pending_counter:int8 process_pending_total_dur:int8 apply_counter:int8 apply_total_dur:int8 speed:int8 " +
	"local_max_ptr:int8 primary_flush_ptr:int8 worker_info"

// redoStat reports positions only, no times or counts.
func redoStat(s *Server) []any {
	start, zero := int64(s.log.Base()), int64(0)
	began := s.started.Sub(time.Date(2000, time.January, 1, 0, 0, 0, 0, time.UTC)).Microseconds()
	row := func(done, consistent, read, applied, caught, received, written int64) []any {
		return []any{s.cfg.text("pgxc_node_name"), start, began, done, int64(1), consistent, read, applied, caught,
			zero, zero, zero, zero, zero, zero, zero, zero, zero, zero, zero, received, written, "no redo worker  "}
	}
	if !s.inRecovery() {
		return row(0, 0, start, 0, 0, 0, int64(s.log.Flushed()))
	}
	at := int64(s.replayAt.Load())
	return row(began, start, at, at, start, int64(s.log.End().LSN), 0)
}

// recoveryStatus reports a recovery time of zero for every standby, because WAL is applied
// immediately.
func recoveryStatus(e *env, _ []any) ([][]any, error) {
	s := e.c.s
	var out [][]any
	for _, r := range s.senderRows() {
		if r.sender.state == opengauss.SenderBackup {
			continue
		}
		lhost, lport := peerName(r.conn.LocalAddr())
		rhost, rport := peerName(r.conn.RemoteAddr())
		out = append(out, []any{s.cfg.text("pgxc_node_name"), r.name, lhost, lport, rhost, rport, int64(0), int64(0), int64(0)})
	}
	return out, nil
}
