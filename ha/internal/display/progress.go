// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package display

import (
	"fmt"
	"time"

	"github.com/gausskit/gausskit/ha/wal"
)

// Progress describes how far a copy has come. The remaining time is 0 if it is unknown.
func Progress(done, total wal.Bytes, remaining time.Duration) string {
	text := fmt.Sprintf("%d%% (%d of %d MiB)", 100*done/max(total, 1), done/wal.MiB, total/wal.MiB)
	if remaining > 0 {
		text += fmt.Sprintf(", about %s left", remaining)
	}
	return text
}
