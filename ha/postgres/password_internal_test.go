// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"net"
	"os"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/gausskit/gausskit/ha"
)

// askForPassword acts as a server that sends an authentication request, and reports whether the client answered it.
func askForPassword(conn net.Conn, request pgproto3.BackendMessage) bool {
	defer conn.Close()
	server := pgproto3.NewBackend(conn, conn)
	_, _ = server.ReceiveStartupMessage() // after a failure, there is no answer either
	server.Send(request)
	_ = server.Flush()
	answer, _ := server.Receive()
	_, answered := answer.(*pgproto3.PasswordMessage)
	return answered
}

func TestPasswordIsNotSentInClearText(t *testing.T) {
	for _, tt := range []struct {
		request  pgproto3.BackendMessage
		allow    string
		major    int
		answered bool
	}{
		{&pgproto3.AuthenticationCleartextPassword{}, "", 15, false},
		{&pgproto3.AuthenticationMD5Password{}, "", 16, true},
		{&pgproto3.AuthenticationCleartextPassword{}, "password", 15, true},
	} {
		r := Replication{PassFile: t.TempDir() + "/pass", Params: map[string]string{"sslmode": "disable"}}
		if tt.allow != "" {
			r.Params[requireAuth] = tt.allow
		}
		if err := os.WriteFile(r.PassFile, []byte("*:*:*:gausskit:secret\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		e, up := assemble(Config{DataDir: t.TempDir(), Replication: r}.withDefaults()), ha.Upstream{Address: "127.0.0.1:1"}
		defer e.tasks.cancel()
		e.dir.Owner.UID = os.Geteuid() // the password file must belong to the server's user
		e.programs.installed.Store(&installation{Binaries: Binaries{Major: tt.major}})
		cfg, err := e.peers.config(up, defaultDatabase, applicationName)
		if err != nil {
			t.Fatal(err)
		}
		client, server := net.Pipe()
		cfg.DialFunc = func(context.Context, string, string) (net.Conn, error) { return client, nil }
		cfg.ConnectTimeout = 0
		answered := make(chan bool)
		go func() { answered <- askForPassword(server, tt.request) }()
		_, err = pgconn.ConnectConfig(t.Context(), &cfg.Config)
		if client.Close(); <-answered != tt.answered {
			t.Errorf("%T with require_auth=%q: the login ended with %v, want an answer: %t", tt.request, tt.allow, err, tt.answered)
		}
		if info, err := e.peers.conninfo(up, "m1"); err != nil || strings.Contains(info, requireAuth) != (tt.major >= 16) {
			t.Errorf("conninfo of version %d = %q, %v; want require_auth from 16 on", tt.major, info, err)
		}
	}
}
