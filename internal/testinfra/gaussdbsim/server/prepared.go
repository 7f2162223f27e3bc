// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"errors"
	"os"
	"strconv"
	"strings"
	"time"
)

// PreparedInWAL is a file in the data directory that contains a number of prepared transactions. If
// max_prepared_transactions is lower, the server fails shortly after each start, as a real standby
// does when it replays them.
const PreparedInWAL = "simulated_prepared_transactions"

func (s *Server) replayPrepared() {
	const replayTime = 700 * time.Millisecond
	text, _ := os.ReadFile(s.dir.Path(PreparedInWAL)) // usually absent
	if n, err := strconv.Atoi(strings.TrimSpace(string(text))); err == nil && n > s.cfg.int("max_prepared_transactions") {
		time.AfterFunc(replayTime, func() { s.must(errors.New("FATAL:  maximum number of prepared transactions reached")) })
	}
}
