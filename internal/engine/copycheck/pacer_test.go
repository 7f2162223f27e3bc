// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package copycheck_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/copycheck"
)

func firstAttempt() copycheck.Attempt {
	return copycheck.Attempt{Upstream: ha.Upstream{Member: "m1"}, Term: 1, Request: "first", Managed: true}
}

func TestPausesGrowWithTheCostOfACopy(t *testing.T) {
	const s, m = time.Second, time.Minute
	for name, test := range map[string]struct {
		failure error
		took    time.Duration
		pauses  []time.Duration
		lasting bool
	}{
		"an unreadable file": {errors.New("open: Permission denied"), 5 * m, []time.Duration{20 * m, 40 * m, 60 * m, 60 * m}, true},
		"a quick failure":    {errors.New("No space left on device"), s, []time.Duration{4 * s, 8 * s, 16 * s, 32 * s, 64 * s, 128 * s, 128 * s}, true},
		"a copy of hours":    {ha.ErrCannotCopy, 180 * m, []time.Duration{180 * m, 180 * m}, true},
		"a lost connection":  {errors.New("connection reset"), m, []time.Duration{0, 0, 4 * m, 8 * m}, false},
		"an interruption":    {engine.Uncertain(errors.New("canceled")), m, []time.Duration{0, 0, 0, 0}, false},
	} {
		var p copycheck.Pacer
		var pauses []time.Duration
		now := time.Unix(0, 0)
		for range test.pauses {
			err := p.Note(firstAttempt(), test.failure, test.took, now)
			if !errors.Is(err, test.failure) || errors.Is(err, ha.ErrCannotCopy) != test.lasting {
				t.Errorf("%s: Note = %v, want the failure, and ErrCannotCopy: %t", name, err, test.lasting)
			}
			failed := now
			for p.Admit(firstAttempt(), now) != nil {
				now = now.Add(time.Second)
			}
			pauses = append(pauses, now.Sub(failed))
		}
		if !slices.Equal(pauses, test.pauses) {
			t.Errorf("%s: pauses = %v, want %v", name, pauses, test.pauses)
		}
	}
}

func TestPauseEndsWithItsCause(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*copycheck.Attempt)
		ends   bool
	}{
		"no change":          {func(*copycheck.Attempt) {}, false},
		"the reinit is over": {func(a *copycheck.Attempt) { a.Request = "" }, false},
		"a little space":     {func(a *copycheck.Attempt) { a.Free = 1 << 20 }, false},
		"much space":         {func(a *copycheck.Attempt) { a.Free = 1 << 30 }, true},
		"a new reinit":       {func(a *copycheck.Attempt) { a.Request = "second" }, true},
		"a new term":         {func(a *copycheck.Attempt) { a.Term++ }, true},
		"another upstream":   {func(a *copycheck.Attempt) { a.Upstream.Member = "m2" }, true},
		"no node":            {func(a *copycheck.Attempt) { a.Managed = false }, true},
	} {
		var p copycheck.Pacer
		a, now := firstAttempt(), time.Unix(0, 0)
		_ = p.Note(a, errors.New("No space left on device"), time.Minute, now)
		test.change(&a)
		if err := p.Admit(a, now); (err == nil) != test.ends {
			t.Errorf("%s: Admit = %v, want success: %t", name, err, test.ends)
		}
	}
}

func TestCopyBeginsWhenTheUpstreamWithdrawsItsReport(t *testing.T) {
	var p copycheck.Pacer
	a, now := firstAttempt(), time.Unix(0, 0)
	_ = p.Note(a, errors.New("Permission denied"), time.Minute, now)
	a.Obstacle = "a file is unreadable"
	if err := p.Admit(a, now.Add(time.Hour)); !errors.Is(err, ha.ErrCannotCopy) {
		t.Errorf("Admit during the report = %v, want ErrCannotCopy", err)
	}
	if err := p.Admit(firstAttempt(), now); err != nil {
		t.Errorf("Admit after the report = %v, want success", err)
	}
}
