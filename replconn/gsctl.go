// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package replconn

// gsCtlMaxLen is the maximum number of bytes that gs_ctl reads from a value (MAX_VALUE_LEN - 1 in
// tool_common.h).
const gsCtlMaxLen = 1023

// ParseGsCtl parses a value as gs_ctl does when it searches for a server to build from or receives
// a connection string with -C (ParseReplConnInfo and BuildCheckReplChannel in
// bin/pg_ctl/pg_build.cpp, commit 7e1fc94a). gs_ctl differs from the server as follows:
//   - It skips invalid channels, and fails only if all are invalid.
//   - It keeps the last of several channels, but the flags, node ID and UWAL
//     port of earlier channels remain set.
//   - It exits if any host, local or remote, has 64 bytes or more.
//   - It ignores heartbeat ports and reads at most 1023 bytes.
//
// gs_ctl unconditionally strips the first and last character of the value in postgresql.conf, so
// the value must be quoted there.
func ParseGsCtl(text string) Reading {
	s := newScanner(text[:min(len(text), gsCtlMaxLen)])
	if s.blank() {
		return Reading{}
	}
	valid := 0
	first := Reading{Outcome: OutcomeRefused}
	for s.next() {
		if key := s.check(); key == "" {
			valid++
		} else if first.Key == "" {
			first.Key, first.Offset = key, s.start
		}
	}
	if valid == 0 {
		return first
	}
	s.rewind()
	// In gs_ctl, the flags, node ID and UWAL port are declared outside the loop. The hosts and
	// ports of each completed iteration overwrite those of the previous one.
	var last, state ServerChannel
	for s.next() {
		outcome, done := s.gsCtlChannel(&state)
		if outcome != OutcomeChannels {
			return Reading{Outcome: outcome, Key: s.failedKey, Offset: s.failedAt}
		}
		if done {
			last = state
		}
	}
	return Reading{Outcome: OutcomeChannels, Channels: []ServerChannel{last}}
}

// gsCtlChannel parses one channel, like one iteration of the parsing loop in gs_ctl. The second
// result is false if gs_ctl would skip the channel.
func (s *scanner) gsCtlChannel(c *ServerChannel) (o Outcome, done bool) {
	c.RemoteUwalHost = ""
	if o, done = s.gsCtlSide(&c.LocalHost, &c.LocalPort, KeyLocalHost, KeyLocalPort); !done {
		return o, false
	}
	if o, done = s.gsCtlSide(&c.RemoteHost, &c.RemotePort, KeyRemoteHost, KeyRemotePort); !done {
		return o, false
	}
	s.number(&c.RemoteNodeID, KeyRemoteNodeID)
	if i := s.find(KeyRemoteUwalHost); i >= 0 && hostBegins(s.buf[i]) {
		if o, c.RemoteUwalHost = s.gsCtlHost(KeyRemoteUwalHost, i, KeyRemoteUwalHost); o != OutcomeChannels {
			return o, false
		}
	}
	s.number(&c.RemoteUwalPort, KeyRemoteUwalPort)
	s.flag(&c.IsCascade, KeyIsCascade)
	s.flag(&c.IsCrossRegion, KeyIsCrossRegion)
	return OutcomeChannels, true
}

func (s *scanner) gsCtlSide(host *string, port *int32, hostKey, portKey string) (o Outcome, ok bool) {
	i := s.find(hostKey)
	if i < 0 || !hostBegins(s.buf[i]) {
		return OutcomeChannels, false
	}
	if o, *host = s.gsCtlHost(hostKey, i, portKey); o != OutcomeChannels {
		return o, false
	}
	if i = s.find(portKey); i < 0 || !isDigit(s.buf[i]) {
		return OutcomeChannels, false
	}
	*port = s.atoi(i)
	return OutcomeChannels, true
}

func (s *scanner) gsCtlHost(key string, i int, stop string) (Outcome, string) {
	text, _, ok := s.hostText(key, i, stop)
	switch {
	case !ok:
		return OutcomeOverrun, ""
	case len(text) >= hostBuffer:
		return OutcomeRaised, ""
	}
	return OutcomeChannels, string(text)
}
