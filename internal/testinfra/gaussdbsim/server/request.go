// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/datadir"
)

// requests reads the files that gs_ctl writes before it sends SIGUSR1
// (xlog.cpp: Check*Signal).
func (s *Server) requests() {
	if s.dcf != nil && s.dcf.requests() {
		return
	}
	if s.dms != nil {
		_, ok := s.dir.Take(datadir.Switchover)
		s.dms.requests(ok)
		return
	}
	if _, ok := s.dir.Take(datadir.Failover); ok {
		s.failover()
	}
	if b, ok := s.dir.Take(datadir.Switchover); ok {
		s.demand(datadir.ReadInt32(b))
	}
	if _, ok := s.dir.Take(datadir.SwitchoverTimeout); ok {
		s.undemand()
	}
	for name, mode := range map[string]opengauss.ServerMode{
		datadir.NotifyPrimary: opengauss.ModePrimary, datadir.NotifyStandby: opengauss.ModeStandby, datadir.NotifyCascade: opengauss.ModeCascade,
	} {
		if _, ok := s.dir.Take(name); ok {
			s.notify(mode)
		}
	}
	if _, ok := s.dir.Take(datadir.FinishRedo); ok {
		s.out.printf("finish redo: nothing is missing")
	}
}

// failover promotes a standby without consulting its upstream.
func (s *Server) failover() {
	s.mu.Lock()
	mode := s.mu.mode
	ph := s.mu.phase
	isMain := s.mu.main && s.mu.mode == opengauss.ModeStandby
	s.mu.Unlock()
	if isMain {
		s.out.printf("Instance can't be promoted in hadr_main_standby mode")
		return
	}
	if s.dcf != nil || mode != opengauss.ModeStandby && mode != opengauss.ModeCascade || ph != steady && ph != waitPromoting {
		s.out.printf("failover request ignored in mode %s", mode)
		return
	}
	term := s.takeTerm() // kept in memory even if the promotion fails
	if s.promotes {
		return
	}
	if text, ok := s.dir.Take(SlowPromotion); ok {
		s.promotes = true
		pause, err := time.ParseDuration(strings.TrimSpace(string(text)))
		s.must(err)
		s.out.printf("promotion in term %d begins in %v", term, pause)
		s.tasks.Go(func() {
			select {
			case <-time.After(pause):
				s.post(func() { s.promotes = false; s.promote() })
			case <-s.ctx.Done():
			}
		})
		return
	}
	s.promote()
}

// SlowPromotion is a file in the data directory that contains a duration. It delays the next
// promotion by that duration, as if a lot of WAL had to be applied.
const SlowPromotion = "simulated_slow_promotion"

// reload handles SIGHUP. The reload is ignored if the configuration file is locked or contains an
// error.
func (s *Server) reload() {
	if err := s.cfg.reload(); err != nil {
		s.out.printf("the configuration was not reloaded: %v", err)
		return
	}
	s.out.printf("received SIGHUP, reloading configuration files")
	s.mu.Lock()
	mode := s.mu.mode
	s.mu.Unlock()
	if mode == opengauss.ModeNormal && len(s.cfg.channels()) > 0 || s.alone(mode) != mode {
		s.must(s.enter(opengauss.ModePrimary))
	}
	s.wake()
	s.resync()
	s.wakeSenders()
	s.save()
}
