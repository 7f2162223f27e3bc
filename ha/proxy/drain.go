// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package proxy

import (
	"bytes"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gausskit/gausskit/ha/route"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// A session cannot move to another server. Before a planned change, the proxy closes sessions between two
// transactions where it can, so that their clients are in no doubt about a commit.

const (
	// A server stops only after all sessions have exited, which takes seconds for hundreds of them. All but
	// keptSessions therefore end beforehand, a few at a time.
	keptSessions, closingAtOnce = 24, 12
	shedTimeout                 = 4 * time.Second
	// A session younger than shortLife probably serves one request, and gets finishTimeout to end by itself.
	shortLife, finishTimeout = time.Second, 250 * time.Millisecond
)

// session is a connection to the primary.
type session struct {
	began time.Time
	end   func() // lets the server answer what it has received, and sends it nothing more

	answered atomic.Int64 // time from began to the server's last data; 0 if the client has sent data since
	ready    atomic.Bool  // that data reported, in clear text, that no transaction is open
	ending   atomic.Bool
}

func (s *session) noteRequest([]byte) { s.answered.Store(0) }

func (s *session) noteResponse(b []byte) {
	s.ready.Store(bytes.HasSuffix(b, []byte(readyForQuery)))
	s.answered.Store(int64(time.Since(s.began)))
}

// idle reports whether a session has no transaction that may still finish. The manager has ended those from
// before the cutoff, which is all that is known about an encrypted session.
func (s *session) idle(cutoff time.Time) bool {
	answered := time.Duration(s.answered.Load())
	return answered != 0 && (s.ready.Load() || s.began.Add(answered).Before(cutoff))
}

// sessionSet holds the connections to the primary. The zero value is ready to use.
type sessionSet struct{ all sync.Map }

func (set *sessionSet) add(s *session) (remove func()) {
	set.all.Store(s, nil)
	return func() { set.all.Delete(s) }
}

// list returns the sessions that are in use, and the number of those that are ending.
func (set *sessionSet) list() (open []*session, ending int) {
	for key := range set.all.Range {
		if s := key.(*session); s.ending.Load() {
			ending++
		} else {
			open = append(open, s)
		}
	}
	return open, ending
}

// drain implements [route.Config].Drain.
func (set *sessionSet) drain(ctx context.Context, d *route.Drain) {
	cutoff, recently := time.Now().Add(-d.Change.Timeout), time.Now().Add(-shortLife)
	young := func(s *session) bool { return s.began.After(recently) }
	closable := func(s *session) bool { return !d.Change.Tentative && !young(s) && s.idle(cutoff) }
	set.shed(ctx, d, closable)
	if !d.Prepared() {
		return
	}
	d.Block()
	for soon, confirmed := time.Now().Add(finishTimeout), false; ; {
		open, ending := set.list()
		endSessions(open, len(open), closable)
		if !confirmed && (!slices.ContainsFunc(open, young) || time.Now().After(soon)) {
			d.Drained()
			confirmed = true
		}
		if len(open)+ending == 0 || !wait.For(ctx, 2*time.Millisecond) {
			return
		}
	}
}

// shed ends idle sessions until few remain, or none has been idle for a while.
func (set *sessionSet) shed(ctx context.Context, d *route.Drain, closable func(*session) bool) {
	ctx, cancel := context.WithTimeout(ctx, shedTimeout)
	defer cancel()
	for advanced := time.Now(); time.Since(advanced) < finishTimeout; {
		open, ending := set.list()
		if len(open) <= keptSessions {
			return
		}
		if slices.ContainsFunc(open, closable) {
			d.Block() // or their clients would connect again
			advanced = time.Now()
		}
		endSessions(open, min(closingAtOnce-ending, len(open)-keptSessions), closable)
		if !wait.For(ctx, 2*time.Millisecond) {
			return
		}
	}
}

// endSessions ends at most n of the sessions that match.
func endSessions(open []*session, n int, match func(*session) bool) {
	for _, s := range open {
		if n > 0 && match(s) {
			s.ending.Store(true)
			s.end()
			n--
		}
	}
}
