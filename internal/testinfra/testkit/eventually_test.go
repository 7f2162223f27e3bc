// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package testkit_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestRetryEndsAtSuccessOrWithTheLastError(t *testing.T) {
	for _, tt := range []struct {
		succeedsAt int
		want       string
		took       time.Duration
	}{{1, "<nil>", 0}, {3, "<nil>", 4 * time.Second}, {9, "call 4", 6 * time.Second}} {
		synctest.Test(t, func(t *testing.T) {
			began, calls := time.Now(), 0
			err := testkit.Retry(5*time.Second, 2*time.Second, func() error {
				if calls++; calls == tt.succeedsAt {
					return nil
				}
				return fmt.Errorf("call %d", calls)
			})
			if took := time.Since(began); fmt.Sprint(err) != tt.want || took != tt.took {
				t.Errorf("Retry(success at call %d) = %v after %v, want %s after %v", tt.succeedsAt, err, took, tt.want, tt.took)
			}
		})
	}
}
