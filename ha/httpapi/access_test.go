// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi_test

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/httpapi"
)

// request describes an API request. By default it pauses the cluster.
type request struct {
	method, path, body string
	header             map[string]string
	host               string
	certificate        string // common name of a verified client certificate
}

func (q request) make() *http.Request {
	r := httptest.NewRequest(q.method, q.path, strings.NewReader(q.body))
	r.Host = q.host
	r.Header.Set("Content-Type", "application/json")
	for name, value := range q.header {
		r.Header.Set(name, value)
	}
	if q.certificate != "" {
		leaf := &x509.Certificate{Subject: pkix.Name{CommonName: q.certificate}, DNSNames: []string{q.certificate + ".example.com"}}
		r.TLS = &tls.ConnectionState{VerifiedChains: [][]*x509.Certificate{{leaf}}}
	}
	return r
}

// TestReadAndWriteAuthorization checks which clients may read and which may make changes.
func TestReadAndWriteAuthorization(t *testing.T) {
	const read, order = http.MethodGet, http.MethodPost
	bearer := func(token string) map[string]string { return map[string]string{"Authorization": "Bearer " + token} }
	for _, open := range []bool{false, true} {
		inLab(t, 1, func(c *httpapi.Config) {
			c.OpenRead, c.Hosts = open, []string{"db.example.com"}
			c.Clients = append(c.Clients, httpapi.Client{Name: "cert", Certificate: "tool"}, httpapi.Client{Name: "dns", Certificate: "page.example.com"})
		}, func(l *lab) {
			openOr := func(code int) int {
				if open {
					return http.StatusOK
				}
				return code
			}
			for i, c := range []struct {
				request
				want int
			}{
				{request{method: read}, openOr(401)},
				{request{method: order}, 401},
				{request{method: read, header: bearer(readerToken)}, 200},
				{request{method: order, header: bearer(readerToken)}, 403},
				{request{method: order, header: bearer(operatorToken)}, 200},
				{request{method: read, header: bearer("wrong")}, 401},
				{request{method: read, header: bearer("")}, 401},
				{request{method: read, header: map[string]string{"Authorization": "Basic YTpi"}}, 401},
				{request{method: order, header: map[string]string{"Authorization": "bearer " + operatorToken}}, 200},
				{request{method: order, certificate: "tool"}, 200},
				{request{method: order, certificate: "page"}, 200},
				{request{method: order, certificate: "stranger"}, 401},
				{request{method: order, certificate: "tool", header: bearer("wrong")}, 401}, // the token takes precedence
				// Cross-site request: another site's page makes the browser present its
				// certificate.
				{request{method: order, certificate: "tool", header: map[string]string{"Sec-Fetch-Site": "cross-site"}}, 403},
				{request{method: order, certificate: "tool", header: map[string]string{"Origin": "https://evil.example"}}, 403},
				{request{method: order, certificate: "tool", header: map[string]string{"Sec-Fetch-Site": "same-origin"}}, 200},
				{request{method: order, certificate: "tool", header: map[string]string{"Content-Type": "text/plain"}}, 415},
				// DNS rebinding: another site's name resolves to this server.
				{request{method: read, certificate: "tool", host: "evil.example:8008"}, 403},
				{request{method: order, certificate: "tool", host: "evil.example"}, 403},
				{request{method: read, host: "evil.example"}, 403},
				{request{method: read, certificate: "tool", host: "DB.example.com:8008"}, 200},
				{request{method: read, certificate: "tool", host: "[::1]:8008"}, 200},
				{request{method: read, certificate: "tool", host: "db1:8008"}, 200},
				{request{method: read, header: bearer(readerToken), host: "any.example"}, 200},
			} {
				if c.path = orders; c.method == order {
					c.path, c.body = orders+"/orders", fmt.Sprintf(`{"kind": "pause", "reason": "test %d", "force": true}`, i)
				}
				if c.host == "" {
					c.host = "10.0.0.1:8008"
				}
				w := httptest.NewRecorder()
				l.apis["m1"].ServeHTTP(w, c.make())
				if w.Code != c.want {
					l.Errorf("open %v, %+v: %d, want %d: %s", open, c.request, w.Code, c.want, w.Body)
				}
				p := l.status().Pause
				if ordered := p != nil && p.Reason == fmt.Sprintf("test %d", i); ordered != (c.method == order && c.want == 200) {
					l.Errorf("open %v, %+v: carried out: %v", open, c.request, ordered)
				}
			}
			if n := l.log.FilterMessage("rejected an HTTP request").Len(); n < 5 || n > 12 {
				l.Errorf("the log has %d lines about rejected requests, want 5 to 12", n)
			}
			for _, e := range l.log.All() {
				if text := fmt.Sprint(e); strings.Contains(text, operatorToken) || strings.Contains(text, readerToken) {
					l.Errorf("a token in the log: %s", text)
				}
			}
		})
	}
}

