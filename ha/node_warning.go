// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
)

// Warn raises a warning for this member, or clears it if text is empty. The warning
// appears in the member's status, the cluster's alarms and the metrics, and is logged once
// when it is raised and once when it is cleared. It does not affect elections.
//
// Warn never blocks, and repeating a call has no effect, so a periodic check can call it
// with each result. The code may be one of your own, such as "backup-overdue".
func (n *Node) Warn(code AlarmCode, text string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if next := n.mu.warnings.With(code, text); next != n.mu.warnings {
		n.mu.warnings = next
		select {
		case n.warned <- struct{}{}:
		default:
		}
	}
}

// programWarnings returns the warnings that the program has raised with Warn.
func (n *Node) programWarnings() Warnings {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.mu.warnings
}

// logWarnings logs the warnings that were raised or cleared since its last call.
func (n *Node) logWarnings(active Warnings) {
	n.logWarningChanges(n.loggedWarnings, active)
	n.loggedWarnings = active
}

func (n *Node) logWarningChanges(logged, active Warnings) {
	if logged.sameCodes(active) {
		return
	}
	for _, w := range active.List() {
		if _, ok := logged.Get(w.Code); !ok {
			n.log.Log(w.Code.logLevel(), "alarm raised", zap.String("code", string(w.Code)), zap.String("alarm", w.Text))
		}
	}
	for _, w := range logged.List() {
		if _, ok := active.Get(w.Code); !ok {
			n.log.Info("alarm cleared", zap.String("code", string(w.Code)),
				zap.Duration("after", time.Since(w.Since).Round(time.Millisecond)))
		}
	}
}

func (c AlarmCode) logLevel() zapcore.Level {
	switch c.Severity() {
	case SeverityCritical:
		return zapcore.ErrorLevel
	case SeverityInfo:
		return zapcore.InfoLevel
	}
	return zapcore.WarnLevel
}
