// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"context"
	"fmt"

	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/wal"
)

// alone returns normal (standalone) mode for a primary that has no replication channels. The real
// server does the same in check_and_reset_ha_listen_port.
func (s *Server) alone(mode opengauss.ServerMode) opengauss.ServerMode {
	if mode == opengauss.ModePrimary && s.dcf == nil && s.dms == nil && s.cfg.connections() == 0 {
		return opengauss.ModeNormal
	}
	return mode
}

// enter sets the server's role. The postmaster calls it. When it returns, all work of the previous
// role has stopped.
func (s *Server) enter(mode opengauss.ServerMode) error {
	mode = s.alone(mode)
	if err := s.leave(); err != nil {
		return err
	}
	s.mu.Lock()
	s.mu.mode = mode
	s.mu.phase = steady
	s.mu.rebuild = opengauss.RebuildNone
	s.mu.redoDone = false
	s.mu.role, s.mu.endRole = context.WithCancelCause(s.ctx)
	role := s.mu.role
	if mode == opengauss.ModePrimary || mode == opengauss.ModeNormal {
		s.mu.visible = max(s.mu.visible, s.replayAt.Load())
	}
	if s.dcf == nil && (s.dms == nil || s.mu.main) && (mode == opengauss.ModeStandby || mode == opengauss.ModeCascade) {
		s.mu.receiver = &receiver{s: s, cascade: mode == opengauss.ModeCascade}
		r := s.mu.receiver
		s.roleTasks.Go(func() { r.run(role) })
	}
	s.changedLocked()
	s.mu.Unlock()
	s.out.printf("server mode is now %s", mode)
	s.resync()
	s.save()
	return nil
}

// leave stops the WAL receiver and WAL senders that were started for the current role.
func (s *Server) leave() error {
	s.mu.Lock()
	s.mu.endRole(errRoleEnded)
	for snd := range s.mu.senders {
		snd.conn.Close()
	}
	s.mu.Unlock()
	s.roleTasks.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mu.receiver = nil
	return nil
}

// promote promotes a standby to primary, or a cascade standby to standby.
func (s *Server) promote() {
	s.mu.Lock()
	mode := s.mu.mode
	s.mu.phase = promoting
	s.mu.Unlock()
	s.save()
	switch mode {
	case opengauss.ModeCascade:
		s.mu.Lock()
		s.mu.main = s.cfg.crossesRegions()
		s.mu.Unlock()
		s.must(s.enter(opengauss.ModeStandby))
	case opengauss.ModeStandby:
		s.must(s.leave())
		s.mu.Lock()
		s.mu.promotedAt = s.replayAt.Load()
		s.mu.Unlock()
		term := s.takeTerm()
		s.must(s.record(term, kindTerm))
		s.must(s.enter(opengauss.ModePrimary))
	default:
		s.mu.Lock()
		s.mu.phase = steady
		s.mu.Unlock()
	}
}

// takeTerm returns the term for a new primary. This is the term that gs_ctl wrote, unless the WAL
// has a higher one.
func (s *Server) takeTerm() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mu.term = max(s.mu.term, s.dir.Term())
	return s.mu.term
}

// record appends an empty record and flushes it.
func (s *Server) record(term uint64, kind byte) error {
	r, err := s.log.Append(term, kind, nil)
	if err != nil {
		return err
	}
	s.replayAt.Store(r.End)
	return s.log.Flush(r.End)
}

// must stops the server if err is not nil. Such an error is a disk failure, after which the
// server's state cannot be trusted.
func (s *Server) must(err error) {
	if err != nil {
		s.out.printf("PANIC: %v", err)
		s.cancel(fmt.Errorf("gaussdb: %w", err))
	}
}

// notify handles "gs_ctl notify".
func (s *Server) notify(to opengauss.ServerMode) {
	s.mu.Lock()
	mode, configured := s.mu.mode, len(s.cfg.channels()) > 0
	s.mu.Unlock()
	pending := mode == opengauss.ModePending
	if !pending && !(mode == opengauss.ModeNormal && to == opengauss.ModePrimary && configured) {
		s.out.printf("notify to %s ignored in mode %s", to, mode)
		return
	}
	if to == opengauss.ModePrimary {
		s.must(s.record(s.takeTerm(), kindTerm))
	}
	s.must(s.enter(to))
}