// TestUnknownPathsAndMethodsAreRejected covers unknown paths and unsupported methods.
func TestUnknownPathsAndMethodsAreRejected(t *testing.T) {
	inLab(t, 1, nil, func(l *lab) {
		for _, c := range []struct {
			method, path string
			code         httpapi.Code
			status       int
		}{
			{http.MethodGet, "/api/v2", httpapi.CodeNotFound, 404},
			{http.MethodGet, "/config", httpapi.CodeNotFound, 404},
			{http.MethodPost, "/primary", httpapi.CodeMethod, 405},
			{http.MethodGet, "/api/v1/clusters/other", httpapi.CodeNotFound, 404},
			{http.MethodGet, "/api/v1/clusters/other/history", httpapi.CodeNotFound, 404},
			{http.MethodGet, "/api/v1/clusters/..%2f/history", httpapi.CodeNotFound, 404},
			{http.MethodDelete, orders, httpapi.CodeMethod, 405},
			{http.MethodGet, orders + "/orders", httpapi.CodeMethod, 405},
		} {
			var e httpapi.Error
			if got := l.ask("m1", operatorToken, c.method, c.path, "", &e); got != c.status || e.Code != c.code || e.Do == "" {
				l.Errorf("%s %s = %d, %+v; want status %d, code %s and advice", c.method, c.path, got, e, c.status, c.code)
			}
		}
	})
}

// TestRequestRateLimit verifies that a client that exceeds the limit does not block other clients.
func TestRequestRateLimit(t *testing.T) {
	inLab(t, 1, nil, func(l *lab) {
		refused := 0
		for range 400 {
			if l.ask("m1", readerToken, http.MethodGet, "/api/v1/member", "", nil) == http.StatusTooManyRequests {
				refused++
			}
		}
		if refused != 200 {
			l.Errorf("%d of 400 refused; want 200", refused)
		}
		if got := l.ask("m1", operatorToken, http.MethodGet, "/api/v1/member", "", nil); got != http.StatusOK {
			l.Errorf("another client gets %d; want StatusOK", got)
		}
		if got := l.ask("m1", "", http.MethodGet, "/primary", "", nil); got != http.StatusOK {
			l.Errorf("a load balancer gets %d; want StatusOK", got)
		}
	})
}

// TestConfigReportsAllProblems verifies that all configuration errors are reported at once, without
// secrets.
func TestConfigReportsAllProblems(t *testing.T) {
	_, err := httpapi.New(httpapi.Config{
		Clients: []httpapi.Client{{}, {Name: "a", Token: "short-secret"}, {Name: "a", Token: "with a blank in it"}, {Name: "b\n", Certificate: "x"}, {Name: "c", Certificate: "x"}},
		Hosts:   []string{"a:1"}, OrderWait: -1,
	})
	if !errors.Is(err, httpapi.ErrConfig) {
		t.Fatal(err)
	}
	for _, want := range []string{
		"either Node or Store", "Clients[0].Name: missing", "Clients[0]: Token or Certificate", "Clients[1].Token: want 16", "Clients[2].Token: want 16", "Clients[2].Name: the same as that of Clients[1]",
		"Clients[3].Name", "Clients[4].Certificate: the same", `Hosts[0] "a:1"`, "OrderWait",
	} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("%q is missing in:\n%v", want, err)
		}
	}
	if strings.Contains(err.Error(), "short-secret") {
		t.Errorf("a token in the error: %v", err)
	}
	client := httpapi.Client{Name: "a", Token: "0123456789abcdef"}
	text, _ := json.Marshal(client)
	if all := fmt.Sprintf("%v %+v %#v %s", client, client, client, text); strings.Contains(all, "0123") {
		t.Errorf("a token is printed: %s", all)
	}
	api, err := httpapi.New(httpapi.Config{Store: memory.New(), Clients: []httpapi.Client{client}})
	if err != nil {
		t.Fatal(err)
	}
	api.Close()
}
