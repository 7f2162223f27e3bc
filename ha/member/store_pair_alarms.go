// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"fmt"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/pair"
)

const (
	alarmHostUnreachable ha.AlarmCode = "host-unreachable"
	alarmHostFenced      ha.AlarmCode = "host-fenced"

	// pairGrace is how long the store may lack a majority without an alarm, as when a node restarts.
	pairGrace = 3 * time.Second
)

// pairReports are the methods of [ha.Node] with which a survivor reports.
type pairReports struct {
	warn       func(code ha.AlarmCode, text string)
	setFences  func(bool)
	setTimeout func(time.Duration)
}

// publish updates the alarms and the forecast.
func (s *survivor) publish(r pair.Report) {
	problem := ""
	onlyStarts := r.Alone && r.Wait == 0
	if !r.Works && !onlyStarts && time.Since(s.workedAt) >= pairGrace {
		problem = unreachableText(s.peer, r, s.rank(), s.answer, s.ownOff)
	}
	changed := problem != s.problem
	s.problem = problem
	node := s.reports.Load()
	if node == nil {
		if changed && problem != "" {
			s.log.Error(problem, zap.String("alarm", string(alarmHostUnreachable)))
		}
		return
	}
	node.warn(alarmHostUnreachable, problem)
	fenced := ""
	if r.Works && r.Alone && s.history.isOff(s.peer) {
		fenced = fmt.Sprintf("the host of %s was off and has not rejoined, so the cluster runs on one host; it rejoins by itself once it has power and a link", s.peer)
	}
	node.warn(alarmHostFenced, fenced)
	if r.Works {
		node.setTimeout(s.config().Fence.timeout())
		node.setFences(r.Armed && !s.ownOff)
	}
}

// unreachableText says why a member does not continue without the other host.
func unreachableText(peer ha.MemberID, r pair.Report, rank pair.Rank, answer peerAnswer, ownOff bool) string {
	text := fmt.Sprintf("the store has no majority without %s, ", peer)
	switch {
	case ownOff:
		return text + "and this host's own device reports it as off; check the device, and the entry of this member in fence.hosts"
	case r.Alone:
		return fmt.Sprintf("the store does not start without %s, where an operator may have continued while this host was down; %s", peer, answer.advice())
	case !r.Armed && answer.power == pair.PowerOn:
		return text + "which may have newer data, and may be the primary: its device reports that the host is on; restore the connection, or start that member"
	case !r.Armed:
		return text + "which may have newer data, because this host has not been in contact with it since it started or resumed; " + answer.advice()
	case answer.err != nil:
		return text + "and its device does not confirm that the host is off: " + answer.err.Error()
	case rank == pair.RankPaused:
		return text + "whose host is not powered off during a pause; restore the connection, or power it off"
	case rank == pair.RankUnfit:
		return text + "whose host stays on, because this member would not be promoted; restore the connection"
	case rank == pair.RankUnknown:
		return text + "whose host stays on, because this manager does not know which member is the primary; restore the connection, or power off the standby's host"
	}
	return text + "and its device has not confirmed yet that the host is off"
}

// advice says what the device reports, and what ends the wait of a host that has booted.
func (a peerAnswer) advice() string {
	switch {
	case a.power == pair.PowerOn:
		return "its device reports that the host is on, so restore the connection, start that member, or power that host off"
	case a.power == pair.PowerOff:
		return "its device reports that the host is off, so power it on"
	case a.err != nil:
		return "start that member, or repair its device: " + a.err.Error()
	}
	return "its device has not answered yet"
}
