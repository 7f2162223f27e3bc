// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi_test

import (
	"bufio"
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"errors"
	"io"
	"math/big"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/ha/httpapi"
)

// served is a single-member cluster whose handler listens on a local port, in real time.
type served struct {
	api   *httpapi.Handler
	cfg   httpapi.Config
	url   string
	store *memory.Store
	admin *ha.Admin
	stop  context.CancelFunc
	ended chan error // receives the result of Serve
}

func serve(t *testing.T, secure *tls.Config, clients ...httpapi.Client) *served {
	t.Helper()
	store, server := memory.New(), hatest.NewServers().Server("m1")
	node, err := ha.Start(t.Context(), ha.Config{Cluster: "orders", Name: "m1", Address: server.Address(), Engine: server, Store: store})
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
	cfg := httpapi.Config{Node: node, OpenRead: true, Clients: clients}
	api, err := httpapi.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(api.Close)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := &served{api: api, cfg: cfg, store: store, url: "http://" + listener.Addr().String(), admin: node.Admin(), ended: make(chan error, 1)}
	ctx, stop := context.WithCancel(context.Background())
	s.stop = stop
	go func() { s.ended <- api.Serve(ctx, listener, secure) }()
	t.Cleanup(stop)
	if _, err := s.admin.AwaitPrimary(t.Context()); err != nil {
		t.Fatal(err)
	}
	return s
}

// events reads an event stream and delivers the name and data of each event until the stream ends.
func (s *served) events(t *testing.T) <-chan [2]string {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, s.url+orders+"/events", nil)
	if err != nil {
		t.Fatal(err)
	}
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	if kind := answer.Header.Get("Content-Type"); answer.StatusCode != http.StatusOK || kind != "text/event-stream" {
		t.Fatalf("event stream has status %s and type %s, want 200 and text/event-stream", answer.Status, kind)
	}
	out := make(chan [2]string, 64)
	go func() {
		defer close(out)
		defer answer.Body.Close()
		event := ""
		for lines := bufio.NewReader(answer.Body); ; {
			line, err := lines.ReadString('\n')
			if err != nil {
				return
			}
			if name, ok := strings.CutPrefix(line, "event: "); ok {
				event = strings.TrimSpace(name)
			}
			if data, ok := strings.CutPrefix(line, "data: "); ok {
				out <- [2]string{event, data}
			}
		}
	}()
	return out
}

// TestReplacedHandlerKeepsConnections verifies that a replacement handler serves the existing
// connections, and that open streams end.
func TestReplacedHandlerKeepsConnections(t *testing.T) {
	s := serve(t, nil, httpapi.Client{Name: "anna", Token: operatorToken})
	ask := func(token string) int {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, s.url+"/api/v1/member", nil)
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set("Authorization", "Bearer "+token)
		answer, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		if _, err := io.Copy(io.Discard, answer.Body); err != nil {
			t.Error(err)
		}
		return answer.StatusCode
	}
	if got := ask(operatorToken); got != http.StatusOK {
		t.Fatalf("status %d; want StatusOK", got)
	}
	for _, token := range []httpapi.Secret{"the-second-token", "the-third-token-"} {
		stream := s.events(t)
		s.cfg.Clients = []httpapi.Client{{Name: "anna", Token: token}}
		next, err := httpapi.New(s.cfg)
		if err != nil {
			t.Fatal(err)
		}
		s.api.Replace(next)
		if old, new := ask(operatorToken), ask(string(token)); old != http.StatusUnauthorized || new != http.StatusOK {
			t.Errorf("status %d with the old token, %d with the new one", old, new)
		}
		for range stream { // drain the stream
		}
	}
}

// TestEventStreamDeliversStatusAndChanges verifies that a stream delivers the current status and then each change. A server
// shutdown must end the stream instead of waiting for it.
func TestEventStreamDeliversStatusAndChanges(t *testing.T) {
	s := serve(t, nil)
	stream := s.events(t)
	paused, member := false, false
	for e := range stream {
		switch e[0] {
		case "member":
			var m ha.LocalStatus
			if err := json.Unmarshal([]byte(e[1]), &m); err != nil || m.Member != "m1" {
				t.Errorf("member event = %s, %v; want member m1", e[1], err)
			}
			member = true
		case "status":
			var c httpapi.Status
			if err := json.Unmarshal([]byte(e[1]), &c); err != nil || c.Cluster != "orders" {
				t.Errorf("status event = %s, %v; want cluster orders", e[1], err)
			}
			if c.Pause != nil {
				paused = true
			} else if err := s.admin.Pause(t.Context(), "test"); err != nil && !errors.Is(err, ha.ErrRefused) {
				t.Error(err)
			}
		}
		if paused && member {
			break
		}
	}
	if !paused || !member {
		t.Fatalf("the stream has ended; paused: %v, member: %v", paused, member)
	}
	begin := time.Now()
	s.stop()
	for range stream {
	}
	if err := <-s.ended; err != nil {
		t.Error(err)
	}
	t.Logf("ended in %v", time.Since(begin))
}

