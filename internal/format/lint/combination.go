// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lint

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/format/startcheck"
	"github.com/gausskit/gausskit/replconn"
)

// values returns the server's settings. A file outside a data directory may be an excerpt, so the
// parameters that it omits are unknown.
func (s *server) values() startcheck.Values {
	inDataDir := filepath.Base(s.path) == "postgresql.conf" && exists(filepath.Join(filepath.Dir(s.path), "PG_VERSION"))
	return startcheck.Values{Settings: s.settings, Complete: inDataDir && len(s.flawed) == 0}
}

// checkCombinations reports valid values that do not work together.
func (l *Linter) checkCombinations(s *server) {
	values := s.values()
	for _, c := range values.Conflicts() {
		s.flawed[c.Name] = true
		l.addOnce(l.setting(s, c.Name).saying(c.Problem, advice{noStart, "set " + c.Name + " = " + c.Value}))
	}
	l.checkMemoryLimit(s, values)
}

// checkMemoryLimit warns if the buffers leave too little of max_process_memory (memprot.cpp:
// gs_memprot_init). Other shared memory counts too, but its size is unknown here.
func (l *Linter) checkMemoryLimit(s *server, values startcheck.Values) {
	const name, gigabyte = "max_process_memory", 1 << 30
	limit, known := values.Get(name)
	if enabled, given := values.Get("enable_memory_limit"); !known || (given && !enabled.Bool()) {
		return
	}
	shared, _ := values.Get("shared_buffers")
	columns, _ := values.Get("cstore_buffers")
	if need := shared.Bytes() + columns.Bytes() + 2*gigabyte; limit.Bytes() < need {
		f := l.setting(s, name).saying(limit.String()+" leaves less than 2GB beside shared_buffers and cstore_buffers",
			advice{"the server runs without a memory limit", fmt.Sprintf("set %s = %dGB, or reduce the buffers", name, need/gigabyte+2)})
		f.Warning = true
		l.addOnce(f)
	}
}

// checkStandbyLimits reports limits that leave no room for the standbys to which the server has channels.
// Each needs a sender and a slot.
func (l *Linter) checkStandbyLimits(s *server) {
	standbys := map[replconn.Endpoint]bool{}
	for _, c := range s.links() {
		if !c.slot.IsCrossCluster() && !c.IsCascade.Bool() && !c.IsCrossRegion.Bool() {
			standbys[c.Remote] = true
		}
	}
	for _, name := range []string{"max_wal_senders", "max_replication_slots"} {
		limit, known := s.values().Get(name)
		if known && !s.usesDCF() && limit.Int() < int64(len(standbys)) {
			s.flawed[name] = true
			l.addOnce(l.setting(s, name).saying(fmt.Sprintf("%s is lower than the number of standbys, %d", limit, len(standbys)),
				advice{"while this member is the primary, not all standbys can replicate from it", fmt.Sprintf("set %s = %d", name, max(8, len(standbys)))}))
		}
	}
}

// checkHeartbeatPorts reports a heartbeat on a port that the server opens for SQL: port, and the next one.
func (l *Linter) checkHeartbeatPorts(s *server) {
	port, known := s.values().Get("port")
	listen := strings.Fields(strings.ReplaceAll(s.settings["listen_addresses"], ",", " "))
	for _, c := range s.links() {
		listens := slices.ContainsFunc(listen, func(a string) bool {
			return a == "*" || a == c.Local.Host.String() || (a == "0.0.0.0" && addrOf(c.Local).Is4())
		})
		what, taken := map[int64]string{0: "the server's own port", 1: "port + 1, which the server opens too"}[int64(c.Local.HeartbeatPort)-port.Int()]
		if !known || !listens || !taken {
			continue
		}
		l.addOnce(l.setting(s, c.slot.String()).saying(fmt.Sprintf("%s=%d is %s", replconn.KeyLocalHeartbeatPort, c.Local.HeartbeatPort, what),
			advice{"the server cannot open its heartbeat port",
				"use a free port in every channel of this file, and as remoteheartbeatport on the other members"}))
		s.flawed[c.slot.String()] = true
		return
	}
}
