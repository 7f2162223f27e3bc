// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"fmt"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// fitting is what two servers have found out about their logs.
type fitting uint8

const (
	unknownFit fitting = iota // the upstream was not reached
	fit
	misfit
)

// fits waits until the server streams, or says that only a build helps; at most
// for patience. The state is the server's own; for a misfit its detail names the
// reason.
func (e *Engine) fits(ctx context.Context, up ha.Upstream, patience time.Duration) (s HAState, found fitting, err error) {
	const askTerm, answerLimit = 500 * time.Millisecond, 5 * time.Second
	began := time.Now()
	asked, heard := began, began
	err = poll(ctx, "the upstream", func() (bool, error) {
		within, cancel := context.WithTimeout(ctx, answerLimit)
		defer cancel()
		now, err := e.client.State(within)
		if err != nil {
			// Between two states it refuses sessions, which is an answer, too.
			if answers(err) {
				heard = time.Now()
			}
			if time.Since(heard) > patience && ctx.Err() == nil {
				return false, uncertain(fmt.Errorf("the server does not respond: %w", err))
			}
			return false, e.lost(err)
		}
		s, heard = now, time.Now()
		r, err := e.client.Receiver(within)
		switch {
		case err == nil && r != nil && (s.State == StateNormal || s.State == StateCatchup):
			found = fit
			return true, nil
		case s.NeedsBuild():
			found = misfit
			return true, nil
		case time.Since(asked) > askTerm:
			asked = time.Now()
			if why := e.outranks(ctx, up); why != "" {
				s.Detail, found = why, misfit
				return true, nil
			}
		}
		return time.Since(began) > patience, nil
	})
	if err == nil && found == fit {
		err = e.rememberSystem(ctx)
	}
	return s, found, err
}

// outranks says why a standby does not follow a primary that lives, where its server
// notes no reason: the term of its WAL, or of its memory, is above the primary's
// (libpqwalreceiver.cpp: IdentifyRemoteVersion). It was promoted, and what it wrote
// then the primary does not have. From outside it looks like a standby whose upstream
// is away. "" says that it is not so, or that the primary cannot be asked.
func (e *Engine) outranks(ctx context.Context, up ha.Upstream) Detail {
	if e.cfg.Password == "" {
		return ""
	}
	const limit = time.Second
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	p, _, err := e.askSource(ctx, up.Address)
	if err != nil || !p.Writable || p.Timeline == 0 { // a server can say 0 for "not known"
		return ""
	}
	own, err := e.client.Position(ctx)
	if err != nil || own.Term <= ha.Term(p.Timeline) {
		return ""
	}
	if id, err := e.systemID(ctx); err != nil || id != p.SystemID {
		return Detail(RebuildSystemID.String())
	}
	return Detail(fmt.Sprintf("its term is %d, but the upstream's is %d", own.Term, p.Timeline))
}
