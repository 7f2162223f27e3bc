// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package client

import "strings"

// effect is what an SQL text does to the transaction in which it runs.
type effect uint8

const (
	continues effect = iota
	rollsBack        // its last statement rolls back, and nothing else ends the transaction
	mayCommit        // it commits, or runs further statements after a rollback
)

// effectOf finds the statements that end a transaction. If backslashes is set, a backslash escapes
// the next character in every string, as with standard_conforming_strings = off.
func effectOf(sql string, backslashes bool) effect {
	result, bodies := continues, 0
	single := !strings.Contains(sql, ";")
	for s := (scanner{sql, backslashes}); s.rest != ""; {
		var words [3]string // the first tokens of the statement
		n := 0
		for token := s.next(); token != "" && token != ";"; token = s.next() {
			if n > 0 && strings.EqualFold(token, "begin") { // BEGIN ATOMIC, or a procedure on openGauss
				bodies++
			}
			if n < len(words) {
				words[n] = token
			} else if single {
				return statementEffect(words)
			}
			n++
		}
		switch e := statementEffect(words); {
		case n == 0:
		case bodies > 0 && n == 1 && oneOf(words[0], "end"):
			bodies--
		case e == mayCommit || result == rollsBack:
			return mayCommit
		default:
			result = e
		}
	}
	return result
}

// statementEffect classifies one statement by its first tokens.
func statementEffect(words [3]string) effect {
	verb, option := words[0], words[1]
	if oneOf(option, "work", "transaction") {
		option = words[2]
	}
	switch {
	case oneOf(verb, "commit"), oneOf(verb, "end") && oneOf(option, "", "and"):
		return mayCommit
	case oneOf(verb, "prepare") && oneOf(words[1], "transaction") && !oneOf(words[2], "as", "("):
		return mayCommit
	case oneOf(verb, "rollback", "abort") && !oneOf(option, "to"):
		return rollsBack
	}
	return continues
}

func oneOf(token string, words ...string) bool {
	for _, word := range words {
		if strings.EqualFold(token, word) {
			return true
		}
	}
	return false
}

// scanner splits SQL into tokens, by the rules in "Lexical Structure" of PostgreSQL's manual.
type scanner struct {
	rest        string
	backslashes bool
}

// next returns the next word, quoted text or other character. It returns "" at the end.
func (s *scanner) next() string {
	for s.rest != "" {
		text, n := s.rest, 1
		c, skip := text[0], false
		switch {
		case c <= ' ':
			skip = true
		case strings.HasPrefix(text, "--"):
			n, skip = strings.IndexAny(text, "\r\n"), true
			if n < 0 {
				n = len(text)
			}
		case strings.HasPrefix(text, "/*"):
			n, skip = commentLength(text), true
		case c == '\'' || c == '"':
			n = quotedLength(text, c == '\'' && s.backslashes)
		case strings.HasPrefix(text, "e'") || strings.HasPrefix(text, "E'"):
			n = 1 + quotedLength(text[1:], true)
		case c == '$':
			n = dollarQuotedLength(text)
		case isLetter(c):
			for n < len(text) && (isLetterOrDigit(text[n]) || text[n] == '$') {
				n++
			}
		}
		s.rest = text[n:]
		if !skip {
			return text[:n]
		}
	}
	return ""
}

func isLetter(c byte) bool { return c == '_' || c >= 0x80 || ('a' <= c|0x20 && c|0x20 <= 'z') }

func isLetterOrDigit(c byte) bool { return isLetter(c) || ('0' <= c && c <= '9') }

// commentLength returns the length of the block comment at the start of text. Such comments nest.
func commentLength(text string) int {
	for i, depth := 0, 0; i+1 < len(text); i++ {
		switch text[i : i+2] {
		case "/*":
			depth, i = depth+1, i+1
		case "*/":
			depth, i = depth-1, i+1
			if depth == 0 {
				return i + 1
			}
		}
	}
	return len(text)
}

// quotedLength returns the length of the string or quoted identifier at the start of text.
func quotedLength(text string, backslashes bool) int {
	for i, quote := 1, text[0]; i < len(text); i++ {
		doubled := text[i] == quote && i+1 < len(text) && text[i+1] == quote
		if doubled || (backslashes && text[i] == '\\') {
			i++
		} else if text[i] == quote {
			return i + 1
		}
	}
	return len(text)
}

// dollarQuotedLength returns the length of the dollar-quoted string at the start of text, or 1 if
// the dollar sign does not start one.
func dollarQuotedLength(text string) int {
	n := 1
	for n < len(text) && (isLetter(text[n]) || (n > 1 && isLetterOrDigit(text[n]))) {
		n++
	}
	if n == len(text) || text[n] != '$' {
		return 1
	}
	tag := text[:n+1]
	if body := strings.Index(text[len(tag):], tag); body >= 0 {
		return body + 2*len(tag)
	}
	return len(text)
}
