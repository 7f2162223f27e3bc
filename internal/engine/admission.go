// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha"
)

const (
	admissionInterval = 3 * time.Second // pause between login attempts
	secondLoginDelay  = time.Second     // how long the first login must keep failing before the second starts
	admissionTimeout  = 4 * time.Second // how long the first login must keep failing before that is reported
	slowLoginTimeout  = 8 * time.Second // how long a login may be pending before the server counts as hung
)

// Admission checks that a server accepts new sessions. This needs a separate check because the
// engines monitor the server over a long-lived session, which keeps working even when the
// postmaster hangs.
//
// A login attempt has no timeout and is not repeated while it is pending. A slow server therefore
// passes as soon as one login completes, and a hung server is not flooded with connections. The
// zero value is ready for use.
type Admission struct {
	mu     sync.Mutex
	server int
	logins *[2]login
}

type login struct {
	pending bool
	ended   time.Time
	failing time.Time // start of the first attempt since the last success
	err     error
}

func (l *login) failsFor(now time.Time, d time.Duration) bool {
	return !l.failing.IsZero() && now.Sub(l.failing) >= d
}

// Check returns an error if the server with the given process ID does not accept new sessions. It
// never blocks, because it starts login attempts in the background through the run callback.
//
// The try callback performs one login. While the regular login is failing, Check also calls try
// with second=true, and try should then connect to a different database if there is one.
func (a *Admission) Check(now time.Time, server int, run func(func(context.Context)), try func(ctx context.Context, second bool) error) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.logins == nil || a.server != server {
		a.server, a.logins = server, &[2]login{{ended: now}}
	}
	logins := a.logins
	first, second := &logins[0], &logins[1]
	for i := range logins {
		l := &logins[i]
		if l == second && !first.failsFor(now, secondLoginDelay) {
			l.failing = time.Time{}
			break
		}
		if l.pending || now.Sub(l.ended) < admissionInterval {
			continue
		}
		l.pending = true
		if l.failing.IsZero() {
			l.failing = now
		}
		run(func(ctx context.Context) {
			began := time.Now()
			err := try(ctx, l == second)
			a.mu.Lock()
			defer a.mu.Unlock()
			l.pending = false
			l.ended = now.Add(time.Since(began))
			l.err = err
			if !rejectsAllLogins(err) {
				l.failing, l.err = time.Time{}, nil
			}
		})
	}
	if !first.failsFor(now, admissionTimeout) || !second.failsFor(now, secondLoginDelay) {
		return nil
	}
	if !first.failsFor(now, slowLoginTimeout) {
		return cmp.Or(first.err, errSlowLogin)
	}
	return cmp.Or(first.err, errors.New("the server does not respond to login attempts"))
}

// errSlowLogin raises alarms but does not cause the server to be replaced, because the server may
// only be overloaded.
var errSlowLogin = errors.New("logins have been pending for several seconds")

// ErrUnreachable means that the server does not accept connections on any of its addresses. It is
// returned by the login callback passed to [Admission.Check].
var ErrUnreachable = errors.New("cannot connect to the server")

// rejectsAllLogins reports whether a failed login shows that no client could log in. It returns
// false if the server has reached its connection limit, if it rejected only this role, or if the
// error occurred in the manager's own process.
func rejectsAllLogins(err error) bool {
	const tooManyClients = "53300"
	var answer *pgconn.PgError
	if !errors.As(err, &answer) {
		return errors.Is(err, ErrUnreachable)
	}
	for _, class := range []string{"53", "58", "XX"} { // resources, system errors, internal errors
		if strings.HasPrefix(answer.Code, class) {
			return answer.Code != tooManyClients
		}
	}
	return false
}

// MarkClosed records an error from [Admission.Check] in an observation.
func MarkClosed(o *ha.Observation, why error) {
	if why == nil {
		return
	}
	text := "the server admits no new connections: " + why.Error()
	o.Closed, o.Warnings = !errors.Is(why, errSlowLogin), o.Warnings.With(ha.AlarmNoNewConnections, text)
	if o.Writable && !o.Closed {
		o.WritesRefused = cmp.Or(o.WritesRefused, text)
	}
	if !o.Writable {
		o.Unfit = text
	}
}
