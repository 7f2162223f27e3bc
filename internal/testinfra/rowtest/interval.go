// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package rowtest

import "time"

// Interval is a time range whose bounds are measured from the start of the test run.
type Interval struct{ From, To time.Duration }

// Forever is the end of an interval that is still open.
const Forever = time.Duration(1<<63 - 1)

// Covers reports whether all of o is in i.
func (i Interval) Covers(o Interval) bool { return i.From <= o.From && o.To <= i.To }

// Meets reports whether o and i overlap.
func (i Interval) Meets(o Interval) bool { return i.From <= o.To && o.From <= i.To }
