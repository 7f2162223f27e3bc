// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package sshexec_test

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/knownhosts"

	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/plan/sshexec"
)

// TestKnownHostsAsSSHReadsThem verifies that known_hosts files are interpreted the way ssh
// interprets them. It logs in to the host "Node1", which the dialer maps to the test server.
func TestKnownHostsAsSSHReadsThem(t *testing.T) {
	s, c := start(t)
	c.Dial = func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, s.address)
	}
	key, authority := string(ssh.MarshalAuthorizedKey(s.host)), string(ssh.MarshalAuthorizedKey(s.authority))
	malformed := "other ssh-ed25519 !!\nother\n[other " + key + "|1|x " + key + "@marker other " + key + "other ssh-rsa " + key[len("ssh-ed25519 "):]
	for name, tt := range map[string]struct {
		text    string
		trusted bool
	}{
		"a name in lower case": {"node1 " + key, true},
		"a name in capitals":   {"NODE1 " + key, true},
		"a hashed name":        {knownhosts.HashHostname("node1") + " " + key, true},
		"malformed lines":      {malformed + "Node1 " + key, true},
		"an authority":         {"@cert-authority Node* " + authority, true},
		"another's authority":  {"@cert-authority other* " + authority, false},
		"a revoked key":        {malformed + "node1 " + key + "@revoked * " + key, false},
	} {
		c.KnownHosts = []string{filepath.Join(t.TempDir(), "known")}
		if err := os.WriteFile(c.KnownHosts[0], []byte(tt.text), 0o600); err != nil {
			t.Fatal(err)
		}
		e, err := sshexec.New(c)
		if err != nil {
			t.Errorf("%s: New: %v", name, err)
			continue
		}
		if _, err := e.Run(t.Context(), "Node1", plan.Command{Args: []string{"true"}}); (err == nil) != tt.trusted {
			t.Errorf("%s: Run = %v, want the host trusted: %v", name, err, tt.trusted)
		}
		_ = e.Close() // it never fails
	}
}

// TestLowMaxSessions verifies that a second program waits if the SSH server refuses to open another
// session, and that the program already running is not affected.
func TestLowMaxSessions(t *testing.T) {
	s, c := start(t)
	s.maxSessions.Store(1)
	e := open(t, c)
	file := filepath.Join(t.TempDir(), "running")
	var all sync.WaitGroup
	run := func(script string) {
		all.Go(func() {
			if r, err := e.Run(t.Context(), s.address, plan.Command{Args: []string{"sh", "-c", script, file}}); err != nil || r.Exit != 0 {
				t.Errorf("Run(%q) = %+v, %v; want exit status 0", script, r, err)
			}
		})
	}
	run(`touch "$0"; while [ -e "$0" ]; do sleep 0.02; done`)
	begun(t, file)
	run("true")
	<-s.refusals
	if err := os.Remove(file); err != nil {
		t.Error(err)
	}
	all.Wait()
	if n := s.logins.Load(); n != 1 {
		t.Errorf("it logged in %d times", n)
	}
}
