// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/gausskit/gausskit/test/testbed"
)

// settleLimit is how long the cluster may take to recover after the last fault. It allows for the
// worst-case failover time (see Bound) followed by a rejoin that copies the whole database.
const settleLimit = 90 * time.Second

// serveLimit is how long the application may wait for an acknowledgement after the last fault. It
// usually takes a few seconds.
const serveLimit = 40 * time.Second

// torture performs a whole run. The result is complete even after an error.
func torture(ctx context.Context, opts options, live io.Writer) (r *result, err error) {
	bin, err := opts.engine.binaries(ctx)
	if err != nil {
		return nil, err
	}
	s := newStage(ctx, opts, live)
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic: %v", p)
		}
		r = s.result()
		if cause := context.Cause(s.ctx); err != nil && cause != nil {
			err = errors.Join(cause, err)
		}
		if err != nil {
			s.story.say("check", "FAILED: %v", err)
		}
		r.judge(err)
		if !r.Good && opts.logs != "" {
			err = errors.Join(err, s.keepLogs(opts.logs, r.Registers.Bad))
		}
		if cerr := s.close(); cerr != nil {
			err = errors.Join(err, fmt.Errorf("clear up: %w", cerr))
			r.judge(err)
		}
	}()
	s.story.say("check", "seed %d, %s, %s mode, TTL %v, K=%d", opts.seed, opts.engine.title(bin),
		modeName(s.quorum()), opts.settings.WithDefaults().TTL, opts.settings.Durability.K)
	if err := s.open(bin); err != nil {
		return nil, err
	}
	switch {
	case opts.script != nil:
		err = opts.script(s)
	case opts.calm != nil:
		err = s.keepCalm(opts.calm)
	default:
		err = s.rounds()
	}
	err = errors.Join(err, s.finish(err == nil))
	if opts.calm != nil && err == nil {
		err = s.sameTerm(opts.calm)
	}
	return nil, err
}

// rounds injects faults until the time is up.
func (s *stage) rounds() error {
	rng := rand.New(rand.NewPCG(s.opts.seed, 0))
	for end := s.story.now() + s.opts.duration; s.story.now() < end; {
		faults, calm := draw(rng, s.kinds()), rng.IntN(3) > 0
		if err := s.round(faults, calm); err != nil {
			return err
		}
	}
	return nil
}

// round injects the faults of one round and waits until writes are acknowledged again. If the calm
// argument is true, it also waits for a full recovery and checks all rows. Otherwise the next round
// starts while the cluster is still recovering.
func (s *stage) round(faults []fault, calm bool) error {
	var group sync.WaitGroup
	errs := make([]error, len(faults))
	for i, f := range faults {
		group.Go(func() {
			testbed.Wait(s.ctx, f.after)
			errs[i] = s.inflict(s.ctx, f)
		})
	}
	group.Wait()
	if err := errors.Join(errs...); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(s.ctx, settleLimit)
	defer cancel()
	serve, cancelServe := context.WithTimeout(ctx, serveLimit)
	defer cancelServe()
	if err := s.app.AwaitWrite(serve); err != nil {
		st := s.cluster.Status.Get()
		return fmt.Errorf("%w: %s", err, s.cluster.Unsettled(&st))
	}
	if !calm {
		return nil
	}
	if err := errors.Join(s.cluster.Settle(ctx), s.cluster.AwaitStore(ctx)); err != nil {
		return err
	}
	return s.check(ctx)
}

// check verifies that the primary has every acknowledged row.
func (s *stage) check(ctx context.Context) error {
	var failed error
	for ctx.Err() == nil {
		before := s.cluster.Status.Get()
		acks := s.ledger.Snapshot()
		m := s.cluster.Member(before.Primary)
		if m == nil { // an earlier fault is still causing a role change
			failed = errors.New("check: no primary")
			testbed.Wait(ctx, 100*time.Millisecond)
			continue
		}
		rows, err := m.Rows(ctx)
		if err != nil { // the primary was just killed, and the status does not show it yet
			failed = fmt.Errorf("check: read the rows of %s: %w", m.Name(), err)
			testbed.Wait(ctx, 100*time.Millisecond)
			continue
		}
		after, err := s.cluster.Admin.Status(ctx)
		if err != nil {
			return fmt.Errorf("check: %w", err)
		}
		if after.Term != before.Term || after.Primary != before.Primary {
			continue // the member that was read may no longer be the primary
		}
		s.tellLost(s.ledger.Compare(acks, rows))
		s.story.say("check", "%s in term %d: %d acknowledged, %d rows", m.Name(), after.Term, len(acks), len(rows))
		return nil
	}
	return errors.Join(context.Cause(ctx), failed)
}

// tellLost logs the first few lost rows, and every row whose loss violates a guarantee.
func (s *stage) tellLost(lost []testbed.Ack) {
	const enough = 5
	for i, a := range lost {
		if excuse := s.excuse(a); i < enough || excuse == "" {
			s.story.say("check", "LOST row %d, acknowledged by %s between %.3f and %.3f%s", a.N, a.Member,
				a.When.From.Seconds(), a.When.To.Seconds(), excuse)
		}
	}
	if len(lost) > enough {
		s.story.say("check", "%d rows lost", len(lost))
	}
}

// excuse returns a note for the log if the row was acknowledged while the server's manager was dead
// or frozen.
func (s *stage) excuse(a testbed.Ack) string {
	if s.inHole(a) {
		return ", while its manager was away"
	}
	return ""
}

// inHole reports whether a row was acknowledged during a period in which lease mode does not
// guarantee durability. It is always false in quorum mode.
func (s *stage) inHole(a testbed.Ack) bool {
	if s.quorum() {
		return false
	}
	return slices.ContainsFunc(s.duties.holes(a.Member, &s.opts), a.When.Meets)
}

// finish stops the writers. If the run has passed, it also compares the rows of all members and
// shuts them down gracefully.
func (s *stage) finish(well bool) error {
	if !well {
		s.stopWriting()
		s.writing.Wait()
		return nil
	}
	ctx, cancel := context.WithTimeout(s.ctx, settleLimit)
	defer cancel()
	if err := s.app.AwaitWrite(ctx); err != nil {
		return err
	}
	if err := s.cluster.Settle(ctx); err != nil {
		return err
	}
	s.stopWriting()
	s.writing.Wait()
	if err := s.check(ctx); err != nil {
		return err
	}
	primary := s.cluster.Member(s.cluster.Status.Get().Primary)
	rows := 0
	for _, m := range s.cluster.Members {
		var err error
		if rows, err = testbed.AwaitSame(ctx, primary, m); err != nil {
			return err
		}
	}
	s.story.say("check", "%d rows on each member", rows)
	standbys := slices.DeleteFunc(slices.Clone(s.cluster.Members), func(m testbed.Member) bool { return m == primary })
	for _, m := range append(standbys, primary) {
		limited, cancel := context.WithTimeout(ctx, testbed.StopLimit)
		err := m.Stop(limited)
		cancel()
		if err != nil {
			return err
		}
	}
	return nil
}
