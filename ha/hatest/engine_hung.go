// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"context"
	"fmt"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// Conformance tests for a hung server and a restarted manager.

func observeOfAFrozenServerReturns(l *lab) {
	m := l.member(0)
	l.startPrimary(m, ha.SyncSet{})
	l.observe(m)
	l.must("freeze", m.Freeze())
	for range 2 { // first with existing connections, then without
		const patience = 200 * time.Millisecond
		ctx, cancel := context.WithTimeout(l.ctx, patience)
		began := time.Now()
		o, err := m.Engine().Observe(ctx)
		cancel()
		l.must("observe a frozen server", err)
		if took := time.Since(began); took > patience+slack {
			l.Errorf("Observe took %v despite a timeout of %v", took, patience)
		}
		l.expect("a frozen server", fieldIs("Running", o.Running, true), fieldIs("Answers", o.Answers, false),
			fieldIsNot("Problem", o.Problem, ""), fieldIs("Data", o.Data, ha.DataPresent))
	}
	l.must("thaw", m.Thaw())
	l.eventually("Writable after the thaw", func() bool { return l.observe(m).Writable })
	l.must("freeze", m.Freeze())
	l.must("stop a frozen server", m.Engine().Stop(l.ctx, ha.StopKill))
	l.stopped(m)
}

// silenceIsReported checks that a standby detects a hung upstream whose connections stay open, and
// reports it after about the configured timeout. An upstream that is merely idle must never be
// reported.
func silenceIsReported(l *lab) {
	// A standby pings its upstream after half of this timeout. The other half must be long enough for
	// a busy machine to respond.
	const patience = 1200 * time.Millisecond
	primary, standby := l.pair()
	up := primary.Upstream()
	up.Patience = patience
	l.must("follow", standby.Engine().Follow(l.ctx, up))
	silent := func() bool {
		o := l.observe(standby)
		return !o.Streaming || o.Silent >= patience
	}
	l.eventually("streaming", func() bool { return !silent() })
	for began := time.Now(); time.Since(began) < 3*patience; {
		if silent() {
			o := l.observe(standby)
			l.Fatalf("the standby of an idle upstream: Streaming = %t and Silent = %v, want true and less than %v", o.Streaming, o.Silent, patience)
		}
	}
	l.must("freeze", primary.Freeze())
	began := time.Now()
	l.eventually("Streaming to become false, or Silent to reach Patience", silent)
	if took := time.Since(began); took > 2*patience+slack {
		l.Errorf("the unresponsive upstream was detected after %v, but the timeout is %v", took, patience)
	}
	l.must("thaw", primary.Thaw())
	l.eventually("streaming again", func() bool { return !silent() })
}

// restartedKnowsItsEnd restarts a crashed standby without an upstream. The standby must report
// Recovering until its reported position covers all WAL that it confirmed before the crash.
func restartedKnowsItsEnd(l *lab) {
	primary, standby := l.member(0), l.member(1)
	l.startPrimary(primary, ha.SyncSet{K: 1, Members: []ha.MemberID{standby.Upstream().Member}})
	l.startStandby(standby, primary)
	for i := range 20 {
		l.write(primary, fmt.Sprintf("before the crash %d", i))
	}
	before := l.observe(standby)
	l.must("kill", standby.Kill())
	l.must("start on its own", standby.Engine().Start(l.ctx, ha.StartSpec{Mode: ha.StartStandby}))
	l.eventually("Answers without Recovering", func() bool {
		o := l.observe(standby)
		if o.Answers && !o.Recovering && o.LSN < before.LSN {
			l.Fatalf("the server reports that its WAL ends at %v, but it had confirmed %v", o.LSN, before.LSN)
		}
		return o.Answers && !o.Recovering
	})
}
