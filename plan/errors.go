// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	"github.com/gausskit/gausskit/internal/message/excerpt"
)

// Errors that callers can test for with errors.Is.
var (
	// ErrOutcome means that a step was started and its outcome is unknown, so an operator must
	// check the result ([AgainAsk]). See [Runner.Settle].
	ErrOutcome = errors.New("plan: the outcome of the step is unknown")
	// ErrBefore means that a precondition of a step failed. The step did nothing.
	ErrBefore = errors.New("plan: precondition failed")
	// ErrAfter means that a step ran, but one of its postconditions failed.
	ErrAfter = errors.New("plan: postcondition failed")
	// ErrRefused means that the operator did not confirm, or could not be asked.
	ErrRefused = errors.New("plan: not confirmed")
	// ErrOtherPlan means that the progress in the store belongs to another plan.
	ErrOtherPlan = errors.New("plan: the saved progress belongs to another plan")
	// ErrNoWayBack means that a step can no longer be undone, so the plan can only be resumed. A
	// [Call] in Step.Undo may return this error only before it has undone any part of the step.
	ErrNoWayBack = errors.New("plan: the step cannot be undone")
	// ErrSecret means that a required secret is not available.
	ErrSecret = errors.New("plan: no such secret")
)

// Phase is a part of a step.
type Phase string

// The phases, in execution order.
const (
	PhaseLook   Phase = "look" // checking whether the step is already done
	PhaseBefore Phase = "before"
	PhaseDo     Phase = "do"
	PhaseAfter  Phase = "after"
	PhaseUndo   Phase = "undo"
)

// StepError identifies the step and phase in which a run failed.
type StepError struct {
	Step  string
	Host  string
	Phase Phase
	What  string // the operation or check
	Err   error
}

// Error returns the step, the phase and the cause.
func (e *StepError) Error() string {
	where := ""
	if e.Host != "" {
		where = " on " + e.Host
	}
	text := fmt.Sprintf("plan: step %q%s: %s", e.Step, where, e.Phase)
	if e.What != "" {
		text += ": " + e.What
	}
	return text + ": " + strings.TrimPrefix(e.Err.Error(), "plan: ")
}

// Unwrap returns the cause.
func (e *StepError) Unwrap() error { return e.Err }

// ExitError reports that a program exited with a status that is not accepted.
type ExitError struct {
	Program string
	Exit    int
	Line    string // the output line that explains the failure
}

// Error returns the program, its exit status and the cause.
func (e *ExitError) Error() string {
	text := fmt.Sprintf("%s: exit status %d", e.Program, e.Exit)
	if e.Line != "" {
		text += ": " + e.Line
	}
	return text
}

// maxLine limits the bytes of a program's output in a message.
const maxLine = 300

// lastLine returns the last non-empty line, truncated to fit in a message.
func lastLine(outputs ...[]byte) string {
	return excerpt.Shorten(excerpt.LastLine(outputs...), maxLine)
}

// reason returns the output line that explains why a program failed. It prefers a fatal server
// error, such as one printed during database initialization. Otherwise it returns the last line
// that is not a cleanup message.
func reason(outputs ...[]byte) string {
	reported := make([][]byte, 0, len(outputs))
	for _, out := range outputs {
		var rest []byte
		for line := range bytes.Lines(out) {
			for _, mark := range [...]string{"FATAL:", "PANIC:"} {
				if at := bytes.Index(line, []byte(mark)); at >= 0 {
					return excerpt.Shorten(strings.TrimSpace(string(line[at:])), maxLine)
				}
			}
			if !bytes.Contains(line, []byte(": removing ")) {
				rest = append(rest, line...)
			}
		}
		reported = append(reported, rest)
	}
	return lastLine(reported...)
}
