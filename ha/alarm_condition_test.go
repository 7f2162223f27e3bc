// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

func TestConditionHasNoAdvice(t *testing.T) {
	inLab(t, func(l *lab) {
		l.members(1, func(c *ha.Config) { c.Settings.Durability.K = 1 })
		l.pass(5 * time.Second)
		l.nodes["m1"].Warn(ha.AlarmDiskLow, "3% free; run gausskit explain")
		l.nodes["m1"].Warn("backup-overdue", "no backup since Monday")
		l.pass(5 * time.Second)
		got := map[ha.AlarmCode]string{}
		for _, a := range l.status().ActiveAlarms() {
			got[a.Code] = a.Condition
		}
		for code, want := range map[ha.AlarmCode]string{
			ha.AlarmWritesBlocked: "m1: writes are blocked: commits wait for synchronous standbys",
			ha.AlarmDiskLow:       "m1: one of its volumes is low on free space",
			"backup-overdue":      "m1: no backup since Monday",
		} {
			if got[code] != want {
				l.Errorf("the condition of %s = %q, want %q", code, got[code], want)
			}
		}
	})
}
