// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/gausskit/gausskit/ha/internal/panics"
)

// PledgeAsker requests pledges directly from the other members' managers, without the store.
// Package ha/httpapi implements it. Settings.FailSafe requires one on every member.
type PledgeAsker interface {
	// AskPledge calls [Node.Pledge] on the manager at q.Address and returns its answer. An error
	// counts as no pledge. The method must return soon after ctx is done, be safe for concurrent use,
	// and verify that the responder is a manager of the cluster.
	AskPledge(ctx context.Context, q PledgeRequest) (PledgeAnswer, error)
}

// pledgeCall represents one pending call to Node.Pledge.
type pledgeCall struct {
	ask    PledgeRequest
	answer chan PledgeAnswer // buffered
}

// Pledge answers a pledge request from another member's manager; see [PledgeAsker]. Call it only
// for authenticated managers of this cluster, because any requester can keep this member from
// becoming primary.
func (n *Node) Pledge(ctx context.Context, q PledgeRequest) (PledgeAnswer, error) {
	failed := func(err error) (PledgeAnswer, error) {
		return PledgeAnswer{}, fmt.Errorf("ha: cannot get a fail-safe pledge from %s: %w", n.cfg.Name, err)
	}
	c := &pledgeCall{ask: q, answer: make(chan PledgeAnswer, 1)}
	select {
	case n.pledges <- c:
	case <-n.done:
		return failed(ErrClosed)
	case <-ctx.Done():
		return failed(context.Cause(ctx))
	}
	select {
	case a := <-c.answer:
		return a, nil
	case <-n.done:
		return failed(ErrClosed)
	}
}

// askPledges asks all members concurrently, and waits until all have answered or ctx is done.
func (n *Node) askPledges(ctx context.Context, a Action, o *Outcome) error {
	type said struct {
		by  Successor
		why string // why it did not pledge
	}
	answers := make(chan said, len(a.Ask))
	for _, q := range a.Ask {
		n.workers.Go(func() { answers <- said{Successor{q.Member, q.Claim}, n.askPledge(ctx, q)} })
	}
	missing := map[MemberID]string{}
	for _, q := range a.Ask {
		missing[q.Member] = "no answer"
	}
	for range a.Ask {
		select {
		case s := <-answers:
			missing[s.by.Member] = s.why
			if s.why == "" {
				o.Pledged = append(o.Pledged, s.by)
				delete(missing, s.by.Member)
			}
			continue
		case <-ctx.Done():
		}
		break
	}
	if len(missing) == 0 {
		return nil
	}
	var all []string
	for _, q := range a.Ask {
		if why, ok := missing[q.Member]; ok {
			all = append(all, string(q.Member)+": "+why)
		}
	}
	return errors.New(strings.Join(all, "; "))
}

// askPledge returns why a member did not pledge, or "" if it did.
func (n *Node) askPledge(ctx context.Context, q PledgeRequest) string {
	if q.Address == "" {
		return "the address of its manager is unknown"
	}
	a, err := panics.Value(n.panics, "the PledgeAsker", func() (PledgeAnswer, error) { return n.cfg.Pledges.AskPledge(ctx, q) })
	switch {
	case err != nil:
		return err.Error()
	case !a.Pledged && a.Why == "":
		return "its manager refused"
	case !a.Pledged:
		return a.Why
	}
	return ""
}

// Claim returns the identifier of this member's data directory, which a [PledgeRequest] must
// name. It is empty if the engine is not a [Claimer].
func (n *Node) Claim() string { return n.self.Claim }
