// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"fmt"
	"io"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha"
)

func TestErrorProvesThatAServerResponds(t *testing.T) {
	const pid = 1 << 30
	answer := func(severity, code string) error {
		return fmt.Errorf("senders: %w", &pgconn.PgError{Severity: severity, Code: code})
	}
	for _, tt := range []struct {
		err                       error
		responds, problem, memory bool
	}{
		{answer("ERROR", "YY006"), true, false, true},
		{answer("FATAL", "53200"), true, false, true},
		{answer("ERROR", "XX000"), true, true, false},
		{answer("FATAL", "57P03"), false, false, false},
		{answer("FATAL", "57P01"), false, false, false},
		{answer("PANIC", "58030"), false, false, false},
		{context.DeadlineExceeded, false, false, false},
		{io.ErrUnexpectedEOF, false, false, false},
	} {
		mo := &monitor{instance: &instance{}}
		mo.seen.keep(pid, ha.Observation{Running: true, Answers: true, Writable: true, Role: ha.RolePrimary, LSN: 100})
		o, responds := mo.observeDespite(t.Context(), tt.err, pid, ha.Observation{Answers: true, Writable: true, LSN: 200})
		mo.memory.report(pid, &o)
		_, memory := o.Warnings.Get(alarmMemoryFull)
		if responds != tt.responds || (o.Problem != "") != tt.problem || memory != tt.memory || (responds && (!o.Writable || o.LSN != 200)) {
			t.Errorf("after %v: got %+v, responds %t; want %+v", tt.err, o, responds, tt)
		}
	}
}
