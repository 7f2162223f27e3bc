// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package route

import (
	"testing"
	"time"
)

func TestChangeOver(t *testing.T) {
	preparing, holding := Change{ID: "a"}, Change{ID: "a", Hold: true}
	for name, c := range map[string]struct {
		last, now   Change
		age         time.Duration
		ready, want bool
	}{
		"the hold begins":                        {last: preparing, now: holding, ready: true},
		"the server is being upgraded":           {last: holding, now: holding, age: time.Hour},
		"the successor is being promoted":        {last: holding, age: time.Second},
		"a primary accepts writes":               {last: holding, ready: true, want: true},
		"no primary appears":                     {last: holding, age: holdTimeout, want: true},
		"the primary fails before the hold":      {last: preparing, want: true},
		"the successor announces its own change": {last: holding, now: Change{ID: "b"}, ready: true, want: true},
	} {
		if got := changeOver(c.last, c.age, c.now, c.ready); got != c.want {
			t.Errorf("%s: changeOver = %t; want %v", name, got, c.want)
		}
	}
}
