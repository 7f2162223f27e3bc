// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/httpapi"
)

const orders = "/api/v1/clusters/orders"

// TestSwitchoverByHTTP requests a plan and then the same switchover. The records and the log must
// name the requester.
func TestSwitchoverByHTTP(t *testing.T) {
	inLab(t, 3, nil, func(l *lab) {
		old, to := l.status().Primary, l.standby()
		order := fmt.Sprintf(`{"kind": "switchover", "to": %q, "reason": "new kernel"`, to)
		var plan ha.Plan
		if got := l.ask(to, readerToken, http.MethodPost, orders+"/plans", order+"}", &plan); got != http.StatusOK || plan.Refused != "" || plan.Target != to || len(plan.Steps) == 0 {
			l.Fatalf("POST /plans = %d, %+v; want 200 and steps that promote %s", got, plan, to)
		}
		var result httpapi.OrderResult
		got := l.ask(old, operatorToken, http.MethodPost, orders+"/orders", order+fmt.Sprintf(`, "state": %q}`, plan.State), &result)
		if got != http.StatusOK || !result.Done || result.Answer.Code != ha.AnswerDone || result.Answer.Primary != to {
			l.Fatalf("POST /orders = %d, %+v; want 200 and a completed switchover to %s", got, result, to)
		}
		var again httpapi.OrderResult
		if got := l.ask(old, readerToken, http.MethodGet, orders+"/orders/"+result.ID, "", &again); got != http.StatusOK || *again.Answer != *result.Answer {
			l.Errorf("GET of the completed request = %d, %+v; want 200 and the same answer, %+v", got, again, *result.Answer)
		}
		var stale httpapi.Error
		if got := l.ask(old, operatorToken, http.MethodPost, orders+"/orders", order+fmt.Sprintf(`, "state": %q}`, plan.State), &stale); got != http.StatusConflict || stale.Code != httpapi.CodeStale {
			l.Errorf("an old plan: %d, %+v; want StatusConflict and stale.Code = CodeStale", got, stale)
		}
		if r := l.status().Reign; r.Actor != "anna" || r.Why != "new kernel" {
			l.Errorf("the record says %+v; want r.Actor = \"anna\" and r.Why = \"new kernel\"", r)
		}
		for _, line := range []string{"operation requested", "operation completed"} {
			entries := l.log.FilterMessage(line).All()
			if len(entries) != 1 || entries[0].ContextMap()["client"] != "anna" || entries[0].ContextMap()["from"] == "" || entries[0].ContextMap()["cluster"] != "orders" {
				l.Errorf("log lines %q: %+v", line, entries)
			}
		}
		var history []ha.TermEntry
		if l.ask(to, readerToken, http.MethodGet, orders+"/history", "", &history); len(history) != 2 || history[1].Holder != to {
			l.Errorf("history %+v; want two terms, the second of %s", history, to)
		}
	})
}

// TestRefusalListsTheReasonForEachMember verifies that the response includes the reason for each member.
func TestRefusalListsTheReasonForEachMember(t *testing.T) {
	inLab(t, 2, nil, func(l *lab) {
		primary := l.status().Primary
		var e httpapi.Error
		got := l.ask(primary, operatorToken, http.MethodPost, orders+"/orders", fmt.Sprintf(`{"kind": "switchover", "to": %q}`, primary), &e)
		if got != http.StatusConflict || e.Code != httpapi.CodeRefused || !strings.Contains(e.Message, "is the primary") || e.Do == "" || len(e.Verdicts) != 2 {
			l.Errorf("switchover to the primary = %d, %+v; want 409, CodeRefused with the reason, advice and 2 verdicts", got, e)
		}
		if l.log.FilterMessage("operation did not complete").Len() != 1 {
			l.Error("the refusal is not in the log")
		}
	})
}

// TestLongRunningRequest verifies that an operation continues after the caller's wait expires, and
// that its result can be fetched later.
func TestLongRunningRequest(t *testing.T) {
	inLab(t, 2, func(c *httpapi.Config) { c.OrderWait = time.Millisecond }, func(l *lab) {
		var result httpapi.OrderResult
		primary := l.status().Primary
		hold := l.hold()
		got := l.ask(primary, operatorToken, http.MethodPost, orders+"/orders", `{"kind": "switchover"}`, &result)
		if got != http.StatusAccepted || result.Done || result.ID == "" {
			l.Fatalf("blocked switchover = %d, %+v; want 202 and the ID of an unfinished request", got, result)
		}
		close(hold)
		l.eventually("the answer", func() bool {
			var later httpapi.OrderResult
			return l.ask(primary, readerToken, http.MethodGet, orders+"/orders/"+result.ID, "", &later) == http.StatusOK && later.Answer.Code == ha.AnswerDone
		})
	})
}

