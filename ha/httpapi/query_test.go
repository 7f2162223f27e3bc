// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/httpapi"
)

func TestDryRunReturnsThePlan(t *testing.T) {
	inLab(t, 3, nil, func(l *lab) {
		before, to := l.status(), l.standby()
		var plan ha.Plan
		got := l.ask(to, operatorToken, http.MethodPost, orders+"/orders?dryRun=true", `{"kind": "switchover", "to": "`+string(to)+`"}`, &plan)
		if got != http.StatusOK || plan.Target != to || len(plan.Steps) == 0 {
			l.Errorf("dry run = %d, %+v; want 200 and steps that promote %s", got, plan, to)
		}
		if after := l.status(); after.Term != before.Term || after.Request != nil {
			l.Errorf("a dry run switched over: %+v", after)
		}
		if got := l.ask(to, operatorToken, http.MethodPost, orders+"/orders?dryRun=false", `{"kind": "pause", "reason": "test"}`, nil); got != http.StatusOK || l.status().Pause == nil {
			l.Errorf("dryRun=false: %d", got)
		}
	})
}

func TestChangesRejectWhatTheyDoNotUnderstand(t *testing.T) {
	inLab(t, 1, nil, func(l *lab) {
		const pause, settings = `{"kind": "pause", "reason": "test"}`, `{"maxLag": "1 MiB"}`
		rejected := func(token, method, path, body, want string) {
			l.Helper()
			var e httpapi.Error
			if got := l.ask("m1", token, method, path, body, &e); got != http.StatusBadRequest || !strings.Contains(e.Message, want) {
				l.Errorf("%s %s %s: %d %q, want 400 %q", method, path, body, got, e.Message, want)
			}
		}
		for query, want := range map[string]string{
			"dry_run=true": "unknown", "dryrun=true": "unknown", "dryRun=true&force=1": "unknown", "=true": "unknown",
			"dryRun=false&dryRun=true": "2 times", "dryRun": "invalid value", "dryRun=": "invalid value", "dryRun=1": "invalid value",
			"dryRun=true;x": "cannot parse", "dryRun=%zz": "cannot parse",
		} {
			rejected(operatorToken, http.MethodPost, orders+"/orders?"+query, pause, want)
			rejected(operatorToken, http.MethodPatch, orders+"/settings?"+query, settings, want)
		}
		rejected(operatorToken, http.MethodPost, orders+"/orders?reason=x", pause, "unknown")
		rejected(memberToken, http.MethodPost, "/api/v1/member/pledge?dryRun=true", "{}", "unknown")
		rejected(operatorToken, http.MethodPost, orders+"/orders", `{"kind": "resume", "Kind": "pause", "reason": "test"}`, "twice")
		rejected(operatorToken, http.MethodPatch, orders+"/settings", `{"durability": {"k": 1, "k": 0}}`, "twice")
		rejected(operatorToken, http.MethodPatch, orders+"/settings", `{"maxLagg": null}`, "maxLagg")
		rejected(operatorToken, http.MethodPatch, orders+"/settings", `{"durability": {"kk": null}}`, "kk")
		if s := l.status(); s.Pause != nil || s.Settings.MaxLag == ha.MiB {
			l.Errorf("a rejected request changed the cluster: %+v", s)
		}
		if got := l.ask("m1", operatorToken, http.MethodPatch, orders+"/settings", `{"durability": {"k": null, "quorum": null, "degrade": null}, "failBack": null}`, nil); got != http.StatusOK {
			l.Errorf("null for nested settings: %d", got)
		}
	})
}
