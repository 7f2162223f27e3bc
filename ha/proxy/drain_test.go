// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package proxy

import (
	"testing"
	"time"
)

func TestOnlySessionsWithoutATransactionAreIdle(t *testing.T) {
	const inTransaction, encrypted = "Z\x00\x00\x00\x05T", "\x17\x03\x03\x00\x01x"
	for name, c := range map[string]struct {
		response             string
		requested, old, want bool
	}{
		"between transactions":           {response: readyForQuery, want: true},
		"in a transaction":               {response: inTransaction},
		"waiting for a result":           {response: readyForQuery, requested: true, old: true},
		"encrypted":                      {response: encrypted},
		"encrypted, and silent for long": {response: encrypted, old: true, want: true},
	} {
		s := &session{began: time.Now().Add(-time.Hour)}
		if s.noteResponse([]byte(c.response)); c.requested {
			s.noteRequest(nil)
		}
		cutoff := s.began
		if c.old {
			cutoff = time.Now().Add(time.Second)
		}
		if got := s.idle(cutoff); got != c.want {
			t.Errorf("%s: idle = %t; want %v", name, got, c.want)
		}
	}
}
