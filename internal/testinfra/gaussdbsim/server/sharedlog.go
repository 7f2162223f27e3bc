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

// This file implements the WAL that servers on shared storage have in common, and its replication
// from the primary on one storage to the main standby on another.

// open reads the database from the volume instead of the data directory.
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

// write writes to the WAL from this host.
func (d *sharing) write(do func() error) error {
	var failed error
	err := disk.Write(d.volume, d.id, func(*disk.State) { failed = do() })
	return errors.Join(err, failed)
}

// apply applies the WAL that the leader has written.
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

// enter sets the server's role, and runs in the postmaster. A server applies all WAL before it
// becomes the leader.
func (d *sharing) enter(mode opengauss.ServerMode) error {
	s := d.s
	if d.role() == opengauss.ModePrimary {
		s.mu.Lock()
		s.mu.phase = demoting
		s.changedLocked()
		s.mu.Unlock()
		s.endSessions()
		<-s.writer // no writes after this point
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

// saveControl performs a checkpoint, which only the leader does.
func (d *sharing) saveControl(state opengauss.ControlState) error {
	if !d.leads() {
		return nil
	}
	end := d.s.log.End()
	return disk.Write(d.volume, d.id, func(v *disk.State) {
		v.Control.State = string(state)
		v.Control.End = end.LSN
		v.Control.Term = end.Term
	})
}

// upstreams returns the channels over which a standby receives WAL.
func (s *Server) upstreams() map[int]replconn.ServerChannel {
	if s.dms != nil {
		return s.cfg.channelsOf("cross_cluster_replconninfo")
	}
	return s.cfg.channels()
}

// syncNames returns the standbys that commits wait for.
func (s *Server) syncNames() string {
	if !s.cfg.bool("enable_stream_replication") || s.dms != nil && s.cfg.text("ss_disaster_mode") != "stream" {
		return ""
	}
	return s.cfg.text("synchronous_standby_names")
}
