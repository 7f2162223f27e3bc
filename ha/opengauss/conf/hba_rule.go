// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package conf

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/gausskit/gausskit/internal/format/hba"
)

// hbaMethods lists the methods that the server's parser knows. It has neither scram-sha-256 nor password.
var hbaMethods = [...]string{"trust", "reject", "md5", "sha256", "sm3", "cert", "gss", "peer", "ldap", "pam", "krb5", "sspi", "ident"}

// ParseHBARule parses one line. ok is false for a blank or comment line. The error explains why the
// server would reject the line or read it differently than intended. If only the method or its options
// are the cause, the rule is returned with the error, and ok is true.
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
	if rule, err = hbaRule(fields); err != nil {
		return rule, false, err
	}
	return rule, true, rule.checkMethod()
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
		if addr, numeric := hba.ParseAddr(r.Address.Text); numeric {
			mask, err := single("the netmask, which an address without a prefix length requires")
			if err != nil {
				return r, err
			}
			r.Mask = mask.Text
			if m, _ := hba.ParseAddr(r.Mask); m.BitLen() != addr.BitLen() {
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
	for _, o := range slices.Concat(fields[i:]...) {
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
		if _, ok := r.prefix(); !ok {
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
