// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"strings"

	"github.com/gausskit/gausskit/internal/format/quote"
)

// Quote joins words with spaces, quoting them so that a POSIX shell reads each one literally. Words
// that need no quotes are left unquoted.
func Quote(words ...string) string {
	quoted := make([]string, len(words))
	for i, w := range words {
		quoted[i] = quoteIfNeeded(w)
	}
	return strings.Join(quoted, " ")
}

func quoteIfNeeded(w string) string {
	plain := func(r rune) bool {
		return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("_@%+=:,./-", r)
	}
	if w != "" && strings.IndexFunc(w, func(r rune) bool { return !plain(r) }) < 0 {
		return w
	}
	return quote.Shell(w)
}
