// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"testing"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
)

func TestCopyProgressIsSeparatedFromErrors(t *testing.T) {
	e := &copier{instance: &instance{log: zap.NewNop()}}
	for line, progress := range map[string]bool{
		"waiting for checkpoint":                        true,
		"  512/23552 kB (2%), 0/1 tablespace":           true,
		"pg_basebackup: error: checksum error occurred": false,
		"0/3000028 on timeline 1":                       false,
		"":                                              false,
	} {
		if got := e.readCopyProgress(line); got != progress {
			t.Errorf("%q: got %v; want %v", line, got, progress)
		}
	}
	if got := e.copied.Progress(); got != (ha.CopyProgress{Done: 512 * ha.KiB, Total: 23 * ha.MiB}) {
		t.Errorf("progress: %+v; want 512 KiB of 23 MiB", got)
	}
}
