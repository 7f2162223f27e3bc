// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package members

import (
	"errors"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/test/fixture"
)

// TestReadOnlyBelowADiskThreshold uses a threshold that every disk is below. The mode must survive a
// reload, and end when the threshold is removed.
func TestReadOnlyBelowADiskThreshold(t *testing.T) {
	fixture.EachEngine(t, siteWith(quorumMode), func(s *site) {
		primary := s.addRows()
		conn := s.connect()
		original := s.ReadFile(primary.File)
		reload := func(more string) {
			s.Configure(primary, original+more)
			s.Signal(syscall.SIGHUP, primary)
		}
		rejectsWrites := func() bool {
			_, err := conn.Exec(s.Context(), "UPDATE t SET n = n")
			pgErr, ok := errors.AsType[*pgconn.PgError](err)
			return ok && pgErr.Code == "25006"
		}

		reload("disk: {readOnly: 1000000000GiB}\n")
		s.Until("a rejected write", rejectsWrites)
		s.AwaitStatus(s.admin, "both alarms", func(status ha.ClusterStatus) bool {
			return hasAlarm(status, ha.AlarmDiskFull) && hasAlarm(status, ha.AlarmWritesBlocked)
		})
		reload("disk: {readOnly: 1000000000GiB, warning: 1000000000GiB}\n")
		s.awaitAlarm(ha.AlarmDiskLow, true)
		if !rejectsWrites() {
			s.Error("the server accepts writes after a reload, want it read-only")
		}

		reload("")
		s.write(4)
		s.awaitAlarm(ha.AlarmDiskFull, false)
		if now := s.primary(nil, 2); now != primary {
			s.Errorf("the primary is %s, want %s", now, primary)
		}
		s.hasRows(4)
	})
}
