// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package drain

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/host/wait"
)

// transaction is a server with one transaction.
type transaction struct {
	began, commits time.Time
	ended          bool
	err            error
}

func (x *transaction) DescribeTransactions(_ context.Context, age time.Duration) (string, error) {
	if !x.ended && time.Since(x.began) > age && time.Now().Before(x.commits) {
		return "a report", nil
	}
	return "", x.err
}

func (x *transaction) EndTransactions(context.Context, time.Duration) error {
	x.ended = true
	return nil
}

func TestRun(t *testing.T) {
	const s, ms = time.Second, time.Millisecond
	follows := func(b *Board) { b.Attend("proxy", b.Change()) }
	for name, c := range map[string]struct {
		client           func(*Board)
		age, needs       time.Duration
		err              error
		postpone         bool
		takes            time.Duration
		ended, postponed bool
	}{
		"no transaction":                           {client: follows},
		"a short transaction finishes":             {client: follows, age: ms, needs: s, takes: s},
		"a long transaction is ended at once":      {client: follows, age: 3 * s, needs: time.Hour, ended: true},
		"a long transaction postpones at once":     {client: follows, age: 3 * s, needs: time.Hour, postpone: true, postponed: true},
		"a transaction becomes long":               {client: follows, age: ms, needs: time.Hour, takes: 2 * s},
		"a transaction becomes long and postpones": {client: follows, age: ms, needs: time.Hour, postpone: true, takes: 2 * s, postponed: true},
		"unknown transactions":                     {client: follows, err: errors.ErrUnsupported},
		"unknown transactions postpone":            {client: follows, err: errors.ErrUnsupported, postpone: true, postponed: true},
		"a client disconnects":                     {client: func(b *Board) { b.Forget("proxy") }, postpone: true},
		"a client falls silent":                    {client: func(*Board) {}, postpone: true, takes: clientLifetime},
		"a client confirms an earlier change":      {client: func(b *Board) { b.Attend("proxy", Change{ID: "old", Hold: true}) }, postpone: true, takes: prepareTimeout + 2*s},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b, began := NewBoard(), time.Now()
				b.Attend("proxy", Change{})
				go func() {
					for wait.For(t.Context(), ms) {
						c.client(b)
					}
				}()
				x, release := &transaction{began: began.Add(-c.age), commits: began.Add(c.needs), err: c.err}, b.Reserve()
				err := b.Run(t.Context(), Spec{Server: x, Timeout: 2 * s, Postpone: c.postpone, Log: zap.NewNop()})
				if took := time.Since(began).Truncate(s / 2); took != c.takes || x.ended != c.ended || errors.Is(err, ErrPostponed) != c.postponed {
					t.Errorf("Run = %v after %v, and ended the transaction: %t", err, took, x.ended)
				}
				held := b.Change().Hold
				if release(); (err == nil && !held) || b.Change() != (Change{}) {
					t.Errorf("clients were held: %t; after the release, the announcement is %+v", held, b.Change())
				}
			})
		})
	}
}

func TestClientsAreLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := NewBoard()
		if b.Attend(strings.Repeat("x", maxName+1), Change{}); b.HasClients() {
			t.Error("an overlong name was registered")
		}
		for i := range maxClients + 1 {
			b.Attend(fmt.Sprint(i), Change{})
		}
		if len(b.clients) != maxClients {
			t.Errorf("%d clients are registered, want %d", len(b.clients), maxClients)
		}
	})
}
