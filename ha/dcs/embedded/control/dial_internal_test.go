// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package control

import (
	"encoding/json"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// The certificate has only the name, which only the fake name service resolves to the node's address.
func TestDialWithoutANameService(t *testing.T) {
	free, err := freeport.Take(1)
	if err != nil {
		t.Fatal(err)
	}
	peer := Peer{Name: "m1", Host: "localhost", Port: free[0]}
	c, err := NewClient(Config{Cluster: "c1", Name: "m1", Peers: []Peer{peer}, Secret: "a secret"})
	if err != nil {
		t.Fatal(err)
	}
	names := testkit.NameService{Name: peer.Host, Addresses: []string{"127.0.0.3", "127.0.0.2"}} // the first refuses
	c.hosts.Resolve = names.Resolve
	for _, address := range []string{peer.ClientAddress(), peer.ControlAddress()} {
		l, err := net.Listen("tcp", strings.Replace(address, peer.Host, "127.0.0.2", 1))
		if err != nil {
			t.Skipf("cannot listen on a second loopback address: %v", err)
		}
		server := &httptest.Server{Listener: l, TLS: c.tls, EnableHTTP2: address == peer.ClientAddress(), Config: &http.Server{
			Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				_ = json.NewEncoder(w).Encode(Node{Peer: peer, Cluster: "c1", Role: RoleLeader, Healthy: true})
			}),
		}}
		server.StartTLS()
		defer server.Close()
	}
	for phase := range names.Phases {
		t.Logf("the name service %s", phase)
		testkit.Eventually(t, func() error {
			defer c.Close()
			conn, err := c.dial(t.Context(), "")
			if err == nil {
				_ = conn.Close()
			}
			return err
		})
	}
}
