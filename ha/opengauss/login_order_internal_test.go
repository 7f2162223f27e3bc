// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"net"
	"os"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
)

func TestOnlyARefusalChangesThePreferredLogin(t *testing.T) {
	absent := &net.OpError{Op: "dial", Err: os.ErrNotExist}
	refusal := &pgconn.PgError{Code: "28000"}
	for _, c := range []struct {
		name     string
		failures map[string]error
		want     string
	}{
		{"the sockets do not exist yet", map[string]error{"initial": absent, "socket": absent}, "initial"},
		{"the initial user is another", map[string]error{"initial": refusal}, "socket"},
		{"both", map[string]error{"initial": refusal, "socket": absent}, "socket"},
	} {
		l := &logins{ways: []*pgconn.Config{{User: "initial"}, {User: "socket"}, {User: "tcp"}}}
		used := ""
		for _, failures := range []map[string]error{c.failures, nil} {
			_, err := l.connect(t.Context(), func(_ context.Context, cfg *pgconn.Config) (*pgconn.PgConn, error) {
				used = cfg.User
				return nil, failures[cfg.User]
			})
			if err != nil {
				t.Fatalf("%s: connect failed: %v", c.name, err)
			}
		}
		if used != c.want {
			t.Errorf("%s: the next login is %q, want %q", c.name, used, c.want)
		}
	}
}
