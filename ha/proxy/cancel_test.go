// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package proxy_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha/proxy"
	"github.com/gausskit/gausskit/ha/route"
	"github.com/gausskit/gausskit/internal/testinfra/pgtest"
	"github.com/gausskit/gausskit/internal/testinfra/routetest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// site is a real primary with two standbys that accept TLS.
type site struct {
	lab
	servers  *pgtest.Cluster
	managers map[string]*routetest.Manager
}

func newSite(t *testing.T) *site {
	t.Parallel()
	s := &site{lab: lab{T: t}, servers: pgtest.New(t), managers: map[string]*routetest.Manager{}}
	issuer := httptest.NewTLSServer(nil)
	issuer.Close()
	key, err := x509.MarshalPKCS8PrivateKey(issuer.TLS.Certificates[0].PrivateKey)
	testkit.Must(s, err)
	pair := append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: issuer.Certificate().Raw}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...)
	// Overwriting an unused file keeps its owner and mode, which the server checks.
	testkit.Must(s, os.WriteFile(filepath.Join(s.servers.Primary.DataDir, "pg_ident.conf"), pair, 0o600))
	for _, name := range []string{"a", "b"} {
		s.servers.Standby(name, s.servers.Primary, "ssl = on", "ssl_cert_file = 'pg_ident.conf'", "ssl_key_file = 'pg_ident.conf'")
	}
	for _, server := range s.servers.Servers {
		s.managers[server.Name] = routetest.New(t, server.Name)
		s.managers[server.Name].Set(1, "p")
	}
	return s
}

// serve starts a proxy with one port, and returns its address.
func (s *site) serve(cfg proxy.Config, purpose route.Purpose) (*proxy.Proxy, string) {
	for _, server := range s.servers.Servers {
		cfg.Route.Members = append(cfg.Route.Members, route.Member{Address: server.Address, Manager: s.managers[server.Name].URL})
	}
	p, err := proxy.New(cfg)
	testkit.Must(s, err)
	var serving sync.WaitGroup
	s.Cleanup(func() { serving.Wait(); p.Close() })
	listener := s.listen()
	serving.Go(func() { _ = p.Serve(s.Context(), listener, purpose) }) // the clients report a failure
	s.awaitStandbys(p, 2)
	return p, listener.Addr().String()
}

func (s *site) awaitStandbys(p *proxy.Proxy, n int) {
	testkit.Eventually(s, func() error {
		if status := p.Status(); len(status.Standbys) != n || status.Primary == "" {
			return fmt.Errorf("the status is %+v, want a primary and %d standbys", status, n)
		}
		return nil
	})
}

func (s *site) connect(address, options string, version uint16) (*pgconn.PgConn, error) {
	cfg, err := pgconn.ParseConfig("postgres://" + pgtest.User + "@" + address + "/postgres?max_protocol_version=latest&" + options)
	testkit.Must(s, err)
	if cfg.Password = pgtest.Password; version != 0 {
		cfg.TLSConfig.MaxVersion = version
	}
	return pgconn.ConnectConfig(s.Context(), cfg)
}

// expectCancel starts a long statement, calls cancel, and checks that the statement is canceled.
func (s *site) expectCancel(what string, conn *pgconn.PgConn, cancel func(context.Context) error) {
	s.Helper()
	ctx, stop := context.WithTimeout(s.Context(), 30*time.Second)
	defer stop()
	name, err := conn.Exec(ctx, "SHOW cluster_name").ReadAll()
	testkit.Must(s, err)
	server := s.servers.Server(string(name[0].Rows[0][0]))
	running := conn.Exec(ctx, "SELECT pg_sleep(600)")
	server.Await(fmt.Sprint("SELECT wait_event FROM pg_stat_activity WHERE pid = ", conn.PID()), "PgSleep")
	testkit.Must(s, cancel(ctx))
	err = running.Close()
	if failure, ok := errors.AsType[*pgconn.PgError](err); !ok || failure.Code != "57014" {
		s.Fatalf("%s: the statement ended with %v, want error 57014", what, err)
	}
}

func TestCancelRequestsReachTheirSession(t *testing.T) {
	s := newSite(t)
	for _, c := range []struct {
		name, options string
		cfg           proxy.Config
		version       uint16
	}{
		{"clear text", "sslmode=disable", proxy.Config{}, 0},
		{"clear text at the limit", "sslmode=disable", proxy.Config{MaxConnections: 1}, 0},
		{"TLS", "sslmode=require", proxy.Config{ReadAffinity: true}, 0},
		{"TLS 1.2 at the limit", "sslmode=require", proxy.Config{ReadAffinity: true, MaxConnections: 1}, tls.VersionTLS12},
		{"TLS 1.3 at the limit", "sslmode=require", proxy.Config{ReadAffinity: true, MaxConnections: 1}, tls.VersionTLS13},
	} {
		_, address := s.serve(c.cfg, route.Read)
		conn, err := s.connect(address, c.options, c.version)
		testkit.Must(s, err)
		for range 2 {
			s.expectCancel(c.name, conn, conn.CancelRequest)
		}
		if c.cfg.MaxConnections == 1 {
			if _, err := s.connect(address, c.options, c.version); err == nil {
				t.Errorf("%s: a login beyond the limit succeeded", c.name)
			}
		}
		testkit.Must(s, conn.Close(t.Context()))
	}

	// libpq 17 asks for TLS first, and continues in clear text if the server declines.
	p, address := s.serve(proxy.Config{}, route.Read)
	conn, err := s.connect(address, "sslmode=disable", 0)
	testkit.Must(s, err)
	defer conn.Close(t.Context())
	for _, name := range []string{"a", "b"} {
		s.servers.Server(name).Set("ssl", "off")
		s.servers.Server(name).Await("SHOW ssl", "off")
	}
	afterRefusal := func(context.Context) error {
		c, err := net.Dial("tcp", address)
		testkit.Must(s, err)
		defer c.Close()
		testkit.Must(s, binary.Write(c, binary.BigEndian, []uint32{8, 80877103}))
		s.expect(c, []byte("N"))
		testkit.Must(s, binary.Write(c, binary.BigEndian, []uint32{uint32(12 + len(conn.SecretKey())), 80877102, conn.PID()}))
		_, err = c.Write(conn.SecretKey())
		_, readErr := io.Copy(io.Discard, c)
		return errors.Join(err, readErr)
	}
	for range 2 {
		s.expectCancel("after a refusal of TLS", conn, afterRefusal)
	}

	s.managers["a"].Set(1, "")
	s.managers["b"].Set(1, "")
	s.awaitStandbys(p, 0)
	s.expectCancel("on a standby that no longer qualifies", conn, conn.CancelRequest)
}

func TestHalfClosedClientGetsItsResult(t *testing.T) {
	s := newSite(t)
	_, address := s.serve(proxy.Config{}, route.Write)
	conn, err := s.connect(address, "sslmode=disable", 0)
	testkit.Must(s, err)
	defer conn.Close(t.Context())
	running := conn.Exec(t.Context(), "SELECT pg_sleep(2)")
	testkit.Must(s, conn.Conn().(*net.TCPConn).CloseWrite())
	testkit.Must(s, running.Close())
}
