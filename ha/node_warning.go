// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

// Warn raises a warning for this member, or clears it if text is empty. The warning
// appears in the member's status, the cluster's alarms and the metrics, and is logged once
// when it is raised and once when it is cleared. It does not affect elections. A member that has
// raised [AlarmNotStreaming] is reported as not streaming, even if it is connected.
//
// Warn never blocks, and repeating a call has no effect, so a periodic check can call it
// with each result. The code may be one of your own, such as "backup-overdue".
func (n *Node) Warn(code AlarmCode, text string) { n.PutWarning(Warning{Code: code, Text: text}) }

// PutWarning is like [Node.Warn], and also takes the other fields of a warning. Use it for the result of an
// engine's Rehearse method, whose ProblemCode selects the remedy.
func (n *Node) PutWarning(w Warning) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if next := n.mu.warnings.Put(w); next != n.mu.warnings {
		n.mu.warnings = next
		n.signalReport()
	}
}

// signalReport wakes the loop, which then reads what the program has reported.
func (n *Node) signalReport() {
	select {
	case n.warned <- struct{}{}:
	default:
	}
}

// programWarnings returns the warnings that the program has raised with Warn.
func (n *Node) programWarnings() Warnings {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.mu.warnings
}

// streamStalled reports whether a standby receives no WAL although it is connected.
func (w Warnings) streamStalled() bool {
	_, raised := w.Get(AlarmNotStreaming)
	return raised
}
