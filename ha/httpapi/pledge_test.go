// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi_test

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/ha/httpapi"
)

// memberHandler returns the handler of a member m1 that runs in real time.
func memberHandler(t *testing.T) *httpapi.Handler {
	server := hatest.NewServers().Server("m1")
	node, err := ha.Start(t.Context(), ha.Config{Cluster: "orders", Name: "m1", Address: server.Address(), Engine: server, Store: memory.New()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		ended, cancel := context.WithCancel(context.Background())
		cancel()
		if err := node.Close(ended); err != nil && !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	})
	api, err := httpapi.New(httpapi.Config{Node: node, OpenRead: true, Clients: []httpapi.Client{{Name: "members", Token: memberToken, Member: true}, {Name: "anna", Token: operatorToken}}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(api.Close)
	return api
}

// TestMembersQueryEachOther uses a real connection. Only an authenticated member may get the
// manager's response, and the token must not be sent along a redirect.
func TestMembersQueryEachOther(t *testing.T) {
	http1 := httptest.NewServer(memberHandler(t))
	defer http1.Close()
	elsewhere := httptest.NewServer(http.RedirectHandler(http1.URL+"/api/v1/member/pledge", http.StatusTemporaryRedirect))
	defer elsewhere.Close()
	broken := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	defer broken.Close()

	q := pledgeRequest(http1.URL)
	q.Claim = "another"
	a, err := httpapi.AskMembers(memberToken, nil).AskPledge(t.Context(), q)
	if err == nil || a.Pledged || !strings.Contains(err.Error(), "another data directory") {
		t.Errorf("a member is answered %+v, %v", a, err)
	}
	q = pledgeRequest(http1.URL)
	for token, want := range map[string]int{"": http.StatusForbidden, operatorToken: http.StatusForbidden, memberToken: http.StatusOK} {
		r, answer := httptest.NewRequest(http.MethodPost, q.Address+"/api/v1/member/pledge", strings.NewReader("{}")), httptest.NewRecorder()
		r.Header.Set("Content-Type", "application/json")
		if token != "" { // reads need no token, but this endpoint does
			r.Header.Set("Authorization", "Bearer "+token)
		}
		if http1.Config.Handler.ServeHTTP(answer, r); answer.Code != want {
			t.Errorf("an unsigned request with the token %q: %d, want %d", token, answer.Code, want)
		}
	}
	for _, c := range []struct {
		token httpapi.Secret
		at    string
		want  string
	}{
		{"", http1.URL, "without a token or TLS"},
		{operatorToken, http1.URL, "invalid signature"},
		{"a-token-of-nobody", http1.URL, "invalid signature"},
		{memberToken, elsewhere.URL, "307"},
		{memberToken, broken.URL, "EOF"},
	} {
		q.Address = c.at
		if a, err := httpapi.AskMembers(c.token, nil).AskPledge(t.Context(), q); err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), memberToken) {
			t.Errorf("AskPledge = %+v, %v; want an error with %q and without the token", a, err, c.want)
		}
	}
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, http1.URL+"/api/v1/clusters/orders", nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Authorization", "Bearer "+memberToken)
	w, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	if w.Body.Close(); w.StatusCode != http.StatusForbidden {
		t.Errorf("a member reads the status: %s", w.Status)
	}
}
