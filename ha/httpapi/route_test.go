// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi_test

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/httpapi"
)

// route requests a member's routing report, as a client that already has the given version.
func (l *lab) route(to ha.MemberID, version string) *httptest.ResponseRecorder {
	r, w := httptest.NewRequest(http.MethodGet, "/route", nil), httptest.NewRecorder()
	r.Header.Set("If-None-Match", version)
	l.apis[to].ServeHTTP(w, r)
	return w
}

// TestRouteWaitsForAChange checks that requests wait until the report changes, and that requests
// beyond the limit for one address are answered immediately.
func TestRouteWaitsForAChange(t *testing.T) {
	inLab(t, 3, nil, func(l *lab) {
		const limit = httpapi.MaxPerAddress / 2
		primary := l.status().Primary
		version := l.route(primary, "").Header().Get("ETag")
		if w := l.route(primary, version); w.Code != http.StatusNotModified {
			l.Fatalf("without a change: status %d; want StatusNotModified", w.Code)
		}
		answers := make(chan *httptest.ResponseRecorder, limit+1)
		for range limit + 1 {
			go func() { answers <- l.route(primary, version) }()
		}
		if synctest.Wait(); len(answers) != 1 {
			l.Fatalf("%d requests were answered immediately, want 1", len(answers))
		}
		if w := <-answers; w.Code != http.StatusNotModified || w.Header().Get("Connection") != "close" {
			l.Errorf("beyond the limit: status %d, headers %v", w.Code, w.Header())
		}
		if _, err := l.admin.Switchover(l.Context(), l.standby()); err != nil {
			l.Fatal(err)
		}
		for range limit {
			if w := <-answers; w.Code != http.StatusOK || w.Header().Get("ETag") == version {
				l.Fatalf("after the switchover: status %d, headers %v", w.Code, w.Header())
			}
		}
	})
}
