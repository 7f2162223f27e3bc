// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package spell suggests corrections for misspelt words.
package spell

// Distance counts the letters to insert, delete, replace or swap to turn one word into the other.
func Distance(a, b string) int {
	rows := make([][]int, len(a)+1)
	for i := range rows {
		rows[i] = make([]int, len(b)+1)
		rows[i][0] = i
	}
	for j := range rows[0] {
		rows[0][j] = j
	}
	for i := 1; i <= len(a); i++ {
		for j := 1; j <= len(b); j++ {
			cost := 1
			if a[i-1] == b[j-1] {
				cost = 0
			}
			d := min(rows[i-1][j]+1, rows[i][j-1]+1, rows[i-1][j-1]+cost)
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				d = min(d, rows[i-2][j-2]+1)
			}
			rows[i][j] = d
		}
	}
	return rows[len(a)][len(b)]
}

// Nearest returns the listed word that is closest to a misspelt word, or "" if none is close.
func Nearest(word string, list []string) string {
	const longest = 64 // longer than any word in the lists
	if len(word) > longest {
		return ""
	}
	best, least := "", max(1, len(word)/3)+1
	for _, w := range list {
		if d := Distance(word, w); d < least {
			best, least = w, d
		}
	}
	return best
}
