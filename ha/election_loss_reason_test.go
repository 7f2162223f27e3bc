// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"encoding/json"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gausskit/gausskit/ha"
)

func TestTermRecordsItsCauseAndLossReason(t *testing.T) {
	for name, c := range map[string]struct {
		change     func(*ha.Cluster)
		cause, why string
		reason     ha.LossReason
	}{
		"asynchronous": {func(*ha.Cluster) {}, "failover", "m1: its manager lost its lease", "asynchronous"},
		"unconfirmed":  {func(c *ha.Cluster) { rule("m1", 0)(c); confirmedByBoth(c) }, "failover", "m1: its manager lost its lease", "unconfirmed-commits"},
		"network outage": {reign(func(r *ha.Reign) { r.Released, r.Exact, r.End, r.Failure = true, true, 0x5000, ha.FailureLease }),
			"failover", "m1: it could not renew its lease in time", ""},
		"reboot": {reign(func(r *ha.Reign) { r.Holder = "m2" }), "re-elected", "m2: its host or manager was restarted", ""},
	} {
		in := election()
		in.Self.Monitors = true
		c.change(in.View.Cluster)
		d := ha.Decide(in)
		var r ha.Reign
		if err := json.Unmarshal([]byte(written(&d, "/reign")), &r); err != nil {
			t.Fatalf("%s: no term begins: %v", name, err)
		}
		if r.Cause != c.cause || r.Why != c.why || r.LossReason != c.reason {
			t.Errorf("%s: recorded %q (%q) with the reason %q, want %q (%q) with %q", name, r.Cause, r.Why, r.LossReason, c.cause, c.why, c.reason)
		}
	}
}

func TestFormerPrimarySettlesAnUnknownLoss(t *testing.T) {
	for name, change := range map[string]func(*ha.TermEntry){
		"no commits":       func(*ha.TermEntry) {},
		"not counted yet":  func(e *ha.TermEntry) { e.SavedWAL = nil },
		"one commit":       func(e *ha.TermEntry) { e.SavedWAL[0].Commits = 1 },
		"unreadable WAL":   func(e *ha.TermEntry) { e.SavedWAL[0].Commits = ha.CommitsUnknown },
		"another member":   func(e *ha.TermEntry) { e.SavedWAL[0].Member = "m3" },
		"restored primary": func(e *ha.TermEntry) { e.Candidates[0].LSN = 0x7000 },
		"another doubt":    func(e *ha.TermEntry) { e.LossReason = "store-recovery" },
	} {
		e := ha.TermEntry{
			Reign:      ha.Reign{Holder: "m2", Former: "m1", Timeline: 5, Parent: 4, Start: 0x5000, LossReason: "unconfirmed-commits"},
			Candidates: []ha.Verdict{{Member: "m1", Timeline: 4, LSN: 0x5100}},
			SavedWAL:   []ha.SavedWAL{{Member: "m1", Timeline: 4, End: 0x6000}},
		}
		change(&e)
		if got, want := e.Settled(), name == "no commits"; got != want {
			t.Errorf("%s: settled = %t, want %t", name, got, want)
		}
	}
}

func TestPromotionLogShowsTheMissingWAL(t *testing.T) {
	inLab(t, func(l *lab) {
		core, logs := observer.New(zap.InfoLevel)
		var alter atomic.Pointer[func(*ha.Observation)]
		old := l.healthy(3, func(c *ha.Config) { c.Engine, c.Logger = alteredEngine{l.engines[c.Name], &alter}, zap.New(core) })
		ahead := func(o *ha.Observation) { o.LSN += 1024 }
		alter.Store(&ahead)
		l.pass(4 * time.Second)
		l.crash(old)
		alter.Store(nil)
		l.newPrimary(old)
		if logs.FilterMessageSnippet("1 KiB behind its last reported position").Len() != 1 {
			l.Errorf("logged %v, want a promotion that is 1 KiB behind", logs.FilterMessageSnippet("promoting").All())
		}
	})
}
