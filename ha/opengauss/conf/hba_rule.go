// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package conf

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/gausskit/gausskit/internal/format/hba"
)

// hbaMethods lists the methods that at least one build of openGauss supports. None supports
// scram-sha-256 or password.
var hbaMethods = [...]string{"trust", "reject", "md5", "sha256", "sm3", "cert", "gss", "peer", "ldap", "pam", "krb5", "sspi", "ident"}

// ParseHBARule parses one line. ok is false for a blank or comment line. The error explains why the
// server would reject the line or read it differently than intended.
func ParseHBARule(text string) (rule HBARule, ok bool, err error) {
	split, err := hba.Split(text)
	if len(split) == 0 || err != nil {
		return rule, false, err
	}
	fields := make([][]HBAToken, len(split))
	for i, f := range split {
		for _, w := range f.Words {
			if len(w.Text) > maxToken {
				return rule, false, fmt.Errorf("a word is longer than %d bytes", maxToken)
			}
			fields[i] = append(fields[i], HBAToken(w))
		}
	}
	rule, err = hbaRule(fields)
	return rule, err == nil, err
}

func hbaRule(fields [][]HBAToken) (r HBARule, err error) {
	i := 0
	single := func(what string) (HBAToken, error) {
		if i >= len(fields) {
			return HBAToken{}, fmt.Errorf("the line ends before %s", what)
		}
		f := fields[i]
		i++
		if len(f) > 1 {
			return HBAToken{}, fmt.Errorf("a list is not allowed for %s", what)
		}
		return f[0], nil
	}
	many := func(what string) ([]HBAToken, error) {
		if i >= len(fields) {
			return nil, fmt.Errorf("the line ends before %s", what)
		}
		i++
		return fields[i-1], nil
	}
	kind, err := single("the type")
	if err != nil {
		return r, err
	}
	if !slices.Contains([]string{"local", "host", "hostssl", "hostnossl"}, kind.Text) {
		return r, fmt.Errorf("type %q: want local, host, hostssl or hostnossl", kind.Text)
	}
	r.Type = kind.Text
	if r.Databases, err = many("the database"); err != nil {
		return r, err
	}
	if r.Users, err = many("the user"); err != nil {
		return r, err
	}
	if r.Type != "local" {
		if r.Address, err = single("the address"); err != nil {
			return r, err
		}
		if err := r.checkAddress(); err != nil {
			return r, err
		}
		if _, err := netip.ParseAddr(r.Address.Text); err == nil {
			mask, err := single("the netmask, which an address without a prefix length requires")
			if err != nil {
				return r, err
			}
			r.Mask = mask.Text
			if _, ok := r.prefix(); !ok {
				return r, fmt.Errorf("mask %q is not valid for the address", r.Mask)
			}
		}
	}
	method, err := single("the method")
	if err != nil {
		return r, err
	}
	r.Method = method.Text
	if !slices.Contains(hbaMethods[:], r.Method) {
		return r, fmt.Errorf("method %q: want one of %s", r.Method, strings.Join(hbaMethods[:], ", "))
	}
	for i < len(fields) {
		o, err := single("an option")
		if err != nil {
			return r, err
		}
		if !strings.Contains(o.Text, "=") {
			return r, fmt.Errorf("option %q: want name=value", o.Text)
		}
		r.Options = append(r.Options, o)
	}
	return r, nil
}

func (r HBARule) checkAddress() error {
	text := r.Address.Text
	if text == "" {
		return errors.New("the address is empty")
	}
	if strings.Contains(text, "/") {
		if _, err := netip.ParsePrefix(text); err != nil {
			return fmt.Errorf("address %q: want an IP address with a prefix length", text)
		}
	}
	return nil
}

// String formats the rule as one line without a line ending, aligned to the columns of the file
// that gs_initdb writes.
func (r HBARule) String() string {
	address := r.Address.String()
	if r.Type == "local" {
		address = ""
	} else if r.Mask != "" {
		address += " " + r.Mask
	}
	s := fmt.Sprintf("%-7s %-15s %-15s %-23s %s", r.Type, joinTokens(r.Databases), joinTokens(r.Users), address, r.Method)
	for _, o := range r.Options {
		s += " " + o.String()
	}
	return s
}

func joinTokens(tokens []HBAToken) string {
	parts := make([]string, len(tokens))
	for i, t := range tokens {
		parts[i] = t.String()
	}
	return strings.Join(parts, ",")
}

// String formats the token and adds quotes where needed. If the token did not start with a quote,
// as in +"my group", its first character stays outside the quotes. Otherwise the server would treat
// the token as an ordinary name.
func (t HBAToken) String() string {
	const special = "\" \t\r\n,#"
	quote := func(s string) string { return `"` + strings.ReplaceAll(s, `"`, `""`) + `"` }
	if !t.Quoted && t.Text != "" {
		if !strings.ContainsAny(t.Text, special) {
			return t.Text
		}
		if _, n := utf8.DecodeRuneInString(t.Text); !strings.ContainsAny(t.Text[:n], special) {
			return t.Text[:n] + quote(t.Text[n:])
		}
	}
	return quote(t.Text)
}

// LintHBA reports the problems in a pg_hba.conf: lines that the server rejects, rules that an
// earlier rule shadows, and trust rules for remote addresses. The server applies such trust rules
// only to its own tools.
func LintHBA(h *HBA) []Problem {
	var found []Problem
	var before []int
	for i, l := range h.lines {
		if l.err != nil {
			found = append(found, Problem{h.name, i + 1, "", ReasonSyntax, l.err.Error()})
		}
		if !l.active {
			continue
		}
		for _, k := range before {
			if h.lines[k].rule.covers(l.rule) {
				found = append(found, Problem{h.name, i + 1, l.rule.Type, ReasonShadowed,
					fmt.Sprintf("line %d already matches all its connections", k+1)})
				break
			}
		}
		before = append(before, i)
		if l.rule.Method == "trust" && l.rule.Type != "local" && !l.rule.isLoopback() {
			found = append(found, Problem{h.name, i + 1, l.rule.Type, ReasonTrust,
				"the server refuses remote connections with trust, except from its own tools"})
		}
	}
	return found
}

func (r HBARule) isLoopback() bool {
	p, ok := r.prefix()
	return ok && p.Addr().IsLoopback() || r.Address.is("samehost") || r.Address.Text == "localhost"
}
