// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"strings"

	"github.com/gausskit/gausskit/internal/message/cause"
	"github.com/gausskit/gausskit/internal/message/frozen"
)

// Earlier releases stored some facts only as text. Package frozen has those texts.

// formerProblemCode returns the code of a problem in a Machine that has only the text.
func formerProblemCode(m *Machine) string {
	if m.Problem == m.Veto {
		return cause.Veto
	}
	return frozen.ProblemCode(m.Problem)
}

// problemCode returns ProblemCode. It also recognizes the problems that managers of earlier releases
// report without a code.
func (s *MemberStatus) problemCode() string {
	if s.ProblemCode == "" && s.Problem != "" {
		return frozen.ProblemCode(s.Problem)
	}
	return s.ProblemCode
}

// forOtherWrites returns OtherWrites. It also recognizes answers from managers of the first
// release, which report this only in the text.
func (a *Answer) forOtherWrites() bool {
	return a.OtherWrites || (a.Code == AnswerRefused && strings.Contains(a.Why, frozen.OtherWrites))
}
