// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// This file words the remedies of package ha, and those for a store that is down.

// Run returns the sentence for a command. An empty host stands for any. The arguments are names, addresses
// and flags, which need no quotes.
func Run(command []string, host string) string {
	text := `Run "` + strings.Join(command, " ") + `"`
	if host != "" {
		text += " on " + host
	}
	return text + "."
}

// WithLoss adds to a sentence what its step can lose, if anything.
func WithLoss(sentence, loses string) string {
	if loses == "" {
		return sentence
	}
	return strings.TrimSuffix(sentence, ".") + ", which can lose " + loses + "."
}

// Join returns the text of a remedy from its condition, which may be empty, and the sentences of its steps.
func Join(requires string, steps []string) string {
	text := strings.Join(steps, " ")
	if requires == "" {
		return text
	}
	first, size := utf8.DecodeRuneInString(text)
	return "If " + requires + ": " + string(unicode.ToLower(first)) + text[size:]
}
