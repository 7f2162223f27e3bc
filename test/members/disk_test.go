// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package members

import (
	"errors"
	"os"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha"
)

// TestReadOnlyBelowADiskThreshold uses a threshold that every disk is below. The mode must survive a
// reload, and end when the threshold is removed.
func TestReadOnlyBelowADiskThreshold(t *testing.T) {
	s, primary, _ := withRows(t, quorumMode)
	conn, err := s.connect()
	must(t, err)
	defer conn.Close(s.ctx)
	p := s.members[primary]
	original, err := os.ReadFile(p.file)
	must(t, err)
	reload := func(more string) {
		must(t, os.WriteFile(p.file, append(original[:len(original):len(original)], more...), 0o600))
		must(t, p.cmd.Process.Signal(syscall.SIGHUP))
	}
	rejectsWrites := func() bool {
		_, err := conn.Exec(s.ctx, "UPDATE t SET row = row")
		pgErr, ok := errors.AsType[*pgconn.PgError](err)
		return ok && pgErr.Code == "25006"
	}
	raised := func(code ha.AlarmCode) bool {
		for _, a := range s.status().ActiveAlarms() {
			if a.Code == code {
				return true
			}
		}
		return false
	}

	reload("disk: {readOnly: 1000000000GiB}\n")
	s.eventually("a rejected write", rejectsWrites)
	s.eventually("the alarms", func() bool { return raised(ha.AlarmDiskFull) && raised(ha.AlarmWritesBlocked) })
	reload("disk: {readOnly: 1000000000GiB, warning: 1000000000GiB}\n")
	s.eventually("the second reload", func() bool { return raised(ha.AlarmDiskLow) })
	if !rejectsWrites() {
		t.Error("the server accepts writes after a reload, want it read-only")
	}

	reload("")
	s.write(4)
	s.eventually("the end of the alarm", func() bool { return !raised(ha.AlarmDiskFull) })
	if now := s.primary("", 2); now != primary {
		t.Errorf("the primary is %s, want %s", now, primary)
	}
	s.hasRows(4)
}
