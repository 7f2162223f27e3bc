// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"slices"
	"strconv"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/replconn"
)

// After a start, the server's first WAL receiver connects to the first channel regardless of the
// connection lock, which it reads only once connected. The server applies the result of that
// connection to every upstream, for example a WAL mismatch with a former primary that is still
// running. The upstream is therefore given the first channel at a start.

// keepOrder leaves a file's channels unchanged if only their order differs, because a running
// server would disconnect the channels that moved.
func keepOrder(f *conf.File, want map[string]string) {
	var names, old, now []string
	for n := range replconn.SlotsPerKind {
		name := "replconninfo" + strconv.Itoa(n+1)
		s, _ := f.Get(name)
		names, old, now = append(names, name), append(old, s.Value), append(now, want[name])
	}
	if !slices.Equal(slices.Sorted(slices.Values(old)), slices.Sorted(slices.Values(now))) {
		return
	}
	for i, name := range names {
		want[name] = old[i]
	}
}
