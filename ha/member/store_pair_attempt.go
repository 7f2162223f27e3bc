// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"errors"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/poweroff"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/pair"
)

// attempt is a sequence of calls of the devices, in a goroutine of its own.
type attempt struct {
	isCheck bool // it only finds out whether this host reaches its own device
	cancel  context.CancelFunc
	done    chan struct{}

	// Set before done is closed:
	took      time.Duration
	cancelled bool
	peer      *peerAnswer // nil if that device was not called
	own       *pair.Power // likewise
	requested bool        // the power-off of the other host
	succeeded bool
}

func (s *survivor) launch(ctx context.Context, isCheck bool, do func(context.Context, *attempt)) {
	calls, cancel := context.WithCancel(ctx)
	a := &attempt{isCheck: isCheck, cancel: cancel, done: make(chan struct{})}
	s.attempt = a
	go func() { // collect or run waits for it
		defer close(a.done)
		began := time.Now()
		do(calls, a)
		a.took, a.cancelled = time.Since(began), calls.Err() != nil
	}()
}

// collect takes over the results of an attempt that has ended, and reports whether it has changed the store node.
func (s *survivor) collect() (succeeded bool) {
	a := s.attempt
	if a == nil {
		return false
	}
	select {
	case <-a.done:
	default:
		return false
	}
	a.cancel()
	s.attempt = nil
	if a.requested {
		s.requestedAt = time.Now()
	}
	if a.succeeded {
		s.workedAt, s.answer = time.Now(), peerAnswer{}
		s.restUntil, s.requestedAt = time.Time{}, time.Time{}
	}
	if a.cancelled {
		return a.succeeded
	}
	if a.own != nil {
		s.noteOwnDevice(*a.own, a.peer != nil && a.peer.err == nil)
	}
	if a.peer != nil && !a.isCheck && !a.succeeded {
		s.answer = *a.peer
		s.restUntil = time.Now().Add(pair.Rest(a.took, s.config().Fence.timeout()))
	}
	return a.succeeded
}

// noteOwnDevice counts a failure only if the other device has answered, because the whole management network may be down.
func (s *survivor) noteOwnDevice(power pair.Power, peerAnswered bool) {
	if power != pair.PowerUnknown || peerAnswered {
		s.own = s.own.After(power)
	}
	if power == pair.PowerOff && !s.ownOff {
		s.log.Error("this host's own device reports that it is off, so the member will not continue alone; " +
			"the device has cut the host off, or its entry in fence.hosts names another host")
	}
	if power != pair.PowerUnknown {
		s.ownOff = power == pair.PowerOff
	}
	pause := deviceInterval
	if power == pair.PowerUnknown && !s.own.Unreachable() {
		pause = deviceRetry
	}
	s.ownCheckAt = time.Now().Add(pause)
}

// checkOwnDevice finds out in advance whether a failover has to wait for this host's own device.
func (s *survivor) checkOwnDevice(ctx context.Context) {
	if time.Now().Before(s.ownCheckAt) {
		return
	}
	timeout := s.config().Fence.timeout()
	s.launch(ctx, true, func(ctx context.Context, a *attempt) {
		if s.call(ctx, a, pair.Step{Call: pair.CallQueryOwn, Timeout: timeout}) == pair.PowerUnknown {
			s.call(ctx, a, pair.Step{Call: pair.CallQuery, Timeout: timeout})
		}
	})
}

// begin starts the attempt that a report asks for, if any.
func (s *survivor) begin(ctx context.Context, report pair.Report) {
	steps := pair.Decide(pair.Situation{
		Report: report, Rank: s.rank(), Own: s.own, Timeout: s.config().Fence.timeout(), Resting: time.Now().Before(s.restUntil),
	})
	if len(steps) == 0 {
		return
	}
	ended := pair.EndedBy(s.history.records.Load(), s.peer) // before the calls, because the host may restart after them
	requestedEarlier := time.Since(s.requestedAt) < 2*s.config().Fence.timeout()
	s.launch(ctx, false, func(calls context.Context, a *attempt) {
		began := time.Now()
		passed := s.pass(calls, a, steps)
		isOff := a.peer != nil && a.peer.power == pair.PowerOff
		if isOff && report.Seal != 0 && report.Seal != s.noted {
			s.noted = report.Seal
			s.history.note(poweroff.Entry{Member: s.peer, Term: ended.Term, Requested: requestedEarlier || a.requested, Lease: ended.Lease})
		}
		if !passed || (report.Seal == 0 && report.Wait == 0) {
			return
		}
		s.log.Warn("the device confirms that the other host is off", zap.String("host", string(s.peer)), zap.Duration("took", time.Since(began)))
		if err := s.proceed(ctx, report, ended); err != nil {
			s.log.Error("cannot run the store alone", zap.Error(err))
			return
		}
		a.succeeded = true
	})
}

// pass makes the calls of an attempt, and reports whether all of them have passed.
func (s *survivor) pass(ctx context.Context, a *attempt, steps []pair.Step) bool {
	for _, step := range steps {
		power := s.call(ctx, a, step)
		if step.Disarms(power) {
			if err := s.local.Disarm(ctx); err != nil {
				s.log.Warn("cannot disarm the store node", zap.Error(err))
			}
		}
		if !step.Passes(power) || ctx.Err() != nil {
			return false
		}
	}
	return true
}

// call makes one call, and notes its result in the attempt.
func (s *survivor) call(ctx context.Context, a *attempt, step pair.Step) pair.Power {
	ctx, cancel := context.WithTimeout(ctx, step.Timeout)
	defer cancel()
	c := s.config()
	switch step.Call {
	case pair.CallQueryOwn:
		a.own = new(powerOf(s.fencer.isOff(ctx, c.Name)))
		return *a.own
	case pair.CallQuery:
		off, err := s.fencer.isOff(ctx, s.peer)
		a.peer = &peerAnswer{power: powerOf(off, err), err: err}
	case pair.CallPowerOff:
		s.log.Warn("the store has lost its other voter; powering off that host", zap.String("host", string(s.peer)))
		err := s.fencer.powerDevice.Fence(ctx, ha.FenceInfo{Cluster: c.Cluster, Member: c.Name, Old: s.peer})
		if err != nil && !errors.Is(ctx.Err(), context.Canceled) {
			s.log.Error("cannot power off the other host", zap.String("host", string(s.peer)), zap.Error(err))
		}
		a.peer, a.requested = &peerAnswer{power: powerOf(true, err), err: err}, true
	}
	return a.peer.power
}

func powerOf(off bool, err error) pair.Power {
	switch {
	case err != nil:
		return pair.PowerUnknown
	case off:
		return pair.PowerOff
	}
	return pair.PowerOn
}

// proceed lets the local node run without the other host, and revokes the session that the power-off has ended. The store would
// otherwise keep that session, and with it the grant, for another TTL.
func (s *survivor) proceed(ctx context.Context, report pair.Report, ended pair.Ended) error {
	ctx, cancel := context.WithTimeout(ctx, pairRequestTimeout)
	defer cancel()
	if report.Wait != 0 {
		return s.local.Start(ctx, report.Wait)
	}
	if err := s.local.Continue(ctx, report.Seal); err != nil {
		return err
	}
	s.fencer.ended.Store(&ended)
	for ended.Revoke && wait.For(ctx, pair.ProbeInterval/10) {
		if s.store.Revoke(ctx, ended.Lease) == nil {
			break
		}
	}
	return nil
}
