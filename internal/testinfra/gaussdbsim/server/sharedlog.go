// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"errors"

	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/disk"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/xlog"
	"github.com/gausskit/gausskit/replconn"
)

// The log that the servers of a shared storage have in common, and where the main standby of
// one storage gets it from: the primary of another.

// open reads what the volume has of the database in the place of the data directory's.
func (d *sharing) open() error {
	v, err := d.look()
	if err != nil {
		return err
	}
	if v.Control.SystemID == 0 {
		return errors.New("there is no database on the volume")
	}
	d.s.control.SystemID = v.Control.SystemID
	d.s.log, err = xlog.OpenShared(disk.LogDir(d.volume), d.write)
	return err
}

// write is a write of this host to the log.
func (d *sharing) write(do func() error) error {
	var failed error
	err := disk.Write(d.volume, d.id, func(*disk.State) { failed = do() })
	return errors.Join(err, failed)
}

// apply takes over what who leads has written.
func (d *sharing) apply() error {
	s := d.s
	if err := s.log.Refresh(); err != nil {
		return err
	}
	end := s.log.End()
	if end.LSN == s.replayAt.Load() {
		return nil
	}
	if err := s.replay(end.LSN); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mu.term = max(s.mu.term, end.Term)
	s.changedLocked()
	return nil
}

// enter gives the server a role, in the postmaster. Who leads has all of the log before.
func (d *sharing) enter(mode opengauss.ServerMode) error {
	s := d.s
	if d.role() == opengauss.ModePrimary {
		s.mu.Lock()
		s.mu.phase = demoting
		s.changedLocked()
		s.mu.Unlock()
		s.endSessions()
		<-s.writer // nobody writes from here on
		defer func() { s.writer <- struct{}{} }()
	}
	if err := errors.Join(s.leave(), d.apply()); err != nil {
		return err
	}
	isMain := mode == opengauss.ModeMainStandby
	if isMain {
		mode = opengauss.ModeStandby
	}
	s.mu.Lock()
	s.mu.main, s.mu.mode = isMain, mode
	s.mu.Unlock()
	if err := s.enter(mode); err != nil || !d.leads() {
		return err
	}
	state := opengauss.ControlProduction
	if isMain {
		state = opengauss.ControlArchiveRecovery
	}
	return d.saveControl(state)
}

func (d *sharing) leads() bool {
	role := d.role()
	return role == opengauss.ModePrimary || role == opengauss.ModeMainStandby
}

// saveControl is a checkpoint. Only who leads makes one.
func (d *sharing) saveControl(state opengauss.ControlState) error {
	if !d.leads() {
		return nil
	}
	end := d.s.log.End()
	return disk.Write(d.volume, d.id, func(v *disk.State) {
		v.Control.State, v.Control.End, v.Control.Term = string(state), end.LSN, end.Term
	})
}

// upstreams are the channels over which a standby gets the log.
func (s *Server) upstreams() map[int]replconn.ServerChannel {
	if s.dms != nil {
		return s.cfg.channelsOf("cross_cluster_replconninfo")
	}
	return s.cfg.channels()
}

// syncNames says for whom commits wait.
func (s *Server) syncNames() string {
	if !s.cfg.bool("enable_stream_replication") || s.dms != nil && s.cfg.text("ss_disaster_mode") != "stream" {
		return ""
	}
	return s.cfg.text("synchronous_standby_names")
}
