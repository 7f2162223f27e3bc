// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/test/testbed"
)

const (
	writeLimit   = 500 * time.Millisecond // timeout for one write or one connection attempt
	askPause     = 10 * time.Millisecond  // interval for polling a standby to see whether it has been promoted
	connectPause = 50 * time.Millisecond  // initial backoff after a failed connection attempt; doubles each time
	connectMost  = 200 * time.Millisecond // maximum backoff; retries back off because the server forks for each attempt
	grudge       = 300 * time.Millisecond // delay before retrying a server that timed out, so that the others are tried first
	tendPause    = time.Second            // interval between health checks of the spare sessions
)

// seeker is the application's database client. It searches all members for the primary
// concurrently, so an unresponsive member causes no delay. Like a pool, it keeps a session with
// each member, because connecting during a role change is slow when all members share this
// machine's processors.
type seeker struct {
	table   string
	servers map[ha.MemberID]*pgx.ConnConfig
	ports   map[string]ha.MemberID
	now     func() time.Duration

	session *testbed.Session
	silent  ha.MemberID // the member that last timed out
	tended  time.Duration
	reserve map[ha.MemberID]chan *testbed.Session // at most one spare session per member
	group   sync.WaitGroup
}

func newSeeker(table string, members []node, ports map[string]ha.MemberID, now func() time.Duration) (*seeker, error) {
	s := &seeker{
		table: table, servers: map[ha.MemberID]*pgx.ConnConfig{}, ports: ports, now: now, reserve: map[ha.MemberID]chan *testbed.Session{},
	}
	for _, m := range members {
		cfg, err := m.appConfig() // accepts standbys too, so that a session is ready when one is promoted
		if err != nil {
			return nil, err
		}
		s.servers[m.Name()], s.reserve[m.Name()] = cfg, make(chan *testbed.Session, 1)
	}
	return s, nil
}

// Insert writes row n to the primary. If there is no primary, it waits for one.
func (s *seeker) Insert(ctx context.Context, n int64) (testbed.Ack, error) {
	if s.session == nil {
		session, err := s.seek(ctx)
		if err != nil {
			return testbed.Ack{}, err
		}
		s.session = session
	}
	limited, cancel := context.WithTimeout(ctx, writeLimit)
	defer cancel()
	ack, err := s.session.Insert(limited, s.table, n, s.now)
	if err != nil {
		s.silent = ""
		if limited.Err() != nil {
			s.silent = s.session.Member
		}
		s.Close()
		return ack, err
	}
	s.silent = ""
	if now := s.now(); now-s.tended > tendPause {
		s.tended = now
		s.tend(ctx)
	}
	return ack, nil
}

// put keeps a session as the member's spare, unless there already is one.
func (s *seeker) put(name ha.MemberID, session *testbed.Session) {
	select {
	case s.reserve[name] <- session:
	default:
		session.HangUp()
	}
}

// take returns the member's spare session, or nil.
func (s *seeker) take(name ha.MemberID) *testbed.Session {
	select {
	case session := <-s.reserve[name]:
		return session
	default:
		return nil
	}
}

// tend checks the spare sessions and reconnects as needed. It skips the member that is currently
// used for writes.
func (s *seeker) tend(ctx context.Context) {
	for name, cfg := range s.servers {
		if name == s.session.Member {
			continue
		}
		s.group.Go(func() {
			limited, cancel := context.WithTimeout(ctx, writeLimit)
			defer cancel()
			session := s.take(name)
			if session != nil && session.Conn.Ping(limited) != nil {
				session.HangUp()
				session = nil
			}
			if session == nil {
				session, _ = testbed.Connect(limited, cfg, s.ports) // retried next time if the member is down
			}
			if session != nil {
				s.put(name, session)
			}
		})
	}
}

// seek returns a session with the first member that accepts writes.
func (s *seeker) seek(ctx context.Context) (*testbed.Session, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	found := make(chan *testbed.Session)
	for name, cfg := range s.servers {
		wait := time.Duration(0)
		if name == s.silent {
			wait = grudge
		}
		s.group.Go(func() {
			testbed.Wait(ctx, wait)
			session, writable := s.scout(ctx, name, cfg)
			if session == nil {
				return
			}
			if writable {
				select {
				case found <- session:
					return
				case <-ctx.Done():
				}
			}
			s.put(name, session)
		})
	}
	select {
	case session := <-found:
		return session, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// scout waits until the given member accepts writes or ctx is done. In either case it returns the
// open session, if there is one.
func (s *seeker) scout(ctx context.Context, name ha.MemberID, cfg *pgx.ConnConfig) (session *testbed.Session, writable bool) {
	session = s.take(name)
	pause := connectPause
	for ctx.Err() == nil {
		// Let the query finish even if ctx is canceled. Interrupting it would close the session, and
		// reconnecting costs more than waiting.
		limited, cancel := context.WithTimeout(context.WithoutCancel(ctx), writeLimit)
		var err error
		if session == nil {
			session, err = testbed.Connect(limited, cfg, s.ports)
		}
		if err == nil {
			err = session.Conn.QueryRow(limited,
				"SELECT NOT pg_is_in_recovery() AND current_setting('transaction_read_only') = 'off'").Scan(&writable)
		}
		cancel()
		switch {
		case writable:
			return session, true
		case err == nil:
			testbed.Wait(ctx, askPause)
			continue
		case session != nil:
			session.HangUp()
			session = nil
		}
		testbed.Wait(ctx, pause)
		pause = min(2*pause, connectMost)
	}
	return session, false
}

// Close closes the session without waiting for an unresponsive server.
func (s *seeker) Close() {
	if session := s.session; session != nil {
		s.session = nil
		s.group.Go(session.HangUp)
	}
}

// wait returns once all sessions are closed.
func (s *seeker) wait() {
	s.group.Wait()
	for name := range s.reserve {
		if session := s.take(name); session != nil {
			session.HangUp()
		}
	}
}
