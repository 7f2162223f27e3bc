// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gausscatalog

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/message/unsupported"
)

func TestSharedStorageKeepsItsLayout(t *testing.T) {
	for span, converts := range map[Span]bool{
		{92848, 92862}: false, // 5.0.0 to 5.0.3
		{92862, 92954}: true,
		{92954, 92964}: false,
		{92964, 92974}: true, // 6.0.1 to 6.0.2
		{92964, 93060}: true,
		{92974, 93060}: false,
	} {
		want := "needs bin/dssserver in the new release"
		if converts {
			want = unsupported.PoolLayout
		}
		if err := CheckStorage(span, t.TempDir()); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%v: the error is %v, want %q", span, err, want)
		}
	}
}
