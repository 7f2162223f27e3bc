// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package display

import (
	"fmt"
	"time"
)

// Progress describes how far a copy has come. The remaining time is 0 if it is unknown.
func Progress[Bytes ~uint64](done, total Bytes, remaining time.Duration) string {
	const mib = 1 << 20
	text := fmt.Sprintf("%d%% (%d of %d MiB)", 100*done/max(total, 1), done/mib, total/mib)
	if remaining > 0 {
		text += fmt.Sprintf(", about %s left", remaining)
	}
	return text
}
