// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package control_test

import (
	"crypto/tls"
	"crypto/x509"
	"testing"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
)

// During a change of the secret, nodes can connect if they are at most one step apart.
func TestAcceptedSecret(t *testing.T) {
	var steps []*tls.Config
	for _, secrets := range [][2]etcd.Secret{{"old"}, {"old", "new"}, {"new", "old"}, {"new"}} {
		cfg := control.Config{Cluster: "orders", Peers: []control.Peer{{Host: "127.0.0.1"}}, Secret: secrets[0], AcceptedSecret: secrets[1]}
		step, err := cfg.TLS()
		if err != nil {
			t.Fatal(err)
		}
		steps = append(steps, step)
	}
	trusts := func(i, j int) bool {
		pair, err := steps[j].GetCertificate(nil)
		if err == nil {
			_, err = pair.Leaf.Verify(x509.VerifyOptions{Roots: steps[i].RootCAs})
		}
		return err == nil
	}
	for i := range steps {
		for j := range i + 1 {
			if got, want := trusts(i, j) && trusts(j, i), i-j <= 1; got != want {
				t.Errorf("nodes at the steps %d and %d trust each other: got %t, want %t", i, j, got, want)
			}
		}
	}
}
