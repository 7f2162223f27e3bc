// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/test/testbed"
)

// Transient problems must not cause a failover. With the balanced profile, these include a 1.5 s
// pause of any component and 20% packet loss.

// The duration of a pause with the balanced profile, and with the default settings.
const balancedPause, defaultPause = 1500 * time.Millisecond, 400 * time.Millisecond

// calmSettings returns the settings that a run with -calm tests.
func calmSettings(quorum bool) ha.Settings {
	s := ha.Balanced()
	s.Durability = ha.Durability{K: 1, Quorum: quorum}
	return s
}

// calm holds the parameters and counters of a run with -calm.
type calm struct {
	pause  time.Duration // duration of each pause
	losses time.Duration // duration of each period of packet loss; 0 disables packet loss
	rest   time.Duration // maximum time between two pauses
	once   bool          // pause each component once, covering only one of the standbys, and then finish

	term   ha.Term // the term at the start
	pauses int
	lossy  time.Duration
}

// pause describes how to pause one component.
type pause struct {
	what  string
	begin func(*stage) (end func() error, err error)
}

// pauses returns all possible pauses, starting with those that affect the primary.
func (s *stage) pauses(members int) []pause {
	var all []pause
	for n := range members {
		who := fmt.Sprintf("standby %d", n)
		if n == 0 {
			who = "the primary"
		}
		all = append(all,
			pause{"server of " + who, func(s *stage) (func() error, error) { m := s.nth(n); return m.Server.Thaw, m.Server.Freeze() }},
			pause{"manager of " + who, func(s *stage) (func() error, error) { return s.nth(n).FreezeManager() }},
			pause{"server and manager of " + who, func(s *stage) (func() error, error) { return s.nth(n).Freeze() }},
			pause{"network of " + who, func(s *stage) (func() error, error) {
				heal := s.cluster.Isolate(s.nth(n).Name())
				return func() error { heal(); return nil }, nil
			}})
	}
	for _, party := range []testbed.Party{testbed.PartyEtcd, testbed.PartyApp} {
		all = append(all, pause{"network of " + string(party), func(s *stage) (func() error, error) {
			heal := s.cluster.Net.Isolate(party)
			return func() error { heal(); return nil }, nil
		}})
	}
	return append(all, pause{"whole network", func(s *stage) (func() error, error) {
		s.cluster.Net.ImpairAll(testbed.TroubleSilent)
		return func() error { s.cluster.Net.HealAll(); return nil }, nil
	}})
}

// nth returns the primary if n is 0, and one of the other members otherwise.
func (s *stage) nth(n int) *testbed.Real {
	primary := s.cluster.Status.Get().Primary
	all := s.cluster.Servers()
	for i, m := range all {
		if m.Name() == primary {
			return all[(i+n)%len(all)]
		}
	}
	return all[n]
}

// keepCalm alternates between packet loss and a pause of each component, until the time is up. It
// fails as soon as the term changes.
func (s *stage) keepCalm(c *calm) error {
	rng := rand.New(rand.NewPCG(s.opts.seed, 1))
	st, err := s.cluster.Admin.Status(s.ctx)
	if err != nil {
		return err
	}
	c.term = st.Term
	for end := s.story.now() + s.opts.duration; ; {
		if err := s.lose(c); err != nil {
			return err
		}
		members := len(s.cluster.Servers())
		if c.once {
			members = 2
		}
		all := s.pauses(members)
		rng.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
		for _, p := range all {
			if !c.once && s.story.now() >= end {
				return nil
			}
			if err := s.pauseOnce(c, p); err != nil {
				return err
			}
			// Vary the start of the next pause relative to the heartbeat.
			testbed.Wait(s.ctx, c.rest/4+time.Duration(rng.Int64N(int64(c.rest)*3/4)))
			if err := s.sameTerm(c); err != nil {
				return err
			}
		}
		if c.once {
			return nil
		}
	}
}

// lose causes packet loss on all connections for a while.
func (s *stage) lose(c *calm) error {
	if c.losses == 0 {
		return nil
	}
	s.story.say("fault", "each packet is lost with probability 0.2, for %s", c.losses)
	began, acked := s.story.now(), s.ledger.Len()
	s.cluster.Net.ImpairAll(testbed.TroubleLossy)
	for end := began + c.losses; s.story.now() < end && s.ctx.Err() == nil; {
		testbed.Wait(s.ctx, min(time.Second, end-s.story.now()))
		if err := s.sameTerm(c); err != nil {
			return err
		}
	}
	s.cluster.Net.HealAll()
	c.lossy += s.story.now() - began
	s.story.say("fault", "no more packets are lost; %d rows were acknowledged meanwhile", s.ledger.Len()-acked)
	if s.ledger.Len() == acked {
		return errors.New("nothing was acknowledged while packets were lost")
	}
	return s.serveAgain()
}

func (s *stage) pauseOnce(c *calm, p pause) error {
	s.story.say("fault", "%s pauses", p.what)
	end, err := p.begin(s)
	if err != nil {
		return fmt.Errorf("pause of the %s: %w", p.what, err)
	}
	testbed.Wait(s.ctx, c.pause)
	if err := end(); err != nil {
		return fmt.Errorf("end of the pause of the %s: %w", p.what, err)
	}
	c.pauses++
	return s.serveAgain()
}

// serveAgain waits until the application can write.
func (s *stage) serveAgain() error {
	ctx, cancel := context.WithTimeout(s.ctx, serveLimit)
	defer cancel()
	return s.app.AwaitWrite(ctx)
}

// sameTerm fails if a member was elected or started a new term.
func (s *stage) sameTerm(c *calm) error {
	if st := s.cluster.Status.Get(); st.Term != c.term {
		return fmt.Errorf("needless failover: term %d of %s (%s), not %d", st.Term, st.Primary, st.Reign.Cause, c.term)
	}
	return nil
}
