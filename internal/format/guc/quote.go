// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package guc

import "strings"

// Quote puts a value in single quotes for postgresql.conf. It doubles quotes, and also backslashes,
// because the server interprets C escapes. ok is false if the value has a line break or NUL byte.
func Quote(value string) (quoted string, ok bool) {
	if strings.ContainsAny(value, "\x00\n\r") {
		return "", false
	}
	return "'" + strings.NewReplacer(`\`, `\\`, `'`, `''`).Replace(value) + "'", true
}

// QuotedLength returns the length of the quoted string at the start of text, including its quotes.
// ok is false if the string does not end on its line.
func QuotedLength(text string) (n int, ok bool) {
	line, _, _ := strings.Cut(text, "\n")
	for i := 1; i < len(line); i++ {
		switch {
		case line[i] == '\\', strings.HasPrefix(line[i:], "''"):
			i++
		case line[i] == '\'':
			return i + 1, true
		}
	}
	return 0, false
}

// Unquote returns the value of a string that [QuotedLength] has delimited (guc-file.l: GUC_scanstr
// in openGauss, DeescapeQuotedString in PostgreSQL).
func Unquote(quoted string) string {
	text := quoted[1 : len(quoted)-1]
	if !strings.ContainsAny(text, `\'`) {
		return text
	}
	var b strings.Builder
	for i := 0; i < len(text); i++ {
		c := text[i]
		if c == '\'' {
			i++ // the second quote of a doubled quote
		} else if c == '\\' && i+1 < len(text) {
			var n int
			c, n = unescape(text[i+1:])
			i += n
		}
		b.WriteByte(c)
	}
	return b.String()
}

// unescape decodes the text after a backslash, and returns the number of bytes that it has read.
func unescape(text string) (c byte, n int) {
	if i := strings.IndexByte("bfnrt", text[0]); i >= 0 {
		return "\b\f\n\r\t"[i], 1
	}
	for n < min(3, len(text)) && '0' <= text[n] && text[n] <= '7' {
		c = c<<3 + (text[n] - '0')
		n++
	}
	if n == 0 {
		return text[0], 1
	}
	return c, n
}
