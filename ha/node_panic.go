// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/internal/panics"
)

// A panic in the program's code becomes an error whose outcome is uncertain. The state machine already
// assumes that such a call may or may not have taken effect, so the safety rules need no other case.

// sourceEngine names the engine in the report of a panic.
const sourceEngine = "the engine"

// recoverPanics wraps the parts of the configuration that the loop, an Admin or the engine calls. The
// others are wrapped where they are called.
func (n *Node) recoverPanics() {
	n.panics = n.reportPanic
	n.notes.panics = n.panics
	n.cfg.Store = panics.Store(n.cfg.Store, n.panics)
	if policy := n.cfg.Policy; policy != nil {
		n.cfg.Policy = func(a, b Candidate) (order int) {
			if err := n.panics.Run("the policy", func() { order = policy(a, b) }); err != nil {
				return DefaultPolicy(a, b) // both candidates are eligible, so either order is safe
			}
			return order
		}
	}
	if trusts := n.cfg.TrustsClock; trusts != nil {
		n.cfg.TrustsClock = func() (trusted bool) {
			_ = n.panics.Run("TrustsClock", func() { trusted = trusts() }) // after a panic, the clock is not trusted
			return trusted
		}
	}
	if check := n.cfg.CheckSource; check != nil {
		n.cfg.CheckSource = func(ctx context.Context, source MemberID) (string, error) {
			return panics.Value(n.panics, "CheckSource", func() (string, error) { return check(ctx, source) })
		}
	}
}

// reportPanic raises the alarm, and logs the stack of the first panic at each place. A repeated panic
// does not change the alarm, because each change starts a decision, which may panic again.
func (n *Node) reportPanic(p *panics.Error) {
	_, repeated := n.panicSites.LoadOrStore(p.Site, true)
	if !repeated {
		n.log.Error("recovered from a panic", zap.String("event", "panic"), zap.String("source", p.Source),
			zap.String("panic", p.Value), zap.String("stack", p.Stack))
	}
	if _, raised := n.programWarnings().Get(AlarmPanicRecovered); !repeated || !raised {
		n.Warn(AlarmPanicRecovered, p.Error()+"; the manager's log has the stack")
	}
}

// recoveringEnder is a TransactionEnder that does not panic.
type recoveringEnder struct {
	inner  TransactionEnder
	panics panics.Reporter
}

// DescribeTransactions implements TransactionEnder.
func (e recoveringEnder) DescribeTransactions(ctx context.Context, age time.Duration) (string, error) {
	return panics.Value(e.panics, sourceEngine, func() (string, error) { return e.inner.DescribeTransactions(ctx, age) })
}

// EndTransactions implements TransactionEnder.
func (e recoveringEnder) EndTransactions(ctx context.Context, age time.Duration) error {
	return e.panics.Call(sourceEngine, func() error { return e.inner.EndTransactions(ctx, age) })
}
