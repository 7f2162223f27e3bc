// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi_test

import (
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/httpapi"
)

// TestActivityIsKeptForLaterVisitors verifies that a member records a switchover even when no client
// is watching, and keeps the recording when its configuration is reloaded.
func TestActivityIsKeptForLaterVisitors(t *testing.T) {
	const path = "/api/v1/clusters/orders/activity?window="
	inLab(t, 2, func(c *httpapi.Config) { c.Page = http.NotFoundHandler() }, func(l *lab) {
		old, next := l.status().Primary, l.standby()
		<-time.After(20 * time.Second)
		if _, err := l.admin.Switchover(l.Context(), next); err != nil {
			l.Fatal(err)
		}
		reloaded, err := httpapi.New(httpapi.Config{Node: l.nodes[old], Page: http.NotFoundHandler(), OpenRead: true})
		if err != nil {
			l.Fatal(err)
		}
		l.apis[old].Replace(reloaded)
		<-time.After(20 * time.Second)

		var a httpapi.Activity
		if l.ask(old, "", http.MethodGet, path, "", &a); len(a.Samples) < 8 {
			l.Fatalf("after 40 s: %+v", a)
		}
		wasPrimary := slices.ContainsFunc(a.Samples, func(s httpapi.ActivitySample) bool { return s.Members[old].Condition == "primary" })
		if now := a.Samples[len(a.Samples)-1].Members[old]; !wasPrimary || now.Condition != "standby" || now.Lag != 0 {
			l.Errorf("samples: %+v; want the old primary first as primary, and then as a standby without lag", a.Samples)
		}
		if !slices.ContainsFunc(a.Events, func(e httpapi.ActivityEvent) bool { return e.Text == string(next)+" has become primary" }) {
			l.Errorf("events: %+v; want the promotion among them", a.Events)
		}
		for _, window := range []string{"2h", "-10m", "soon"} {
			if code := l.ask(old, "", http.MethodGet, path+window, "", nil); code != http.StatusBadRequest {
				l.Errorf("window %s: status %d; want StatusBadRequest", window, code)
			}
		}
	})
}

func TestPageInfo(t *testing.T) {
	inLab(t, 1, func(c *httpapi.Config) { c.OpenRead = true }, func(l *lab) {
		for token, readOnly := range map[string]bool{operatorToken: false, readerToken: true, "": false} {
			var info httpapi.PageInfo
			l.ask("m1", token, http.MethodGet, "/api/v1/page", "", &info)
			if info.ReadOnly != readOnly || info.Reasons[ha.ReasonDead.String()] != "its manager is not running, or cannot reach the store" {
				l.Errorf("token %q: %+v; want read-only: %t, and the text of ReasonDead", token, info, readOnly)
			}
		}
	})
}
