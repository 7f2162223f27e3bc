// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package walreview

import "fmt"

// Choices says what an operator can do about a held rejoin, as the predicate of a sentence. The command
// that destroys the member's commits comes last.
func Choices(member string, promotable bool) string {
	keep := "saves the rows that are needed, and"
	if promotable {
		keep = fmt.Sprintf(`keeps its data instead of the primary's with "gausskit failover --force %s", or`, member)
	}
	return fmt.Sprintf(`%s discards its data with "gausskit reinit %s"`, keep, member)
}
