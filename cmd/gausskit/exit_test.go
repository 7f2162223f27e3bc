// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

// TestExitCodes verifies that a script can distinguish a definite failure from an uncertain
// outcome.
func TestExitCodes(t *testing.T) {
	for _, test := range []struct {
		err  error
		want exitCode
	}{
		{nil, exitDone},
		{errors.New("disk full"), exitError},
		{usage(errors.New("no such flag")), exitUsage},
		{fmt.Errorf("both: %w", errors.Join(usage(errors.New("x")), errors.New("y"))), exitUsage},
		{&ha.RefusedError{Why: "paused"}, exitRefused},
		{fmt.Errorf("apply: %w", ha.ErrPlanStale), exitRefused},
		{&ha.RefusedError{Why: "did not stop", Failed: true}, exitFailed},
		{&ha.RefusedError{Why: "not known", Failed: true, Doubt: true}, exitUncertain},
		{fmt.Errorf("no answer yet: %w", context.DeadlineExceeded), exitUncertain},
		{&dcs.UnavailableError{Op: "commit", MayHave: true, Cause: context.DeadlineExceeded}, exitUncertain},
		{&dcs.UnavailableError{Op: "load", Cause: context.DeadlineExceeded}, exitStore},
		{fmt.Errorf("open: %w", dcs.ErrDenied), exitStore},
	} {
		if got := codeOf(test.err); got != test.want {
			t.Errorf("%v: code %d, want %d", test.err, got, test.want)
		}
	}
}
