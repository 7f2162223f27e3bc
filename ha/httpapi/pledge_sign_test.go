// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi_test

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/httpapi"
)

// wire is a test server in front of a handler. It records all traffic, and the last pledge request
// with its response.
type wire struct {
	*httptest.Server
	mu      sync.Mutex
	traffic bytes.Buffer
	request *http.Request
	body    []byte
	answer  *httptest.ResponseRecorder
	change  func(*httptest.ResponseRecorder) *httptest.ResponseRecorder // modifies responses to POST
}

func newWire(t *testing.T, h http.Handler, start func(http.Handler) *httptest.Server) *wire {
	w := &wire{}
	w.Server = start(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		w.mu.Lock()
		defer w.mu.Unlock()
		dump, err := httputil.DumpRequest(r, true)
		body, berr := io.ReadAll(r.Body)
		if err != nil || berr != nil {
			t.Errorf("cannot record the request: dump: %v, body: %v", err, berr)
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		answer := httptest.NewRecorder()
		h.ServeHTTP(answer, r)
		w.traffic.Write(append(dump, answer.Body.Bytes()...))
		if r.Method == http.MethodPost {
			if w.change != nil {
				answer = w.change(answer)
			}
			w.request, w.body, w.answer = r, body, answer
		}
		maps.Copy(out.Header(), answer.Header())
		out.Header().Del("Content-Length")
		out.WriteHeader(answer.Code)
		_, _ = out.Write(answer.Body.Bytes())
	}))
	t.Cleanup(w.Close)
	return w
}

func (w *wire) locked(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

func pledgeRequest(address string) ha.PledgeRequest {
	return ha.PledgeRequest{Cluster: "orders", Member: "m1", Claim: "sim/m1", Address: address, Holder: "m2", Term: 1, For: ha.Duration(time.Second)}
}

func TestPledgesAreSignedBothWays(t *testing.T) {
	api := memberHandler(t)
	w := newWire(t, api, httptest.NewServer)
	ask := func() (ha.PledgeAnswer, error) {
		return httpapi.AskMembers(memberToken, nil).AskPledge(t.Context(), pledgeRequest(w.URL))
	}
	if _, err := ask(); err != nil {
		t.Fatal(err)
	}
	var first *httptest.ResponseRecorder
	w.locked(func() {
		first = w.answer
		if text := w.traffic.String(); strings.Contains(text, memberToken) || strings.Contains(text, "sim/m1") {
			t.Errorf("the token or the claim was sent:\n%s", text)
		}
		again, answer := w.request.Clone(t.Context()), httptest.NewRecorder()
		again.Body = io.NopCloser(bytes.NewReader(w.body))
		if api.ServeHTTP(answer, again); answer.Code != http.StatusUnauthorized {
			t.Errorf("a repeated request: %d %s; want StatusUnauthorized", answer.Code, answer.Body)
		}
	})
	for name, change := range map[string]func(*httptest.ResponseRecorder) *httptest.ResponseRecorder{
		"the answer to an earlier request": func(*httptest.ResponseRecorder) *httptest.ResponseRecorder { return first },
		"a changed answer": func(a *httptest.ResponseRecorder) *httptest.ResponseRecorder {
			a.Body = bytes.NewBufferString(`{"pledged": true}`)
			return a
		},
		"an answer without a signature": func(a *httptest.ResponseRecorder) *httptest.ResponseRecorder {
			a.Header().Del("Gausskit-Signature")
			return a
		},
	} {
		w.locked(func() { w.change = change })
		if a, err := ask(); err == nil || a.Pledged {
			t.Errorf("%s counts: %+v, %v; want an error, and no pledge", name, a, err)
		}
	}
}

func TestPledgeChallengeExpires(t *testing.T) {
	inLab(t, 1, nil, func(l *lab) {
		for wait, want := range map[time.Duration]int{time.Second: http.StatusOK, time.Minute: http.StatusUnauthorized} {
			var c httpapi.PledgeChallenge
			l.ask("m1", "", http.MethodGet, "/api/v1/member/pledge", "", &c)
			<-time.After(wait)
			r := httptest.NewRequest(http.MethodPost, "/api/v1/member/pledge", strings.NewReader("{}"))
			r.Header.Set("Content-Type", "application/json")
			r.Header.Set("Authorization", httpapi.SignedRequest(memberToken, "sim/m1", c.Challenge, "{}"))
			if got := l.send("m1", r, nil); got != want {
				l.Errorf("after %v: %d, want %d", wait, got, want)
			}
		}
	})
}

// TestUnsignedAnswersCountOnlyOverVerifiedTLS uses a handler without challenges to simulate an
// older release.
func TestUnsignedAnswersCountOnlyOverVerifiedTLS(t *testing.T) {
	old := http.NewServeMux()
	old.HandleFunc("POST /api/v1/member/pledge", func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, `{"pledged": true}`) })
	plain, secure := newWire(t, old, httptest.NewServer), newWire(t, old, httptest.NewTLSServer)
	roots := x509.NewCertPool()
	roots.AddCert(secure.Certificate())
	for _, c := range []struct {
		name   string
		to     *wire
		config *tls.Config
		counts bool
	}{
		{"without TLS", plain, nil, false},
		{"unverified TLS", secure, &tls.Config{InsecureSkipVerify: true}, false},
		{"verified TLS", secure, &tls.Config{RootCAs: roots}, true},
	} {
		a, err := httpapi.AskMembers(memberToken, c.config).AskPledge(t.Context(), pledgeRequest(c.to.URL))
		c.to.locked(func() {
			if sent := strings.Contains(c.to.traffic.String(), memberToken); a.Pledged != c.counts || (err == nil) != c.counts || sent != c.counts {
				t.Errorf("%s: %+v, %v; token sent: %v", c.name, a, err, sent)
			}
		})
	}
}
