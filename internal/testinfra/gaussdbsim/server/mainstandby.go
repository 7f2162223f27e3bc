// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/replconn"
)

// The main standby of a streaming disaster recovery is a standby that was started as
// one (-M hadr_main_standby), or was a cascade standby and was promoted. It is one
// only where a channel has iscrossregion=true. That of a shared storage, which a reform
// makes, is another thing (sharedlog.go).

// hadrPrefix begins the name of a main standby's sender, for which no commit waits.
const hadrPrefix = "hadr_"

// crossesRegions reports whether this server is part of such a recovery.
func (c *config) crossesRegions() bool {
	for _, ch := range c.channels() {
		if ch.IsCrossRegion {
			return true
		}
	}
	return false
}

// isMainLocked is AM_HADR_WAL_RECEIVER of the real server.
func (s *Server) isMainLocked() bool {
	return s.mu.main && s.mu.mode == opengauss.ModeStandby && (s.dms != nil || s.cfg.crossesRegions())
}

// roleLocked gives local_role (wal_get_role_string).
func (s *Server) roleLocked() string {
	if s.isMainLocked() {
		return opengauss.ModeMainStandby.String()
	}
	return s.mu.mode.String()
}

// mayUse reports whether the receiver takes a channel (GetRepConnArray): a main
// standby goes to the other region alone, and nobody else does.
func (s *Server) mayUse(ch replconn.ServerChannel) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.cfg.crossesRegions() || s.isMainLocked() == ch.IsCrossRegion
}

// knownAs is what this server calls itself to its upstream.
func (s *Server) knownAs() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.dms == nil && s.isMainLocked() {
		return hadrPrefix + s.cfg.nodeName()
	}
	return s.cfg.nodeName()
}
