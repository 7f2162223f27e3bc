// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"os"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// The manager is replaced while the setting is off, so only the run directory shows that a flush is due.
func TestDataIsFlushedWhenFsyncIsOnAgain(t *testing.T) {
	needPostgres(t)
	for _, setting := range []string{"fsync", "full_page_writes"} {
		t.Run(setting, func(t *testing.T) { testFlushAfter(t, setting) })
	}
}

func testFlushAfter(t *testing.T, setting string) {
	ctx := testContext(t)
	m := newCopy(t, tempDir(t), "m1")
	marked := func() bool {
		_, err := os.Stat(m.cfg.DataDir + ".run/unflushed")
		return err == nil
	}
	startWith := func(value string) {
		m.cfg.Parameters["fsync"] = "on"
		m.cfg.Parameters[setting] = value
		m.replaceEngine()
		_, err := m.engine.Claim(ctx)
		testkit.Must(t, err)
		m.start(ctx, t)
	}
	startWith("off")
	eventually(ctx, t, func() bool { return m.observe(ctx, t).Answers && marked() })
	testkit.Must(t, m.engine.Stop(ctx, ha.StopFast))

	startWith("on")
	warns := func() bool {
		w, _ := m.observe(ctx, t).Warnings.Get(ha.AlarmUnsafeSetting)
		return strings.Contains(w.Text, "not on disk yet")
	}
	if !warns() && marked() {
		t.Error("there is no warning, although the flush is due")
	}
	eventually(ctx, t, func() bool { return !warns() && !marked() })
}

func TestStandbyWithoutFsyncRaisesAnAlarm(t *testing.T) {
	needPostgres(t)
	ctx, base := testContext(t), tempDir(t)
	primary, standby := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	primary.cfg.Parameters["fsync"], standby.cfg.Parameters["fsync"] = "on", "off"
	primary.replaceEngine()
	primary.start(ctx, t)
	standby.follow(ctx, t, primary)
	eventually(ctx, t, func() bool {
		w, _ := standby.observe(ctx, t).Warnings.Get(ha.AlarmUnsafeSetting)
		return strings.Contains(w.Text, "fsync is off")
	})
}
