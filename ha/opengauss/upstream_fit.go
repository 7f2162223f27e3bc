// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"fmt"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// fitting is the result of two servers comparing their WAL.
type fitting uint8

const (
	unknownFit fitting = iota // the upstream was not reached
	fit
	misfit
)

// fits waits until the server is streaming or reports that it needs a build. The patience argument
// limits the wait. It returns the server's own state, whose detail names the reason for a mismatch.
func (fo *follower) fits(ctx context.Context, up ha.Upstream, patience time.Duration) (s HAState, found fitting, err error) {
	const askTerm, answerLimit = 500 * time.Millisecond, 5 * time.Second
	began := time.Now()
	asked, heard := began, began
	err = poll(ctx, "the upstream", func() (bool, error) {
		within, cancel := context.WithTimeout(ctx, answerLimit)
		defer cancel()
		now, err := fo.client.State(within)
		if err != nil {
			// While it changes state the server rejects sessions, which counts as a response.
			if answers(err) {
				heard = time.Now()
			}
			if time.Since(began) > time.Second && fo.replaysFor(ctx, up, err) {
				began, heard = time.Now(), time.Now()
				wait.For(ctx, time.Second) // each refused connection adds to the server's log
			}
			if time.Since(heard) > patience && ctx.Err() == nil {
				return false, uncertain(fmt.Errorf("the server does not respond: %w", err))
			}
			return false, fo.lost(err)
		}
		s, heard = now, time.Now()
		r, err := fo.client.Receiver(within)
		switch {
		case err == nil && r != nil && (s.State == StateNormal || s.State == StateCatchup):
			found = fit
			return true, nil
		case s.NeedsBuild():
			found = misfit
			return true, nil
		case time.Since(asked) > askTerm:
			asked = time.Now()
			if why := fo.peers.outranks(ctx, up); why != "" {
				s.Detail, found = why, misfit
				return true, nil
			}
		}
		return time.Since(began) > patience, nil
	})
	if err == nil && found == fit {
		err = fo.control.rememberSystem(ctx)
	}
	return s, found, err
}

// outranks detects a standby that cannot follow a running primary because the standby has a higher
// term, either in its WAL or in memory. The server itself reports no reason in this case
// (libpqwalreceiver.cpp: IdentifyRemoteVersion). Such a standby was promoted earlier and wrote WAL
// that the primary lacks, but it looks like a standby with an unreachable upstream. outranks
// returns an explanation, or "" if the standby's term is not higher or if the primary cannot be
// queried.
func (pc *peerClient) outranks(ctx context.Context, up ha.Upstream) Detail {
	if pc.cfg.Password == "" {
		return ""
	}
	const limit = time.Second
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	p, _, err := pc.askSource(ctx, up.Address)
	if err != nil || !p.Writable || p.Timeline == 0 { // a server can report 0 for unknown
		return ""
	}
	own, err := pc.client.Position(ctx)
	if err != nil || own.Term <= ha.Term(p.Timeline) {
		return ""
	}
	if id, err := pc.control.systemID(ctx); err != nil || id != p.SystemID {
		return Detail(RebuildSystemID.String())
	}
	return Detail(fmt.Sprintf("its term is %d, but the upstream's is %d", own.Term, p.Timeline))
}
