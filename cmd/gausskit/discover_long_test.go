// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package main

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/internal/testinfra/pgtest"
)

func TestDiscover(t *testing.T) {
	home := withoutLogins(t)
	c := pgtest.New(t)
	p, s1 := c.Primary, c.Standby("s1", c.Primary)
	t.Setenv("PGUSER", pgtest.User)
	runDiscover(t, exitError, "no password for user postgres", p.Address)
	t.Setenv("PGPASSWORD", "wrong")
	runDiscover(t, exitError, "password authentication failed", p.Address)

	file := filepath.Join(home, "password")
	if err := os.WriteFile(file, []byte("\ufeff"+pgtest.Password+"\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	runDiscover(t, exitFound, "replica-not-found", p.Address, "--password-file", file, "--check")

	t.Setenv("PGPASSWORD", "")
	if err := os.WriteFile(filepath.Join(home, ".pgpass"), []byte("*:*:*:*:"+strings.ReplaceAll(pgtest.Password, `\`, `\\`)), 0o600); err != nil {
		t.Fatal(err)
	}
	runDiscover(t, exitDone, "└─ "+s1.Address+" s1 standby streaming", p.Address, "--ports", strconv.Itoa(int(s1.Port)), "--check")
	runDiscover(t, exitDone, "m0 --> m1", s1.Address, "-o", "mermaid")
	runDiscover(t, exitDone, "</svg>", s1.Address, "-o", "svg")
	var s topology.Snapshot
	if err := json.Unmarshal([]byte(runDiscover(t, exitDone, `"problems": []`, s1.Address, "-o", "json")), &s); err != nil || s.Kind != topology.PostgreSQL {
		t.Errorf("kind %q: %v; want s.Kind = PostgreSQL and no error", s.Kind, err)
	}

	// This service sends data before the client does, like an SSH server.
	other := httptest.NewUnstartedServer(http.NotFoundHandler())
	other.Config.ConnState = func(conn net.Conn, state http.ConnState) {
		if state == http.StateNew {
			fmt.Fprint(conn, "SSH-2.0-test\r\n")
		}
	}
	other.Start()
	defer other.Close()
	runDiscover(t, exitError, "not a supported database", other.Listener.Addr().String(), "--timeout", "5s")
}
