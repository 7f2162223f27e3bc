// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member_test

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"math/big"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestReloadInterruptsNothing reloads the configuration repeatedly while all kinds of clients send
// requests. Every request must get its response.
func TestReloadInterruptsNothing(t *testing.T) {
	longtest.Skip(t, "reloads 100 times beside eight busy clients")
	cfg := newConfig(t)
	cfg.HTTP.OpenRead = true
	m, err := member.Start(t.Context(), cfg)
	must(t, err)
	defer func() { must(t, m.Close(context.WithoutCancel(t.Context()))) }()
	testkit.Await(t, limit, "an answer", func() bool { return lives(cfg.HTTP.Listen) })

	ctx, enough := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	defer clients.Wait()
	defer enough()
	for i := range 8 {
		clients.Go(func() {
			transport := &http.Transport{DisableKeepAlives: i%2 == 0}
			defer transport.CloseIdleConnections()
			client := http.Client{Transport: transport}
			path := []string{"/liveness", "/metrics"}[i/2%2]
			for n := 0; ctx.Err() == nil; n++ {
				answer, err := client.Get("http://" + cfg.HTTP.Listen + path)
				if err == nil {
					_, err = io.Copy(io.Discard, answer.Body)
					_ = answer.Body.Close()
					if err == nil && answer.StatusCode != http.StatusOK {
						err = fmt.Errorf("%s", answer.Status)
					}
				}
				if err != nil {
					t.Errorf("%s, keeping connections: %v, request %d: %v", path, i%2 != 0, n, err)
					return
				}
			}
		})
	}
	for range 100 {
		_, err := m.Reload(t.Context(), cfg)
		must(t, err)
	}
}

// certify writes a certificate for the local machine, and its key.
func certify(t *testing.T, dir, name string) (cert, key string) {
	t.Helper()
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(time.Hour), DNSNames: []string{name}}
	der, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
	must(t, err)
	secret, err := x509.MarshalPKCS8PrivateKey(private)
	must(t, err)
	cert, key = filepath.Join(dir, name+".pem"), filepath.Join(dir, name+".key")
	must(t, os.WriteFile(cert, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), 0o600))
	must(t, os.WriteFile(key, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: secret}), 0o600))
	return cert, key
}

// TestReloadOfCertificates replaces the certificate and then disables TLS, without changing the
// listen address.
func TestReloadOfCertificates(t *testing.T) {
	cfg, dir := newConfig(t), t.TempDir()
	cfg.HTTP.Cert, cfg.HTTP.Key = certify(t, dir, "first")
	m, err := member.Start(t.Context(), cfg)
	must(t, err)
	defer func() { must(t, m.Close(context.WithoutCancel(t.Context()))) }()
	seen := func() (name, protocol string) {
		conn, err := tls.Dial("tcp", cfg.HTTP.Listen, &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"h2"}})
		if err != nil {
			return err.Error(), ""
		}
		defer conn.Close()
		state := conn.ConnectionState()
		return state.PeerCertificates[0].DNSNames[0], state.NegotiatedProtocol
	}
	testkit.Await(t, limit, "the first certificate", func() bool { name, protocol := seen(); return name == "first" && protocol == "h2" })
	cfg.HTTP.Cert, cfg.HTTP.Key = certify(t, dir, "second")
	_, err = m.Reload(t.Context(), cfg)
	must(t, err)
	if name, protocol := seen(); name != "second" || protocol != "h2" {
		t.Errorf("after the reload: certificate %q, protocol %q", name, protocol)
	}
	cfg.HTTP.Cert, cfg.HTTP.Key = "", ""
	_, err = m.Reload(t.Context(), cfg)
	must(t, err)
	testkit.Await(t, limit, "an answer without TLS", func() bool { return lives(cfg.HTTP.Listen) })
}
