// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build unix

package verify_test

import (
	"context"
	"strings"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/internal/data/verify"
	"github.com/gausskit/gausskit/internal/testinfra/pgtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func connector(s *pgtest.Server) verify.Connect {
	return func(ctx context.Context, database string) (*pgx.Conn, error) {
		cfg, err := pgx.ParseConfig("postgres://" + pgtest.User + "@" + s.Address + "/postgres?sslmode=disable")
		if err != nil {
			return nil, err
		}
		cfg.Password, cfg.Database = pgtest.Password, database
		return pgx.ConnectConfig(ctx, cfg)
	}
}

func TestFullDiskIsNoDamage(t *testing.T) {
	direct := connector(pgtest.New(t).Primary)
	for _, failure := range []*pgconn.PgError{
		{Code: "XX000", Message: "could not write init file", File: "relcache.c", Routine: "write_item"},
		{Code: "XX000", Message: `could not extend file "base/1/2": ` + syscall.EDQUOT.Error()},
	} {
		report, err := verify.Quick(t.Context(), func(ctx context.Context, database string) (*pgx.Conn, error) {
			if database == "template1" {
				return nil, failure
			}
			return direct(ctx, database)
		})
		testkit.Must(t, err)
		if found := report.Findings; len(found) != 1 || found[0].Damaged() || !strings.Contains(found[0].Fix, "disk space") {
			t.Errorf("%s: findings %+v, want one unchecked database with advice about disk space", failure.Message, found)
		}
	}
}

func FuzzPage(f *testing.F) {
	f.Add([]byte{12: 32, 14: 40, 16: 0, 17: 1, 24: 40, 25: 0x80, 26: 60}, true)
	f.Add([]byte{12: 32, 14: 40, 16: 240, 28: 40, 29: 0x80, 30: 60}, false)
	f.Fuzz(func(_ *testing.T, data []byte, heap bool) {
		page := make([]byte, 256)
		copy(page, data)
		verify.ParsePage(page, heap)
	})
}
