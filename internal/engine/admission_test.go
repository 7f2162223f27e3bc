// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine_test

import (
	"context"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
)

func TestAdmission(t *testing.T) {
	code := func(c string) error { return &pgconn.PgError{Code: c} }
	hangs := context.DeadlineExceeded // represents a login that never returns
	for name, x := range map[string]struct {
		first, second error
		closed        bool
	}{
		"healthy":                   {nil, nil, false},
		"hung postmaster":           {hangs, hangs, true},
		"lock in one database":      {hangs, nil, false},
		"too many clients":          {code("53300"), code("53300"), false},
		"role refused":              {code("28000"), code("28000"), false},
		"manager out of files":      {syscall.EMFILE, syscall.EMFILE, false},
		"cannot fork":               {code("53000"), code("53000"), true},
		"missing file":              {code("58P01"), code("58P01"), true},
		"listens at no address":     {engine.ErrUnreachable, engine.ErrUnreachable, true},
		"one database is corrupted": {code("XX001"), nil, false},
	} {
		var a engine.Admission
		var queue []func(context.Context)
		now, pending := time.Now(), 0
		check := func(server int) error {
			now = now.Add(time.Second)
			why := a.Check(now, server, func(f func(context.Context)) { queue = append(queue, f) }, func(_ context.Context, second bool) error {
				if second {
					return x.second
				}
				return x.first
			})
			for _, f := range queue {
				if x.first == hangs && (pending == 0 || x.second == hangs) {
					pending++
				} else {
					f(t.Context())
				}
			}
			queue = nil
			return why
		}
		for n := range 30 {
			why, o := check(1), ha.Observation{Writable: true}
			engine.MarkClosed(&o, why)
			if alarm := o.Closed || o.WritesRefused != ""; alarm != (x.closed && n >= 7) {
				t.Fatalf("%s, after %d s: %v", name, n, why)
			}
			if onlySlow := x.first == hangs && n < 11; o.Closed != (why != nil && !onlySlow) {
				t.Fatalf("%s, after %d s: closed is %v", name, n, o.Closed)
			}
		}
		if pending > 2 {
			t.Errorf("%s: %d logins are pending", name, pending)
		}
		if why := check(2); why != nil {
			t.Errorf("%s, after a restart: %v", name, why)
		}
	}
}