// dbState computes the state that the server reports (get_local_dbstate).
func (s *Server) dbState() (opengauss.DBState, opengauss.Detail) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.dbStateLocked()
}

func (s *Server) dbStateLocked() (opengauss.DBState, opengauss.Detail) {
	detail := opengauss.DetailNormal
	if s.mu.rebuild != opengauss.RebuildNone {
		detail = opengauss.Detail(s.mu.rebuild.String())
	}
	switch s.mu.phase {
	case starting:
		return opengauss.StateStarting, detail
	case demoting:
		return opengauss.StateDemoting, detail
	case waitPromoting:
		return opengauss.StateWaitPromoting, detail
	case promoting:
		return opengauss.StatePromoting, detail
	}
	if s.dcf != nil {
		if s.mu.rebuild != opengauss.RebuildNone {
			return opengauss.StateNeedRepair, detail
		}
		return opengauss.StateNormal, opengauss.DetailNormal
	}
	if s.dms != nil {
		if r := s.mu.receiver; r == nil || r.online {
			return opengauss.StateNormal, opengauss.DetailNormal
		}
		if !s.mu.rebuild.NeedsBuild() {
			detail = opengauss.DetailDisconnected
		}
		return opengauss.StateNeedRepair, detail
	}
	switch s.mu.mode {
	case opengauss.ModeNormal, opengauss.ModePrimary:
		return opengauss.StateNormal, opengauss.DetailNormal
	case opengauss.ModePending:
		return opengauss.StateNeedRepair, opengauss.DetailDisconnected
	}
	r := s.mu.receiver
	switch {
	case s.mu.rebuild != opengauss.RebuildNone:
		return opengauss.StateNeedRepair, detail
	case r == nil || !r.online:
		return opengauss.StateNeedRepair, opengauss.DetailConnecting
	case r.catchup:
		return opengauss.StateCatchup, detail
	}
	return opengauss.StateNormal, detail
}

// save writes gaussdb.state if its content has changed.
func (s *Server) save() {
	s.mu.Lock()
	defer s.mu.Unlock()
	state, _ := s.dbStateLocked()
	f := s.mu.saved
	f.Mode = s.mu.mode
	f.Channels = int32(s.cfg.connections())
	f.Rebuild = s.mu.rebuild
	f.State = stateNumber(state)
	f.Channel = 1
	if r := s.mu.receiver; r != nil && r.channel > 0 {
		f.Channel = int32(r.channel)
	}
	if f == s.mu.saved && f.HasChannel {
		return
	}
	f.HasChannel = true
	if err := s.dir.WriteState(f); err != nil {
		s.out.printf("could not write the state file: %v", err)
		return
	}
	s.mu.saved = f
}

func stateNumber(state opengauss.DBState) int32 {
	for n := int32(0); n < 10; n++ {
		if (opengauss.StateFile{State: n}).DBState() == state {
			return n
		}
	}
	return 0
}

// roleName returns local_role.
func (s *Server) roleName() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.roleLocked()
}

// saveControl writes the control file as a checkpoint does. A standby records only checkpoints that
// it has received in the WAL. Without a new one, it keeps the previous checkpoint.
func (s *Server) saveControl(state opengauss.ControlState) error {
	if s.dms != nil {
		return s.dms.saveControl(state)
	}
	end := s.log.End()
	c := s.control
	now := s.now()
	c.State = state
	c.Modified = now
	c.CheckpointTime = now
	standby := state != opengauss.ControlShutDown && state != opengauss.ControlProduction
	if !standby || end.LSN != s.opened || end.Term > max(s.log.Before(uint64(c.Checkpoint)).Term, 1) {
		c.PriorCheckpoint = c.Checkpoint
		c.Checkpoint = wal.LSN(end.LSN)
		c.Redo = wal.LSN(end.LSN)
	}
	if standby {
		c.MinRecovery = wal.LSN(end.LSN)
	}
	s.control = c
	return s.dir.WriteControl(c)
}
