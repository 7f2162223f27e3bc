// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest_test

import (
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/hatest"
)

// TestHandOverThatFails covers a switchover with asynchronous replication. The target lacks the end
// of the WAL, and the member that has that WAL dies. The target takes over, but the change must not
// be reported as a switchover, either in the term's record or in the response.
func TestHandOverThatFails(t *testing.T) {
	c := hatest.NewCluster(hatest.Options{Seed: 5})
	do := func(commands ...string) {
		t.Helper()
		for _, s := range commands {
			if err := c.Do(s); err != nil {
				t.Fatal(err)
			}
		}
	}
	do("settle 20s")
	old := c.Primary()
	heir := ha.MemberID("m1")
	if old == heir {
		heir = "m2"
	}
	for _, m := range c.Members() {
		if m != old {
			do("cut " + string(old) + " " + string(m))
		}
	}
	do("run 2s", "switchover "+string(heir))
	for range 200 {
		if do("run 50ms"); c.Records().Reign.Released {
			break
		}
	}
	do("crash "+string(old), "run 60s")
	if r := c.Records(); c.Primary() != "" || len(r.Answers) != 1 || r.Answers[0].Code != ha.AnswerFailed {
		t.Errorf("primary %q and answers %+v, want no primary and one failure, because a switchover accepts no loss", c.Primary(), r.Answers)
	}
	do("failover "+string(heir), "settle 40s", "run 20s")
	if r := c.Records(); r.Reign.Holder != heir || r.Reign.Cause != "failover" || r.Reign.Behind == 0 {
		t.Errorf("term = %+v, want a failover to %s with lost WAL", r.Reign, heir)
	}
	if err := c.Broken(); err != nil || c.Lost() == 0 {
		t.Errorf("broken rule %v and %d rows lost, want no broken rule and some loss", err, c.Lost())
	}
	do("heal", "restart "+string(old))
	if !c.Settle(40 * time.Second) {
		t.Errorf("the cluster did not settle within 40s")
	}
}

// TestAbandonedWALIsNotCountedAsLag checks that after a forced failover to a member that was far
// behind, the abandoned WAL does not count as lag, so the next failover finds a candidate.
func TestAbandonedWALIsNotCountedAsLag(t *testing.T) {
	o := hatest.Options{Seed: 6}
	o.Settings.MaxLag = 64 * ha.KiB
	c := hatest.NewCluster(o)
	for _, s := range []string{
		"settle 20s", "cut m1 m3", "run 5s", "writes off", "failover m3 force", "run 2s", "heal", "settle 20s", "crash m3", "run 10s",
	} {
		if err := c.Do(s); err != nil {
			t.Fatal(err)
		}
	}
	if p := c.Primary(); p == "" || p == "m3" || c.Lost() == 0 {
		t.Errorf("primary %q with %d rows lost in %+v, want a primary other than m3 and some loss", p, c.Lost(), c.Records().Reign)
	}
	if err := c.Broken(); err != nil {
		t.Error(err)
	}
}

// TestElectionWithoutCandidateWaitsQuietly crashes the primary's machine while all standbys use
// delayed replay and so cannot be promoted. The old primary then restarts with delayed replay too.
// The members must keep the first election open instead of starting new ones, and complete it when
// a member becomes eligible.
func TestElectionWithoutCandidateWaitsQuietly(t *testing.T) {
	const script = `cluster members=3 sync=1 quorum
settle 20s
unfit all delayed
crash primary
run 15s
restart all
run 40s
`
	story, err := hatest.Play(script)
	if err != nil {
		t.Fatal(err)
	}
	if broken, err := hatest.PlayedRule(story); broken != nil || err != nil {
		t.Errorf("PlayedRule = %v, %v; want no broken rule", broken, err)
	}
	if n := strings.Count(story, "electing -> standby"); n > 10 {
		t.Errorf("members gave the election up %d times", n)
	}
	story, err = hatest.Play(script + "unfit all\nsettle 20s\n")
	if err != nil {
		t.Fatal(err)
	}
	if broken, err := hatest.PlayedRule(story); broken != nil || err != nil {
		t.Errorf("PlayedRule = %v, %v; want no broken rule", broken, err)
	}
}

// TestNewRunUsesInitialSettings shortens the cluster's timeouts, then restarts the primary's
// manager while the store is unreachable. The manager falls back to its initial settings, and
// reports its server as writable for as long as they allow. The next primary must wait until that
// period has passed.
func TestNewRunUsesInitialSettings(t *testing.T) {
	for _, seed := range []string{"2", "7", "10", "11"} {
		story, err := hatest.Play("cluster members=3 sync=1 quorum ttl=9s seed=" + seed + `
settle 20s
ttl 2s
run 8s
cut-off primary
kill-node primary
restart primary
run 300ms
cut primary m1
cut primary m2
cut primary m3
run 12s
`)
		if err != nil {
			t.Fatal(err)
		}
		if broken, err := hatest.PlayedRule(story); broken != nil || err != nil {
			t.Errorf("seed %s: PlayedRule = %v, %v; want no broken rule", seed, broken, err)
		}
	}
}
