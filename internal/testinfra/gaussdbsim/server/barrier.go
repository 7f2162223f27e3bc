// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"context"
	"encoding/json"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/sql"
)

// This file simulates the planned switchover between two clusters (streaming disaster recovery).
// The old primary is started with a file in its data directory that makes transactions read-only by
// default. It then writes a barrier to its WAL, after which the process can write nothing more.
// Finally, the old primary and the main standby confirm that the standby has all WAL.

// maintenanceFile makes transactions read-only by default if it exists at startup. The misspelled
// name comes from openGauss.
const maintenanceFile = "cluster_maintance"

// kindBarrier is the kind of the WAL record that marks a switchover barrier.
const kindBarrier = 'b'

// parting is a server's progress in a switchover between clusters. A restart resets it.
type parting struct {
	barrier uint64 // end of the last barrier in the WAL
	marked  bool   // gs_streaming_dr_get_switchover_barrier() has been called on this main standby
	agreed  bool   // the WAL ends at the same position on the primary and the main standby
}

// putBarrier implements gs_streaming_dr_in_switchover(). It never releases the writer lock, so a
// second call hangs like any other write.
func putBarrier(e *env, _ []any) ([][]any, error) {
	s := e.c.s
	if !s.maintained || s.inRecovery() {
		return [][]any{{false}}, nil
	}
	select {
	case <-s.writer:
	case <-e.ctx.Done():
		return nil, context.Cause(e.ctx)
	}
	if err := s.record(s.takeTerm(), kindBarrier); err != nil {
		return nil, err
	}
	s.mu.Lock()
	s.mu.parting.barrier = s.log.End().LSN
	s.mu.Unlock()
	s.resync()
	e.c.notice("WARNING", "01000", "LWLock HadrSwitchoverLock is held when commit transaction")
	return [][]any{{true}}, nil
}

// askTruncation implements gs_streaming_dr_service_truncation_check(). It queries the main standby,
// and reports whether an earlier query was answered.
func askTruncation(e *env, _ []any) ([][]any, error) {
	s := e.c.s
	s.mu.Lock()
	p, all := s.mu.parting, s.sendersLocked()
	primary := s.mu.mode == opengauss.ModePrimary
	s.mu.Unlock()
	if !s.maintained || !primary || p.barrier == 0 {
		return [][]any{{false}}, nil
	}
	for _, snd := range all {
		if strings.HasPrefix(snd.name, hadrPrefix) && !p.agreed {
			_ = snd.send(FrameBarrier, Position{LSN: p.barrier}) // the next call retries
		}
	}
	return [][]any{{p.agreed}}, nil
}

// hasBarrier implements gs_streaming_dr_get_switchover_barrier(). On a main standby, the first call
// only enables replies to the primary's barrier queries.
func hasBarrier(e *env, _ []any) ([][]any, error) {
	s := e.c.s
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.isMainLocked() {
		return [][]any{{s.mu.parting.barrier != 0 && s.mu.parting.barrier == s.replayAt.Load()}}, nil
	}
	s.mu.parting.marked = true
	return [][]any{{s.mu.parting.agreed}}, nil
}

// agree sends a main standby's response to the primary's barrier.
func (r *receiver) agree(body []byte) error {
	var p Position
	if err := json.Unmarshal(body, &p); err != nil {
		return err
	}
	s := r.s
	s.mu.Lock()
	t := &s.mu.parting
	has := t.marked && t.barrier == p.LSN && s.log.Flushed() == p.LSN && s.replayAt.Load() == p.LSN
	t.agreed = t.agreed || has
	conn := r.conn
	s.mu.Unlock()
	if !has {
		return nil
	}
	return WriteFrame(conn, FrameBarrier, p)
}

// lagFields are the columns of gs_hadr_local_rto_and_rpo_stat(). The view in dbe_perf lacks the
// four middle columns.
const (
	lagNames = "hadr_sender_node_name hadr_receiver_node_name "
	lagPeers = "source_ip source_port:int4 dest_ip dest_port:int4 "
	lagTimes = "current_rto:int8 target_rto:int8 current_rpo:int8 target_rpo:int8 rto_sleep_time:int8 rpo_sleep_time:int8"
)

// lagOf returns a function that produces one row per main standby. The reported lag is the time
// since that standby was last fully caught up.
func lagOf(withPeers bool) func(e *env, _ []any) ([][]any, error) {
	return func(e *env, _ []any) ([][]any, error) {
		s := e.c.s
		target := func(name string) int64 { return int64(s.cfg.int(name)) }
		var out [][]any
		for _, r := range s.senderRows() {
			if !strings.HasPrefix(r.name, hadrPrefix) {
				continue
			}
			s.mu.Lock()
			behind := int64(0)
			if r.ack.Flush < s.log.Flushed() {
				behind = int64(time.Since(r.sender.whole) / time.Second)
			}
			s.mu.Unlock()
			row := []any{s.cfg.nodeName(), r.name}
			if withPeers {
				lhost, lport := peerName(r.conn.LocalAddr())
				rhost, rport := peerName(r.conn.RemoteAddr())
				row = append(row, lhost, lport, rhost, rport)
			}
			out = append(out, append(row, behind, target("hadr_recovery_time_target"), behind, target("hadr_recovery_point_target"), int64(0), int64(0)))
		}
		return out, nil
	}
}

func distributedOnly(*env, []any) ([][]any, error) {
	return nil, sql.Errorf(sql.CodeUnsupported, "unsupported view in single node mode.")
}

// recoveryFunctions returns the functions for streaming disaster recovery.
func recoveryFunctions(add func(name, fields string, args int, rows func(*env, []any) ([][]any, error))) {
	for name, rows := range map[string]func(*env, []any) ([][]any, error){
		"gs_streaming_dr_in_switchover":            putBarrier,
		"gs_streaming_dr_service_truncation_check": askTruncation,
		"gs_streaming_dr_get_switchover_barrier":   hasBarrier,
		"gs_hadr_in_recovery":                      one(func(*Server) []any { return []any{true} }), // a primary also reports true
		"gs_hadr_has_barrier_creator":              one(func(*Server) []any { return []any{false} }),
		"gs_hadr_remote_rto_and_rpo_stat":          distributedOnly,
	} {
		add(name, name+":bool", 0, rows)
	}
	add("gs_hadr_local_rto_and_rpo_stat", lagNames+lagPeers+lagTimes, 0, lagOf(true))
}
