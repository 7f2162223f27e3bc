// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package sdr

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/wal"
	"github.com/gausskit/gausskit/plan"
)

// Token is the state of a site in one line of text. When each program can reach only one site,
// operators pass tokens between the two programs. For the receiving program a Token is also a
// [Site]. That Site asks the operator about anything that the token does not contain.
//
//	north yielded 0/5000148 timeline 3 at 2026-12-22T14:30:05Z by ann to south servers n1:5432,n2:5432 #9f2c31ab
//
// The trailing checksum detects typing mistakes. It does not protect against forgery.
type Token struct {
	State State
	By    string // the user or program that created the token
}

// ErrToken means that the text is not a token or contains a typing mistake.
var ErrToken = errors.New("sdr: invalid token")

// String returns the token as one line.
func (t Token) String() string {
	s := &t.State
	word := func(s string) string { // fields are separated by spaces, so they must not contain any
		if s = strings.Join(strings.Fields(s), "_"); s == "" {
			return "-"
		}
		return s
	}
	role := word(string(s.Role))
	if s.Writable {
		role += "+writable"
	}
	text := fmt.Sprintf("%s %s %s timeline %d at %s by %s", word(s.Cluster), role, s.End, s.Timeline, s.At.UTC().Format(time.RFC3339), word(t.By))
	for _, p := range []struct {
		key, value string
		is         bool
	}{
		{"term", strconv.FormatUint(s.Term, 10), s.Term != 0},
		{"to", word(s.Partner), s.Partner != ""},
		{"refused", s.Refused.String(), s.Refused != 0},
		{"servers", strings.Join(s.Addresses(), ","), len(s.Addresses()) > 0},
	} {
		if p.is {
			text += " " + p.key + " " + p.value
		}
	}
	return text + " #" + sumOf(text)
}

// Addresses returns the addresses of the site's servers, as host:port.
func (s State) Addresses() []string {
	var out []string
	for _, m := range s.Members {
		if m.Address != "" && !slices.Contains(out, m.Address) {
			out = append(out, m.Address)
		}
	}
	return out
}

// Unknown returns the addresses of the other site's servers that are not listed in s.Known. It
// returns nil if s.Known is empty or if the other site is not this site's partner.
func (s State) Unknown(other State) []string {
	if len(s.Known) == 0 || s.Partner != other.Cluster {
		return nil
	}
	return slices.DeleteFunc(other.Addresses(), func(a string) bool { return slices.Contains(s.Known, a) })
}

func sumOf(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:4])
}

// maxToken is the maximum length of a token. It leaves ample room for two site names and 16
// servers.
const maxToken = 8 << 10

// ParseToken parses the output of [Token.String]. It ignores newlines and spaces that were added in
// transit. The error matches [ErrToken].
func ParseToken(text string) (Token, error) {
	if len(text) > maxToken {
		return Token{}, fmt.Errorf("%w: too long (%d bytes)", ErrToken, len(text))
	}
	words := strings.Fields(text)
	if len(words) < 10 || len(words)%2 != 0 {
		return Token{}, fmt.Errorf("%w: a part is missing", ErrToken)
	}
	last := len(words) - 1
	if sum := sumOf(strings.Join(words[:last], " ")); !strings.EqualFold(words[last], "#"+sum) {
		return Token{}, fmt.Errorf("%w: checksum mismatch; a character is wrong or a part is missing", ErrToken)
	}
	role, writable := strings.CutSuffix(words[1], "+writable")
	t := Token{State: State{Cluster: words[0], Role: Role(fromPlaceholder(role)), Writable: writable}}
	var errs []error
	get := func(err error) { errs = append(errs, err) }
	get(t.State.End.UnmarshalText([]byte(words[2])))
	for i := 3; i < last; i += 2 {
		get(t.set(words[i], words[i+1]))
	}
	if err := errors.Join(errs...); err != nil {
		return Token{}, fmt.Errorf("%w: %w", ErrToken, err)
	}
	return t, nil
}

// fromPlaceholder returns word, or "" for the placeholder "-".
func fromPlaceholder(word string) string {
	if word == "-" {
		return ""
	}
	return word
}

func (t *Token) set(key, value string) (err error) {
	s := &t.State
	switch key {
	case "timeline":
		var n uint64
		n, err = strconv.ParseUint(value, 10, 32)
		s.Timeline = uint32(n)
	case "term":
		s.Term, err = strconv.ParseUint(value, 10, 64)
	case "at":
		s.At, err = time.Parse(time.RFC3339, value)
	case "by":
		t.By = fromPlaceholder(value)
	case "to":
		s.Partner = value
	case "refused":
		s.Refused, err = wal.ParseLSN(value)
	case "servers":
		for _, a := range strings.Split(value, ",") {
			s.Members = append(s.Members, Member{Name: a, Address: a})
		}
	}
	return err // unknown keys from later versions are ignored
}

// Name implements [Site].
func (t Token) Name() string { return t.State.Cluster }

// Look returns the state in the token.
func (t Token) Look(context.Context) (State, error) { return t.State, nil }

// Steps returns steps that ask the operator to confirm that the other program has done its part. No
// confirmation is requested for parts that do not affect this site.
func (t Token) Steps(p Part, other Site) ([]plan.Step, error) {
	ask := func(question string) []plan.Step {
		return []plan.Step{{Name: string(p), Do: []plan.Op{plan.Consent{Question: question, Facts: func(ctx context.Context) (string, error) {
			st, err := other.Look(ctx)
			if err != nil {
				return "", err
			}
			return fmt.Sprintf("Give the program that operates %s this token: %s", t.Name(), Token{State: st, By: t.By}), nil
		}}}}}
	}
	switch p {
	case PartYield: // the precondition of PartTake verifies this part
		return nil, nil
	case PartTake, PartSeize:
		return ask(fmt.Sprintf("Has %s taken over?", t.Name())), nil
	case PartJoin:
		return ask(fmt.Sprintf("Has %s started to follow %s?", t.Name(), other.Name())), nil
	case PartFence:
		return ask(fmt.Sprintf("Are all servers of %s prevented from accepting writes?", t.Name())), nil
	}
	return nil, nil
}

// Refuse implements [Site]. It succeeds only if the token shows that the site has already rejected
// the switchover.
func (t Token) Refuse(_ context.Context, yielded State) error {
	switch {
	case t.State.Writable:
		return fmt.Errorf("%w: %s accepts writes", ErrTaken, t.Name())
	case t.State.Refused == yielded.End && yielded.End != 0:
		return nil
	}
	return fmt.Errorf("%w: use the program that operates %s to reject the switchover at %s, then continue with the token printed by that program",
		ErrUnseen, t.Name(), yielded.End)
}

// Progress implements [Site]. A token cannot store progress.
func (t Token) Progress() plan.Store { return nil }
