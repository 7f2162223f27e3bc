// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lineage

import (
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha/wal"
)

// Origin returns the stored text that identifies a timeline, or "" if its start is unknown. The number alone does
// not identify it, because a server that is promoted by hand can choose one that the cluster uses later.
func Origin(timeline uint32, start wal.LSN) string {
	if start == 0 {
		return ""
	}
	return originPrefix(timeline) + start.String()
}

func originPrefix(timeline uint32) string { return strconv.FormatUint(uint64(timeline), 10) + " " }

// Namesakes reports whether two origins are of different timelines that both have the given number.
func Namesakes(timeline uint32, a, b string) bool {
	return a != b && strings.HasPrefix(a, originPrefix(timeline)) && strings.HasPrefix(b, originPrefix(timeline))
}
