// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"context"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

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

func TestHealthyFirstStartLogsNoError(t *testing.T) {
	for _, durability := range []ha.Durability{{K: 1}, {K: 1, Quorum: true}} {
		inLab(t, func(l *lab) {
			core, logs := observer.New(zap.ErrorLevel)
			l.members(3, func(c *ha.Config) {
				c.Settings.Durability, c.Logger = durability, zap.New(core)
				l.engines[c.Name].set(slowCopy)
			})
			l.pass(10 * time.Millisecond) // the members register
			critical := l.watchCritical()
			l.settled(3)
			l.pass(10 * time.Second)
			if logs.Len() > 0 || critical.Load() != nil {
				l.Errorf("%+v: errors %v and critical alarm %+v, want none", durability, logs.All(), critical.Load())
			}
		})
	}
}

func slowCopy(ctx context.Context, call string) error {
	if call == "rejoin" {
		select {
		case <-time.After(30 * time.Second):
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}

func TestMissingFirstStandbyBecomesCritical(t *testing.T) {
	inLab(t, func(l *lab) {
		l.members(1, func(c *ha.Config) { c.Settings.Durability.K = 1 })
		for _, want := range []ha.Severity{ha.SeverityWarning, ha.SeverityCritical} {
			l.pass(65 * time.Second)
			if a, _ := l.status().WritesBlocked(); a.Severity != want {
				l.Errorf("the alarm is %+v, want severity %v", a, want)
			}
		}
	})
}

// TestAdoptedDatabaseWithoutStandbysIsCritical checks the first term of a database that may have clients.
func TestAdoptedDatabaseWithoutStandbysIsCritical(t *testing.T) {
	inLab(t, func(l *lab) {
		server := l.servers.Server("m1")
		if err := server.Init(l.Context()); err != nil {
			l.Fatal(err)
		}
		if err := server.Start(l.Context(), ha.StartSpec{Mode: ha.StartPrimary}); err != nil {
			l.Fatal(err)
		}
		l.members(1, func(c *ha.Config) { c.Settings.Durability.K = 1 })
		l.pass(30 * time.Second)
		if a, _ := l.status().WritesBlocked(); a.Code != ha.AlarmWritesBlocked || a.Severity != ha.SeverityCritical {
			l.Errorf("the alarm is %+v, want a critical writes-blocked", a)
		}
	})
}
