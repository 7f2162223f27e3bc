// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss_test

import (
	"errors"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/format/walfile/waltest"
)

func TestDamagedWALPreventsAPromotion(t *testing.T) {
	b, dir := waltest.New(walfile.OpenGauss), t.TempDir()
	applied, damaged := b.Commit(10), b.Commit(100)
	b.Change(2 * waltest.PageSize)
	elected := b.Commit(10)
	b.Write(t, dir)
	if err := opengauss.CheckReplayable(t.Context(), dir, applied, elected); err != nil {
		t.Errorf("intact WAL: %v; want no error", err)
	}
	b.Flip(damaged - 50)
	b.Write(t, dir)
	if err := opengauss.CheckReplayable(t.Context(), dir, applied, elected); !errors.Is(err, ha.ErrShortPromotion) {
		t.Errorf("damaged WAL: %v; want ErrShortPromotion", err)
	}
	if err := opengauss.CheckReplayable(t.Context(), dir, damaged, elected); err != nil {
		t.Errorf("damage in WAL that was applied: %v", err)
	}
}
