// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

// TestSwitchoverReportsAFailedPromotion checks that the error names the vetoed promotion, whether or
// not the request names the target.
func TestSwitchoverReportsAFailedPromotion(t *testing.T) {
	for _, named := range []bool{false, true} {
		inLab(t, func(l *lab) {
			var hook asking
			primary := l.healthy(2, hook.install)
			hook.set(func(_ context.Context, i ha.HookInfo) error {
				if i.Member != primary {
					return errors.New("month-end closing")
				}
				return nil
			})
			var target ha.MemberID
			if named {
				target = l.other(primary)
			}
			answer, err := l.admin.Switchover(l.Context(), target)
			explained := strings.Contains(answer.Why, "is the primary again") && strings.Contains(answer.Why, "vetoed")
			if err == nil || answer.Code != ha.AnswerFailed || !explained {
				l.Errorf("switchover to %q = %+v, %v; want a failure with its cause", target, answer, err)
			}
		})
	}
}
