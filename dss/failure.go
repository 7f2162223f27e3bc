// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss

import (
	"strconv"
	"strings"
)

// failure parses a failed command's output. It returns the line that states the cause, and the DSS
// error if there is one. dsscmd prints a sentence followed by " detail reason [2241] : text". The
// last such line is used, and its text may continue on further lines.
func failure(verb, output string) (string, *Error) {
	var sentence, last string
	var found *Error
	lines := outputLines(output)
	for i, line := range lines {
		text := strings.TrimSpace(line.text)
		rest, ok := strings.CutPrefix(text, "detail reason [")
		number, message, ok2 := strings.Cut(rest, "] : ")
		code, err := strconv.Atoi(number)
		switch {
		case ok && ok2 && err == nil:
			for _, more := range lines[i+1:] {
				if _, _, chained := chainedError(more.text); !chained {
					break
				}
				message += "\n" + more.text
			}
			found = NewError(verb, "", Code(code), message)
		case found == nil && sentence == "" && isErrorLine(text):
			sentence = text
		default:
			last = text
		}
	}
	if sentence == "" {
		sentence = last
	}
	return sentence, found
}

// isErrorLine reports whether a line reports a failure.
func isErrorLine(text string) bool {
	for _, word := range [...]string{"Failed", "failed", "error", "not exist", "not found", "invalid", "hit no args"} {
		if strings.Contains(text, word) {
			return true
		}
	}
	return false
}

// ParseFailure returns the DSS error in the output of a failed command, or nil if there is none.
func ParseFailure(verb, output string) error {
	if _, err := failure(verb, output); err != nil {
		return err
	}
	return nil
}
