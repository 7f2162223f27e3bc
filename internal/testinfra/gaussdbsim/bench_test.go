// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gaussdbsim_test

import (
	"context"
	"crypto/pbkdf2"
	"crypto/sha1"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
)

// BenchmarkConnect measures a SHA256 login over TCP to a server in a separate process, and the
// share of that time spent hashing the password. Only the client computes the hash; the server has
// the derived keys on disk.
func BenchmarkConnect(b *testing.B) {
	n := newNodes(b, 1)[0]
	n.start("normal")
	n.exec("create user " + user + " password '" + password + "'")
	for name, opts := range map[string]gausspgx.Options{"hashed": {NoKeyCache: true}, "cached": {}} {
		b.Run(name, func(b *testing.B) {
			cfg, err := pgx.ParseConfig(n.dsn())
			if err != nil {
				b.Fatal(err)
			}
			if err := gausspgx.Configure(&cfg.Config, opts); err != nil {
				b.Fatal(err)
			}
			b.ReportAllocs()
			var hash time.Duration
			for b.Loop() {
				conn, err := pgconn.ConnectConfig(b.Context(), &cfg.Config)
				if err != nil {
					b.Fatal(err)
				}
				if err := conn.Close(b.Context()); err != nil {
					b.Fatal(err)
				}
				if opts.NoKeyCache { // time the hash right after each login, so that both run under the same machine load
					b.StopTimer()
					hash += hashTime(b)
					b.StartTimer()
				}
			}
			if opts.NoKeyCache {
				b.ReportMetric(100*float64(hash)/float64(b.Elapsed()), "hash-%")
			}
		})
	}
}

// hashTime measures how long the client takes to hash a password.
func hashTime(b *testing.B) time.Duration {
	const iterations = 10000 // auth_iteration_count
	start := time.Now()
	if _, err := pbkdf2.Key(sha1.New, password, make([]byte, 32), iterations, 32); err != nil {
		b.Fatal(err)
	}
	return time.Since(start)
}

// BenchmarkCommit measures single-row transactions that are acknowledged once a standby has flushed
// them.
func BenchmarkCommit(b *testing.B) {
	for name, more := range map[string]string{"alone": "synchronous_commit = local", "standby": "synchronous_standby_names = 'ANY 1 (*)'"} {
		b.Run(name, func(b *testing.B) {
			primary := cluster(b, 2, more)[0]
			var next atomic.Int64
			b.SetParallelism(2)
			b.ResetTimer()
			b.RunParallel(func(pb *testing.PB) {
				conn, err := pgx.Connect(b.Context(), "host='"+primary.dir+"' port="+primary.portText()+" user="+owner+" dbname=postgres sslmode=disable")
				if err != nil {
					b.Error(err)
					return
				}
				defer conn.Close(context.Background())
				for pb.Next() {
					if _, err := conn.Exec(b.Context(), "insert into t values ($1, 'x')", next.Add(1)); err != nil {
						b.Error(err)
						return
					}
				}
			})
		})
	}
}
