// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postmaster

import (
	"context"
	"errors"
	"reflect"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// line is a fake session that records how it is used.
type line struct {
	up     atomic.Bool
	broken bool
}

// phone creates fake sessions and runs queries on them.
type phone struct {
	lines []*line
	wrong error
}

func (p *phone) connect(context.Context) (*line, error) {
	l := &line{}
	l.up.Store(true)
	p.lines = append(p.lines, l)
	return l, nil
}

func (p *phone) ask(_ context.Context, l *line) (wrong, err error) {
	if l.broken || !l.up.Load() {
		return nil, errors.New("broken")
	}
	return p.wrong, nil
}

func (p *phone) up() []bool {
	var all []bool
	for _, l := range p.lines {
		all = append(all, l.up.Load())
	}
	return all
}

func TestPeerSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p phone
		s := NewPeerSession(func(l *line) { l.up.Store(false) })
		expect := func(what, peer string, want error, up ...bool) {
			t.Helper()
			if err := s.Ask(t.Context(), peer, p.connect, p.ask); !errors.Is(err, want) || !reflect.DeepEqual(p.up(), up) {
				t.Errorf("%s: %v, sessions %v, want %v", what, err, p.up(), up)
			}
		}
		no := errors.New("a standby")
		expect("first question", "m1", nil, true)
		p.wrong = no
		expect("a wrong answer is one", "m1", no, true)
		p.wrong = nil
		expect("another peer", "m2", nil, false, true)
		p.lines[1].broken = true
		expect("an old session that is broken", "m2", nil, false, false, true)
		time.Sleep(sessionLifetime - time.Second)
		expect("within the time", "m2", nil, false, false, true)
		time.Sleep(sessionLifetime + time.Second)
		synctest.Wait()
		if p.lines[2].up.Load() {
			t.Error("the session is kept for ever")
		}
		expect("afterwards", "m2", nil, false, false, false, true)
		s.Close()
		if p.lines[3].up.Load() {
			t.Error("the session outlives Close")
		}
	})
}

// TestPeerSessionClosesDuringAQuery verifies that the idle timer does not race with a query, even
// if it fires during or just before the query.
func TestPeerSessionClosesDuringAQuery(t *testing.T) {
	var p phone
	s := NewPeerSession(func(l *line) { l.up.Store(false) })
	var all sync.WaitGroup
	for range 4 {
		all.Go(func() {
			for range 2000 {
				if err := s.Ask(t.Context(), "m1", p.connect, p.ask); err != nil {
					t.Error(err)
				}
			}
		})
		all.Go(func() {
			for range 2000 {
				s.leave()
			}
		})
	}
	all.Wait()
	s.Close()
}
