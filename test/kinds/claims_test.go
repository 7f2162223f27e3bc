// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package kinds

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/rowtest"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/test/testbed"
)

// A claim is what a status says about writes.
type claim int

const (
	noClaim claim = iota
	accepts
	blocked
)

func (v *view) claim() claim {
	switch {
	case v.Error != "", slices.ContainsFunc(v.Active, func(a ha.Alarm) bool { return a.Unless != "" }):
		return noClaim
	case v.Blocked, v.Source != nil:
		return blocked
	}
	return accepts
}

// A claimSource returns what a command says about the writes of a site, and the details for a failure.
type claimSource func(context.Context, *site) (claim, any)

func (c *cluster) statusClaim(ctx context.Context, s *site) (claim, any) {
	v := c.look(ctx, s)
	return v.claim(), v.Active
}

// queryClaim returns the column WRITES of "gausskit sdr query", for the site on which it runs.
func (c *cluster) queryClaim(ctx context.Context, s *site) (claim, any) {
	var result struct{ Sites []sdr.Seen }
	err := c.read(ctx, s, &result, "sdr", "query")
	i := slices.IndexFunc(result.Sites, func(seen sdr.Seen) bool {
		return slices.ContainsFunc(seen.Members, func(m sdr.Member) bool { return m.Name == s.hosts[0].Name })
	})
	if err != nil || i < 0 || result.Sites[i].Unseen != "" {
		return noClaim, err
	}
	if own := result.Sites[i]; !own.Writable || own.Blocked != "" {
		return blocked, own.Open
	}
	return accepts, result.Sites[i].Open
}

// watchClaims compares each site's statements about writes with the ledger, until the test ends.
func (c *cluster) watchClaims() {
	ttl := c.status().Settings.TTL
	for _, s := range c.sites {
		c.Go(func(ctx context.Context) { c.watch(ctx, s, "status", c.statusClaim, ttl) })
		if c.is(twoSites) {
			c.Go(func(ctx context.Context) { c.watch(ctx, s, "sdr query", c.queryClaim, ttl) })
		}
	}
}

func (c *cluster) watch(ctx context.Context, s *site, command string, ask claimSource, ttl time.Duration) {
	last, since := noClaim, c.Now()
	for ; ctx.Err() == nil; testbed.Wait(ctx, 2*time.Second) {
		asked := c.Now()
		said, details := ask(ctx, s)
		if said != last {
			last, since = said, c.Now()
			continue
		}
		acks := slices.DeleteFunc(c.acksSince(since), func(a rowtest.Ack) bool { return c.host(a.Member).site != s })
		if err := refute(last, rowtest.Interval{From: since, To: asked}, acks, ttl); err != nil && ctx.Err() == nil {
			c.Errorf("FALSE CLAIM: %s %v; the alarms are %+v", command, err, details)
			since = c.Now()
		}
	}
}

// refute compares a claim that a command has made throughout a period with the rows since its beginning. The records can be one
// lease old, and etcd renews all leases when it elects a leader.
func refute(said claim, period rowtest.Interval, acks []rowtest.Ack, ttl time.Duration) error {
	acks = slices.DeleteFunc(acks, func(a rowtest.Ack) bool { return a.When.To > period.To })
	first, last := period.From, period.From
	if len(acks) > 0 {
		first, last = acks[0].When.To, acks[len(acks)-1].When.To
	}
	switch {
	case said == accepts && period.To-last > 2*ttl:
		return fmt.Errorf("says that writes work, but none was acknowledged for %v", period.To-last)
	case said == blocked && last-first > 2*ttl:
		return fmt.Errorf("says that writes are blocked, but %d were acknowledged in %v", len(acks), last-first)
	}
	return nil
}

// awaitCurrentForecast returns a status whose forecast has no obstacle left over from the previous event. Managers
// poll the store's voters, so a voter that has returned counts as down for a few more seconds.
func (c *cluster) awaitCurrentForecast() (v view) {
	c.Helper()
	const pollDelay = 10 * time.Second
	asked := c.Now()
	c.Until("a current forecast", func() bool {
		v = c.status()
		f := v.Failover
		return f == nil || f.Successor != "" || f.Intended || c.Now() > asked+pollDelay
	})
	return v
}

