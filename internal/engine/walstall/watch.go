// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package walstall

import (
	"fmt"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// Interval is the time between samples.
const Interval = time.Second

// samples is how often a standby must be seen connected and behind, without progress in between.
const samples = 20

// Watch follows the received position of one standby. The zero value is ready to use.
type Watch struct {
	upstream ha.MemberID
	timeline uint32
	position ha.LSN
	stalled  int // number of samples
}

// Sample returns the text of the warning about a member, or "". Reconnections and rejoins do not end the warning.
// Replay is ignored, so a delayed or paused standby gets none.
func (w *Watch) Sample(self ha.MemberID, c *ha.ClusterStatus) string {
	s := statusOf(self, c)
	// While the warning is raised, the manager reports the member as not streaming.
	connected := s.Streaming || (w.stalled >= samples && s.Upstream != "" && s.Timeline != 0)
	if connected && (s.Upstream != w.upstream || s.Timeline != w.timeline || s.LSN > w.position) {
		*w = Watch{upstream: s.Upstream, timeline: s.Timeline, position: s.LSN}
	}
	streamsWAL := c.Settings.Arbitration == ha.ArbitrationGrant && s.Data == ha.DataPresent && !s.Writable
	switch {
	case !streamsWAL, !w.isBehind(statusOf(w.upstream, c)):
		*w = Watch{}
	case s.Streaming:
		w.position = s.LSN // it is lower after a restart that discarded an incomplete record
		w.stalled++
	}
	if w.stalled < samples {
		return ""
	}
	return fmt.Sprintf("connects to %s, but receives no WAL after %s; check that the network delivers large packets (MTU), and that its disk works",
		w.upstream, w.position)
}

// isBehind reports whether an upstream has WAL that it must be able to send.
func (w *Watch) isBehind(up *ha.MemberStatus) bool {
	sendable := up.LSN
	if up.Role != ha.RolePrimary {
		sendable = up.Applied // a standby sends a new timeline only after it has replayed the switch
	}
	return up.Running && up.Timeline >= w.timeline && sendable > w.position
}

// statusOf returns a member's current status, or an empty one.
func statusOf(name ha.MemberID, c *ha.ClusterStatus) *ha.MemberStatus {
	for i := range c.Members {
		if m := &c.Members[i]; m.Name == name && m.Alive && !m.Stale {
			return &m.Status
		}
	}
	return &ha.MemberStatus{}
}
