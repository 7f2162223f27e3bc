// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"

	"github.com/gausskit/gausskit/internal/network/hostcache"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// emptyServer responds to every read without keys.
type emptyServer struct{ pb.UnimplementedKVServer }

func (*emptyServer) Range(context.Context, *pb.RangeRequest) (*pb.RangeResponse, error) {
	return &pb.RangeResponse{}, nil
}

// Only the fake name service resolves localhost to the server's address.
func TestReconnectsWithoutANameService(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.2:0")
	if err != nil {
		t.Skipf("no second loopback address: %v", err)
	}
	service := grpc.NewServer()
	pb.RegisterKVServer(service, &emptyServer{})
	server := httptest.NewUnstartedServer(service)
	defer server.Listener.Close()
	server.Listener, server.EnableHTTP2 = l, true
	server.StartTLS()
	defer server.Close()
	roots := x509.NewCertPool()
	roots.AddCert(server.Certificate())
	names := testkit.NameService{Name: "localhost", Addresses: []string{"127.0.0.2"}}
	hosts := &hostcache.Cache{Resolve: names.Resolve}
	reader := func(serverName string) func() error {
		cfg := Config{Endpoints: []string{strings.Replace(server.URL, "127.0.0.2", "localhost", 1)}, TLS: &tls.Config{RootCAs: roots, ServerName: serverName}}
		s, err := cfg.connect(hosts)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = s.Close() })
		return func() error {
			_, err := s.kv.Range(t.Context(), s.rangeOf("a/"))
			return err
		}
	}
	read := reader(server.Certificate().DNSNames[0])
	for phase := range names.Phases {
		if err := testkit.Retry(30*time.Second, 10*time.Millisecond, read); err != nil {
			t.Fatalf("read while the name service %s: %v", phase, err)
		}
		server.CloseClientConnections()
	}
	if err := reader("")(); err == nil || !strings.Contains(err.Error(), "not localhost") {
		t.Errorf("read from a server with the certificate of another name = %v, want it rejected", err)
	}
}
