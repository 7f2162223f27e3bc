// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/internal/format/guc"
)

// GuardName is in the synchronous_standby_names of every server that is not meant to be primary. No
// standby has this name, so a server promoted without the manager's knowledge acknowledges no
// commits.
const GuardName = guc.GuardName

// GuardNames is the value of synchronous_standby_names that lists only GuardName.
const GuardNames = `ANY 1 ("` + GuardName + `")`

// SyncGrammar describes how a server parses synchronous_standby_names.
type SyncGrammar struct {
	Doubled bool // a doubled quote in a quoted name is a literal quote
}

// Parse parses every form of the value: a bare list (meaning FIRST 1), k (list), FIRST k (list) and
// ANY k (list). It passes each name in order to the add function, and returns the number of
// required acknowledgements, which is 0 for an empty value. "*" is an error.
func (g SyncGrammar) Parse(value string, add func(name string) error) (k int, err error) {
	tokens, err := g.tokens(value)
	if err != nil || len(tokens) == 0 {
		return 0, err
	}
	k, list := 1, tokens
	if last := len(tokens) - 1; tokens[last] == (syncToken{text: ")"}) {
		open := slices.Index(tokens, syncToken{text: "("})
		if open < 1 || open > 2 {
			return 0, errors.New("want a number before the parenthesis")
		}
		if open == 2 && !tokens[0].isWord("ANY") && !tokens[0].isWord("FIRST") {
			return 0, fmt.Errorf("want ANY or FIRST, not %q", tokens[0].text)
		}
		if k, err = strconv.Atoi(tokens[open-1].text); err != nil || k < 1 {
			return 0, fmt.Errorf("want a positive number, not %q", tokens[open-1].text)
		}
		list = tokens[open+1 : last]
	}
	for i, t := range list {
		switch {
		case i%2 == 1 && t != syncToken{text: ","}:
			return 0, fmt.Errorf("want a comma, not %q", t.text)
		case i%2 == 1:
		case t == syncToken{text: "*"}:
			return 0, errors.New("the wildcard * does not identify specific members")
		default:
			if err := add(t.text); err != nil {
				return 0, err
			}
		}
	}
	if len(list)%2 == 0 {
		return 0, errors.New("want a name at the end of the list")
	}
	return k, nil
}

// syncToken is a punctuation mark, a bare word, or a quoted name.
type syncToken struct {
	text string
	name bool // the token was quoted, so it is a name
}

// isWord reports whether the token is a keyword. Both engines ignore the case of keywords; openGauss
// does so through an option in its Makefile, not in the scanner's source.
func (t syncToken) isWord(word string) bool { return !t.name && strings.EqualFold(t.text, word) }

func (g SyncGrammar) tokens(s string) ([]syncToken, error) {
	const blank, mark = " \t\n\r\f\v", "(),*"
	var tokens []syncToken
	for i := 0; i < len(s); {
		switch c := s[i]; {
		case strings.IndexByte(blank, c) >= 0:
			i++
		case strings.IndexByte(mark, c) >= 0:
			tokens = append(tokens, syncToken{text: string(c)})
			i++
		case c == '"':
			name, length, err := g.quoted(s[i:])
			if err != nil {
				return nil, err
			}
			tokens = append(tokens, syncToken{text: name, name: true})
			i += length
		default:
			end := i
			for end < len(s) && strings.IndexByte(blank+mark+"\"", s[end]) < 0 {
				end++
			}
			tokens = append(tokens, syncToken{text: s[i:end]})
			i = end
		}
	}
	return tokens, nil
}

// quoted parses the quoted name at the start of s and returns its length including the quotes.
func (g SyncGrammar) quoted(s string) (name string, length int, err error) {
	for at := 1; ; {
		end := strings.IndexByte(s[at:], '"')
		if end < 0 {
			return "", 0, errors.New("no closing quote")
		}
		name += s[at : at+end]
		at += end + 1
		if !g.Doubled || at == len(s) || s[at] != '"' {
			return name, at, nil
		}
		name += `"`
		at++
	}
}
