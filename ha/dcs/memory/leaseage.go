// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package memory

import (
	"context"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/kvtree"
)

var _ dcs.LeaseAger = (*Store)(nil)

// LeaseAge implements [dcs.LeaseAger].
func (s *Store) LeaseAge(ctx context.Context, id dcs.LeaseID) (age time.Duration, err error) {
	err = s.do(ctx, "lease age", func(t *kvtree.Tree, now time.Duration) (err error) {
		age, err = t.LeaseAge(id, now)
		return err
	})
	return age, err
}
