// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hba

import (
	"errors"
	"strings"
)

// Word is a name or a keyword, without its quotes.
type Word struct {
	Text   string
	Quoted bool // the word begins with a quote, so it is not a keyword
}

// Field is a list of words that are separated by commas. It is never empty.
type Field struct {
	Words    []Word
	From, To int // the byte offsets in the line
}

// Text returns the words, separated by commas.
func (f Field) Text() string {
	texts := make([]string, len(f.Words))
	for i, w := range f.Words {
		texts[i] = w.Text
	}
	return strings.Join(texts, ",")
}

// Split splits a line into fields, as PostgreSQL and openGauss do (next_token in hba.c). The servers
// accept a misplaced comma or quote, but read the line differently than intended. Split then returns
// their reading together with an error.
func Split(line string) (fields []Field, err error) {
	line, _, _ = strings.Cut(line, "\n")
	continued := false // the last field ends with a comma
	for i := 0; i < len(line) && line[i] != '#'; {
		last := len(fields) - 1
		switch {
		case isBlank(line[i]):
			i++
		case line[i] == ',':
			switch {
			case i == 0 || isBlank(line[i-1]):
				// The server skips such a comma and treats what follows as the next field, for
				// example as users instead of databases.
				err = errors.New("a comma must not be preceded by a space")
			case line[i-1] != ',':
				continued = true
			case err == nil:
				err = errors.New("a word is missing before a comma")
			}
			i++
		default:
			w, end, whole := word(line, i)
			if !whole {
				err = errors.New("unterminated double quote")
			}
			if continued {
				fields[last].Words, fields[last].To = append(fields[last].Words, w), end
			} else {
				fields = append(fields, Field{[]Word{w}, i, end})
			}
			continued = false
			i = end
		}
	}
	if continued && err == nil {
		err = errors.New("a word is missing after a comma")
	}
	return fields, err
}

func isBlank(c byte) bool { return c == ' ' || c == '\t' || c == '\r' }

// word reads one word. Quotes may appear anywhere in it, and a doubled quote is a literal one. whole
// is false if a quote is not closed.
func word(line string, i int) (w Word, end int, whole bool) {
	var b strings.Builder
	quoted, inside := line[i] == '"', false
	for ; i < len(line); i++ {
		switch c := line[i]; {
		case inside && strings.HasPrefix(line[i:], `""`):
			b.WriteByte('"')
			i++
		case c == '"':
			inside = !inside
		case !inside && (isBlank(c) || c == ',' || c == '#'):
			return Word{b.String(), quoted}, i, true
		default:
			b.WriteByte(c)
		}
	}
	return Word{b.String(), quoted}, i, !inside
}
