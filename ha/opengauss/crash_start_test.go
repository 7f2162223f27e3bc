// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestStartFailureQuotesOnlyTheLastStart(t *testing.T) {
	m := newMembers(t, 1)[0]
	collector := filepath.Join(m.cfg.DataDir, "pg_log", "postgresql-1.log")
	noError(t, os.MkdirAll(filepath.Dir(collector), 0o700), os.MkdirAll(filepath.Dir(m.engine.LogFile()), 0o700))
	noError(t, os.WriteFile(m.engine.LogFile(), []byte("[BACKEND] FATAL:  of an earlier start\n"), 0o600))
	m.engine.NoteStart()
	if got := m.engine.StartFailure(); got != "" {
		t.Errorf("StartFailure() = %q, want nothing from an earlier start", got)
	}
	later := time.Now().Add(time.Second) // the file system's clock is coarse
	noError(t, os.WriteFile(collector, []byte("[BACKEND] FATAL:  No free proc is available\n[BACKEND] LOG:  waiting\n"), 0o600), os.Chtimes(collector, later, later))
	if got := m.engine.StartFailure(); !strings.HasSuffix(got, "FATAL: No free proc is available") {
		t.Errorf("StartFailure() = %q, want the collector's last FATAL line", got)
	}
}