// strikePrimary calls a function that takes the primary's host out of service, and compares the outcome with the forecast.
func (c *cluster) strikePrimary(strike func(*host)) {
	c.Helper()
	v, old := c.awaitCurrentForecast(), c.primary()
	var f ha.FailoverForecast
	if v.Failover != nil {
		f = *v.Failover
	}
	c.Note("the forecast is %+v", f)
	if f.Successor != "" && !f.Lossless {
		c.trial.warning = "the forecast"
	}
	strike(old)
	struck := c.Now()
	replaced := func() bool { return c.primary() != old }
	if f.Successor != "" || (c.is(group, pool) && v.Pause == nil) { // these kinds have no forecast, and always elect
		c.Until("writes on a successor, as the forecast says", replaced)
		c.Note("%s has replaced %s after %.1f s, of at most %.1f s", c.primary(), old, (c.Now() - struck).Seconds(), f.HostLostSeconds)
		c.checkLoss()
		return
	}
	if len(members(old.site.hosts)) == 1 {
		return
	}
	watch := 6 * v.Settings.TTL // a candidate of last resort comes late
	if f.Intended {
		watch /= 2
	}
	c.Until("the time of a failover to pass", func() bool { return replaced() || c.Now() > struck+watch })
	if replaced() {
		c.Errorf("FALSE CLAIM: %s was promoted, but the forecast said: %s", c.primary(), f.Obstacle)
	}
}

// noteSafeTime records the time before which a failover to the other site is said to lose nothing.
func (c *cluster) noteSafeTime(standby *site) {
	var s struct{ Safe time.Time }
	if err := c.read(c.Context(), standby, &s, "sdr", "query"); err != nil {
		c.Note("sdr query: %v", err)
	}
	if s.Safe.After(c.trial.safe) {
		c.trial.safe = s.Safe
	}
}

// checkLoss compares the missing rows with the warnings, the safe time and the history.
func (c *cluster) checkLoss() {
	c.Helper()
	acks := c.ledger.Snapshot()
	c.awaitCommit()
	lost := c.ledger.Compare(acks, c.Rows(c.client(c.primary())))
	terms := c.newTerms()
	doubtful := slices.IndexFunc(terms, func(t term) bool { return t.Loss.Kind != ha.LossSafe || len(t.Restores) > 0 })
	if len(lost) == 0 {
		if doubtful >= 0 && c.trial.warning == "" {
			t := terms[doubtful]
			c.Errorf("FALSE CLAIM: no loss was announced and none occurred, but term %d has the loss %v (%s)", t.Term, t.Loss, t.LossReason)
		}
		return
	}
	c.Note("%d acknowledged rows are lost; the warning was in %s", len(lost), c.trial.warning)
	if c.trial.warning == "" {
		c.Errorf("LOST ROWS: %d acknowledged rows are lost without a warning", len(lost))
	}
	if len(c.trial.unwarned) > 0 {
		c.Errorf("LOST ROWS: %d acknowledged rows are lost after remedies that gave no warning: %q", len(lost), c.trial.unwarned)
	}
	if doubtful < 0 {
		c.Errorf("FALSE CLAIM: %d acknowledged rows are lost, but the history calls all %d new terms safe", len(lost), len(terms))
	}
	if at := c.wallTime(lost[0].When.To); at.Before(c.trial.safe) {
		c.Errorf("FALSE CLAIM: a lost row was acknowledged %v before the safe time", c.trial.safe.Sub(at))
	}
}

// term is an entry of "gausskit history -o json".
type term struct {
	ha.TermEntry
	Restores []struct{} `json:"restores"`
}

// newTerms returns the terms in which the primary's site has begun to accept writes during the event.
func (c *cluster) newTerms() (terms []term) {
	c.Await("the history", func() error { return c.read(c.Context(), c.primary().site, &terms, "history") })
	began := c.wallTime(c.trial.began).UnixNano()
	return slices.DeleteFunc(terms, func(t term) bool { return t.Wall < began || t.Main })
}

// checkOneWriter looks for a row between two rows of another server, which follow each other faster than two changes of primary could.
func (c *cluster) checkOneWriter() {
	c.Helper()
	if c.trial.unconfirmed {
		return
	}
	acks := c.acksSince(c.trial.began)
	for i := 2; i < len(acks); i++ {
		before, between, after := acks[i-2], acks[i-1], acks[i]
		if before.Member == after.Member && between.Member != after.Member && after.When.To-before.When.From < time.Second {
			c.Fatalf("TWO WRITERS: %s and %s both acknowledged rows at %.2f s", after.Member, between.Member, between.When.To.Seconds())
		}
	}
}
