// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/replconn"
)

// In streaming disaster recovery, the main standby is a standby that was started with -M
// hadr_main_standby, or a promoted cascade standby. It has that role only if a channel has
// iscrossregion=true. On shared storage "main standby" has a different meaning, and a reform selects
// the main standby (sharedlog.go).

// hadrPrefix is the name prefix of a main standby's sender. Commits never wait for such a sender.
const hadrPrefix = "hadr_"

// crossesRegions reports whether this server takes part in streaming disaster recovery.
func (c *config) crossesRegions() bool {
	for _, ch := range c.channels() {
		if ch.IsCrossRegion {
			return true
		}
	}
	return false
}

// isMainLocked reports whether this server is a main standby, like the real server's macro
// AM_HADR_WAL_RECEIVER.
func (s *Server) isMainLocked() bool {
	return s.mu.main && s.mu.mode == opengauss.ModeStandby && (s.dms != nil || s.cfg.crossesRegions())
}

// roleLocked returns local_role (wal_get_role_string).
func (s *Server) roleLocked() string {
	if s.isMainLocked() {
		return opengauss.ModeMainStandby.String()
	}
	return s.mu.mode.String()
}

// mayUse reports whether the receiver may use a channel (GetRepConnArray). A main standby uses only
// channels to the other region, and no other server uses those.
func (s *Server) mayUse(ch replconn.ServerChannel) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.cfg.crossesRegions() || s.isMainLocked() == ch.IsCrossRegion
}

// knownAs returns the name under which this server connects to its upstream.
func (s *Server) knownAs() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.dms == nil && s.isMainLocked() {
		return hadrPrefix + s.cfg.nodeName()
	}
	return s.cfg.nodeName()
}
