// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"context"
	"errors"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

func TestEveryHookCallNamesTheNextPrimary(t *testing.T) {
	inLab(t, func(l *lab) {
		var hook asking
		target := l.other(l.healthy(2, hook.install))
		hook.set(func(_ context.Context, i ha.HookInfo) error {
			if i.To != target {
				l.Errorf("HookInfo.To in phase %v = %q, want %q", i.Phase, i.To, target)
			}
			return nil
		})
		if _, err := l.admin.Switchover(l.Context(), target); err != nil {
			l.Errorf("switchover to %s: %v; want no error", target, err)
		}
	})
}

func TestVetoNamesTheHookOnce(t *testing.T) {
	inLab(t, func(l *lab) {
		var hook asking
		target := l.other(l.healthy(2, hook.install))
		hook.set(func(context.Context, ha.HookInfo) error { return errors.New("change freeze") })
		if answer, _ := l.admin.Switchover(l.Context(), target); answer.Why != "hook: change freeze" {
			l.Errorf("reason for a vetoed switchover = %q, want %q", answer.Why, "hook: change freeze")
		}
	})
}

func TestTermEntryPrintsAsOneLine(t *testing.T) {
	safe := ha.Loss{Kind: ha.LossSafe}
	for want, r := range map[string]ha.Reign{
		"term 4: m2 replaced m1 (failover) on timeline 5, verdict: safe":         {Term: 4, Holder: "m2", Former: "m1", Cause: "failover", Timeline: 5, Loss: safe},
		"term 1: m1 became primary (first primary) on timeline 2, verdict: safe": {Term: 1, Holder: "m1", Cause: "first primary", Timeline: 2, Loss: safe},
	} {
		if got := (ha.TermEntry{Reign: r}).String(); got != want {
			t.Errorf("TermEntry.String() = %q, want %q", got, want)
		}
	}
}