// TestEventsWithAnUnreachableStore verifies that the last status is sent again, marked as stale.
func TestEventsWithAnUnreachableStore(t *testing.T) {
	s := serve(t, nil)
	unreachable := false
	for e := range s.events(t) {
		var c httpapi.Status
		if e[0] != "status" {
			continue
		}
		if err := json.Unmarshal([]byte(e[1]), &c); err != nil {
			t.Fatal(err)
		}
		if c.Stale != "" {
			return
		}
		if !unreachable {
			unreachable = true
			if err := s.store.Close(); err != nil {
				t.Fatal(err)
			}
		}
	}
	t.Error("the stream has ended")
}

// TestListenerLimit verifies that listeners beyond the limit get an error, and that a slot is freed
// when a listener disconnects.
func TestListenerLimit(t *testing.T) {
	s := serve(t, nil)
	ctx, leave := context.WithCancel(t.Context())
	open := func(ctx context.Context) int {
		r, err := http.NewRequestWithContext(ctx, http.MethodGet, s.url+orders+"/events", nil)
		if err != nil {
			t.Fatal(err)
		}
		answer, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { answer.Body.Close() })
		return answer.StatusCode
	}
	for i := range httpapi.MaxListeners {
		if got := open(ctx); got != http.StatusOK {
			t.Fatalf("stream %d: %d; want StatusOK", i, got)
		}
	}
	if got := open(t.Context()); got != http.StatusTooManyRequests {
		t.Errorf("one more gets %d; want StatusTooManyRequests", got)
	}
	leave()
	for open(t.Context()) != http.StatusOK {
		if t.Context().Err() != nil {
			t.Fatal("no place is free")
		}
	}
}

// TestConnectionLimit verifies that idle connections leave capacity for the load balancer and for
// the rest of the member's process.
func TestConnectionLimit(t *testing.T) {
	s := serve(t, nil)
	address := strings.TrimPrefix(s.url, "http://")
	var all []net.Conn
	closed := make(chan struct{}, 2*httpapi.MaxPerAddress)
	for range httpapi.MaxPerAddress + 10 {
		c, err := net.Dial("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, c)
		go func() {
			_, _ = io.Copy(io.Discard, c) // until either side closes
			closed <- struct{}{}
		}()
	}
	for range 10 {
		<-closed
	}
	for _, c := range all {
		c.Close()
	}
	for { // until the server has noticed the disconnections
		answer, err := http.Get(s.url + "/primary")
		if err == nil {
			answer.Body.Close()
			if answer.StatusCode != http.StatusOK {
				t.Errorf("status %d; want StatusOK", answer.StatusCode)
			}
			return
		}
		if t.Context().Err() != nil {
			t.Fatal(err)
		}
	}
}

// certificate creates a certificate for a name, either signed by an authority or self-signed.
func certificate(t *testing.T, name string, by *tls.Certificate) tls.Certificate {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	leaf := &x509.Certificate{
		SerialNumber: big.NewInt(time.Now().UnixNano()), Subject: pkix.Name{CommonName: name}, DNSNames: []string{name}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour), IsCA: by == nil, BasicConstraintsValid: true,
	}
	parent, signer := leaf, any(key)
	if by != nil {
		parent, signer = by.Leaf, by.PrivateKey
	}
	der, err := x509.CreateCertificate(rand.Reader, leaf, parent, key.Public(), signer)
	if err != nil {
		t.Fatal(err)
	}
	if leaf, err = x509.ParseCertificate(der); err != nil {
		t.Fatal(err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: leaf}
}

// TestClientCertificate requests a change over TLS, using both a configured client certificate and
// certificates that are not configured.
func TestClientCertificate(t *testing.T) {
	authority := certificate(t, "authority", nil)
	known := x509.NewCertPool()
	known.AddCert(authority.Leaf)
	s := serve(t, &tls.Config{
		Certificates: []tls.Certificate{certificate(t, "m1", &authority)}, ClientCAs: known, ClientAuth: tls.VerifyClientCertIfGiven,
	}, httpapi.Client{Name: "tool", Certificate: "tool.example.com"})
	for name, want := range map[string]int{"tool.example.com": http.StatusOK, "other.example.com": http.StatusUnauthorized, "": http.StatusUnauthorized} {
		cfg := &tls.Config{RootCAs: known}
		if name != "" {
			cfg.Certificates = []tls.Certificate{certificate(t, name, &authority)}
		}
		transport := &http.Transport{TLSClientConfig: cfg, ForceAttemptHTTP2: true}
		body := bytes.NewBufferString(`{"kind": "pause", "reason": "test", "force": true}`)
		answer, err := (&http.Client{Transport: transport}).Post(strings.Replace(s.url, "http:", "https:", 1)+orders+"/orders", "application/json", body)
		if err != nil {
			t.Fatal(err)
		}
		text, _ := io.ReadAll(answer.Body)
		answer.Body.Close()
		transport.CloseIdleConnections()
		if answer.StatusCode != want || answer.ProtoMajor != 2 {
			t.Errorf("%q: %s over HTTP/%d, want %d: %s", name, answer.Status, answer.ProtoMajor, want, text)
		}
	}
	status, err := s.admin.Status(t.Context())
	if err != nil || status.Pause == nil || status.Pause.By != "tool" {
		t.Errorf("pause = %+v, %v; want one by \"tool\", the name in the certificate", status.Pause, err)
	}
}
