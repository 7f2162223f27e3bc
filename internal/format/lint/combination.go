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

// checkHeartbeatPorts reports a heartbeat on a port that the server opens for SQL.
func (l *Linter) checkHeartbeatPorts(s *server) {
	port, known := s.values().Get("port")
	listen := strings.Fields(strings.ReplaceAll(s.settings["listen_addresses"], ",", " "))
	for _, c := range s.links() {
		listens := slices.ContainsFunc(listen, func(a string) bool {
			return a == "*" || a == c.Local.Host.String() || (a == "0.0.0.0" && addrOf(c.Local).Is4())
		})
		if !known || !listens || int64(c.Local.HeartbeatPort) != port.Int() {
			continue
		}
		l.addOnce(l.setting(s, c.slot.String()).saying(fmt.Sprintf("%s=%s is the server's own port", replconn.KeyLocalHeartbeatPort, port),
			advice{"the server cannot open its heartbeat port",
				"use a free port in every channel of this file, and as remoteheartbeatport on the other members"}))
		s.flawed[c.slot.String()] = true
		return
	}
}
