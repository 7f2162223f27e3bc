// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package walfile

import (
	"encoding/binary"
	"testing"
)

func TestCheckpointTimeInBothLayouts(t *testing.T) {
	const seconds = 1_800_000_000
	for size, offset := range map[int]int{88: 64, 96: 72} {
		data := make([]byte, size)
		binary.NativeEndian.PutUint64(data[offset:], seconds)
		if got := PostgreSQL.timeOf(&record{shutdown: true}, false, data).Unix(); got != seconds+1 {
			t.Errorf("time of a checkpoint of %d bytes = %d, want %d", size, got, seconds+1)
		}
	}
}