// TestSettingsByHTTP verifies that settings are patched according to RFC 7396 and validated as in
// Admin.SetConfig.
func TestSettingsByHTTP(t *testing.T) {
	inLab(t, 3, nil, func(l *lab) {
		m := l.status().Primary
		change := func(query, patch string, into any) int {
			return l.ask(m, operatorToken, http.MethodPatch, orders+"/settings"+query, patch, into)
		}
		var plan ha.Plan
		if got := change("?dryRun=true", `{"ttl": "8s"}`, &plan); got != http.StatusOK || fmt.Sprint(plan.Steps) != "[ttl: 5s -> 8s margin: 1s -> 1.6s heartbeat: 1.666666666s -> 2.666666666s storeLimit: 1s -> 1.6s stopLimit: 333.333333ms -> 533.333333ms]" {
			l.Errorf("dry run of ttl 8s = %d, %q; want 200 and the changes of TTL and of the four settings derived from it", got, plan.Steps)
		}
		if got := change("?reason=slow+network", `{"ttl": "8s", "durability": {"spread": true}}`, nil); got != http.StatusOK {
			l.Errorf("status %d; want StatusOK", got)
		}
		if got := change("", `{"ttl": null, "maxLag": "1 MiB"}`, nil); got != http.StatusOK {
			l.Errorf("status %d; want StatusOK", got)
		}
		var s httpapi.SettingsAnswer
		l.ask(m, readerToken, http.MethodGet, orders+"/settings", "", &s)
		want := ha.Settings{Durability: ha.Durability{K: 1, Quorum: true, Spread: true}, MaxLag: ha.MiB}
		if s.Given != want || s.InForce != want.WithDefaults() || len(s.Changes) != 2 || s.Changes[0].Why != "slow network" || s.Changes[0].By != "anna" {
			l.Errorf("settings = %+v, want %+v and two changes, the first by anna for \"slow network\"", s, want)
		}
		for patch, code := range map[string]httpapi.Code{
			`{"ttl": "1ms"}`: httpapi.CodeRefused, `{"tttl": "8s"}`: httpapi.CodeInvalid, `{"ttl": 8}`: httpapi.CodeInvalid,
			`{"durability": {"kk": 1}}`: httpapi.CodeInvalid, `[]`: httpapi.CodeInvalid, `{} {}`: httpapi.CodeInvalid, `{`: httpapi.CodeInvalid,
			`{"ttl": "` + strings.Repeat("8", 1<<17) + `"}`: httpapi.CodeTooLarge,
		} {
			var e httpapi.Error
			if change("", patch, &e); e.Code != code || e.Message == "" || e.Do == "" {
				l.Errorf("patch %.40s = %+v, want code %s with a message and advice", patch, e, code)
			}
		}
	})
}

// TestStatusByHTTP checks that a store outage yields the last known status, marked as stale.
func TestStatusByHTTP(t *testing.T) {
	inLab(t, 3, nil, func(l *lab) {
		l.eventually("no alarms", func() bool { s := l.status(); return len(s.Alarms()) == 0 })
		synctest.Wait()
		primary := l.status().Primary
		var s httpapi.Status
		if got := l.ask(primary, readerToken, http.MethodGet, orders, "", &s); got != http.StatusOK || s.Primary != primary || len(s.Members) != 3 || len(s.Alarms) != 0 || s.Stale != "" {
			l.Errorf("status = %d, %+v; want 200, primary %s and 3 members, neither alarms nor stale", got, s, primary)
		}
		if err := l.store.Close(); err != nil {
			l.Fatal(err)
		}
		if got := l.ask(primary, readerToken, http.MethodGet, orders, "", &s); got != http.StatusOK || s.Primary != primary || s.Stale == "" {
			l.Errorf("status without the store = %d, %+v; want 200 and primary %s, marked as stale", got, s, primary)
		}
		var e httpapi.Error
		if got := l.ask(primary, readerToken, http.MethodGet, orders+"/history", "", &e); got != http.StatusServiceUnavailable || e.Code != httpapi.CodeUnavailable {
			l.Errorf("history without the store = %d, %+v; want 503 and CodeUnavailable", got, e)
		}
		var raw map[string]json.RawMessage
		if l.ask(primary, readerToken, http.MethodGet, "/api/v1/clusters", "", &raw); !strings.Contains(string(raw["clusters"]), `"orders"`) {
			l.Errorf("GET /api/v1/clusters = %s, want the cluster orders", raw)
		}
	})
}
