// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package embedded_test

import (
	"crypto/tls"
	"crypto/x509"
	"os"
	"path/filepath"
	"testing"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestNodeUsesAndRenewsOwnCertificates(t *testing.T) {
	c := newCluster(t, 3)
	files := issue(t, "127.0.0.1", x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth)
	for i := range c.configs {
		c.configs[i].Secret, c.configs[i].Certificates = "", files
	}
	var err error
	c.client, err = control.NewClient(c.configs[0])
	testkit.Must(t, err)
	c.start(0, 1, 2)
	c.healthy(3)
	c.put("k")
	c.wantKeys("m3", "k")

	config, err := c.configs[0].TLS()
	testkit.Must(t, err)
	renewed, err := os.ReadFile(filepath.Join(filepath.Dir(files.Cert), "renewed.pem"))
	testkit.Must(t, err)
	served := func() string {
		conn, err := tls.Dial("tcp", c.configs[0].Peers[0].RaftAddress(), config)
		testkit.Must(t, err)
		defer conn.Close()
		return conn.ConnectionState().PeerCertificates[0].Subject.CommonName
	}
	testkit.Must(t, os.WriteFile(files.Cert, renewed[:100], 0o600))
	if name := served(); name != "node" {
		t.Errorf("during a renewal the certificate is %q", name)
	}
	testkit.Must(t, os.WriteFile(files.Cert, append([]byte("\ufeff"), renewed...), 0o600))
	c.await("the renewed certificate", func(*control.Report) bool { return served() == "renewed" })
}
