// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package condition describes the condition of an alarm, without advice.
//
// The text of an alarm quotes messages of engines, of operators and of other releases, and many of them
// name the gausskit command. A description is therefore selected by the alarm's codes alone.
package condition

import (
	"strings"

	"github.com/gausskit/gausskit/internal/message/cause"
)

// memberProblem is the code of the alarm that is described by its cause alone.
const memberProblem = "member-problem"

// Of returns the description for an alarm's code and problem code. A code without one is spelled out.
func Of(code, problemCode string) string {
	what, ok := alarms[code]
	if !ok {
		what = strings.ReplaceAll(code, "-", " ")
	}
	why, ok := causes[problemCode]
	if !ok {
		why, ok = causes[cause.Kind(problemCode)]
	}
	switch {
	case !ok:
		return what
	case code == memberProblem:
		return why
	}
	return what + ": " + why
}
