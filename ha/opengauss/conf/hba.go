// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package conf

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/format/hba"
)

// HBA is a parsed pg_hba.conf. Unchanged parts are preserved byte for byte. It keeps the order of
// the lines, unlike gs_guc, which sorts the whole file whenever it adds a line.
type HBA struct {
	name   string
	origin string
	lines  []hbaLine
}

type hbaLine struct {
	text   string
	rule   HBARule
	active bool
	err    error
}

// HBARule is one line of pg_hba.conf. It specifies which users may connect from where, and how they
// authenticate. The first rule that matches a connection applies.
type HBARule struct {
	Type      string     // local, host, hostssl, hostnossl
	Databases []HBAToken // names, all, sameuser, samerole, samegroup, replication
	Users     []HBAToken // names, all, +group
	Address   HBAToken   // IP/length, IP, host name, .suffix, samehost, samenet or all; empty for type local
	Mask      string     // netmask, used if Address is an IP address without a prefix length
	Method    string     // trust, reject, md5, sha256, sm3, cert, gss ...
	Options   []HBAToken // name=value
}

// HBAToken is one word of a pg_hba.conf rule. A quoted keyword is treated as an ordinary name.
type HBAToken struct {
	Text   string
	Quoted bool
}

// Words converts words to unquoted tokens.
func Words(words ...string) []HBAToken {
	tokens := make([]HBAToken, len(words))
	for i, w := range words {
		tokens[i] = HBAToken{Text: w}
	}
	return tokens
}

func (t HBAToken) is(keyword string) bool { return !t.Quoted && t.Text == keyword }

// maxToken is the maximum length of a word (MAX_TOKEN in hba.cpp).
const maxToken = 255

// ParseHBA parses the text of a pg_hba.conf. The name argument is used in messages. An invalid line
// does not affect the parsing of the others; [HBA.Err] reports it. The server rejects the whole
// file if any line is invalid.
func ParseHBA(name, text string) *HBA {
	h := &HBA{name: name, origin: text}
	for t := range strings.Lines(text) {
		rule, active, err := ParseHBARule(t)
		h.lines = append(h.lines, hbaLine{t, rule, active, err})
	}
	return h
}

// OpenHBA reads the file at path.
func OpenHBA(path string) (*HBA, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("conf: %w", err)
	}
	return ParseHBA(path, string(text)), nil
}

// String returns the current text of the file.
func (h *HBA) String() string {
	var b strings.Builder
	for _, l := range h.lines {
		b.WriteString(l.text)
	}
	return b.String()
}

// Err returns a joined error with one [*SyntaxError] for every line that the server would reject or
// misread, such as a comma after a space or an unterminated quote. A file without any rule is also
// an error.
func (h *HBA) Err() error { return h.errSince("") }

// errSince is like Err, but ignores the lines that an earlier text of the file already had. The server
// may accept more than this package knows.
func (h *HBA) errSince(earlier string) error {
	old := map[string]bool{}
	for text := range strings.Lines(earlier) {
		old[strings.TrimRight(text, "\r\n")] = true
	}
	var errs []error
	for i, l := range h.lines {
		if l.err != nil && !old[strings.TrimRight(l.text, "\r\n")] {
			errs = append(errs, &SyntaxError{h.name, i + 1, strings.TrimRight(l.text, "\r\n"), l.err.Error() + invisible(l.text)})
		}
	}
	if len(h.Rules()) == 0 && errs == nil {
		errs = append(errs, &SyntaxError{h.name, len(h.lines), "", "the file has no rule"})
	}
	return errors.Join(errs...)
}

// Rules returns the rules in their order.
func (h *HBA) Rules() []HBARule {
	var rules []HBARule
	for _, l := range h.lines {
		if l.active {
			rules = append(rules, l.rule)
		}
	}
	return rules
}

// Set puts a rule into effect. If a rule with the same type, databases, users and address exists,
// Set replaces its method and options. Otherwise it inserts a line before the first rule that would
// shadow the new one, or at the end if there is none. Errors wrap [ErrInvalid].
func (h *HBA) Set(rule HBARule) error {
	if _, err := h.line(rule); err != nil {
		return err
	}
	at := len(h.lines)
	for i, l := range h.lines {
		if !l.active {
			continue
		}
		if l.rule.sameKey(rule) {
			if l.rule.Method != rule.Method || !slices.Equal(l.rule.Options, rule.Options) {
				h.lines[i] = l.with(rule)
			}
			return nil
		}
		if at == len(h.lines) && l.rule.covers(rule) {
			at = i
		}
	}
	h.insert(at, rule)
	return nil
}

// with replaces the method and options in a line. The preceding fields and any comment are
// preserved.
func (l hbaLine) with(rule HBARule) hbaLine {
	fields, _ := hba.Split(l.text) // the line has already been parsed successfully
	n := 3
	if l.rule.Type != "local" {
		n++
		if l.rule.Mask != "" {
			n++
		}
	}
	tail := rule.Method
	for _, o := range rule.Options {
		tail += " " + o.String()
	}
	text := l.text[:fields[n].From] + tail + l.text[fields[len(fields)-1].To:]
	l.rule.Method, l.rule.Options = rule.Method, rule.Options
	return hbaLine{text: text, rule: l.rule, active: true}
}

// Unset comments out the rules that have the same type, databases, users and address as the given
// rule, regardless of their method, and returns how many there were.
func (h *HBA) Unset(rule HBARule) int {
	n := 0
	for i, l := range h.lines {
		if l.active && l.rule.sameKey(rule) {
			h.lines[i] = hbaLine{text: "#" + l.text}
			n++
		}
	}
	return n
}

// Save writes the file back as [File.Save] does. It tolerates invalid lines as [EditHBA] does.
func (h *HBA) Save(ctx context.Context) error {
	text := h.String()
	err := replace(ctx, h.name, func(current string) (string, error) {
		if current != h.origin {
			return "", fmt.Errorf("%w: %s", ErrChanged, h.name)
		}
		return text, h.errSince(current)
	})
	if err == nil {
		h.origin = text
	}
	return err
}

// EditHBA reads the file at path, changes it and saves it, as [Edit] does. An invalid line that
// was already in the file is kept, and is not an error. If the server rejects that line too, a reload
// ignores the change; to rule that out, return [HBA.Err] from the function.
func EditHBA(ctx context.Context, path string, change func(*HBA) error) error {
	return replace(ctx, path, func(current string) (string, error) {
		h := ParseHBA(path, current)
		if err := change(h); err != nil {
			return "", err
		}
		if h.String() == current {
			return current, nil
		}
		return h.String(), h.errSince(current)
	})
}

func (r HBARule) equal(o HBARule) bool {
	return r.sameKey(o) && r.Method == o.Method && slices.Equal(r.Options, o.Options)
}

func (r HBARule) sameKey(o HBARule) bool {
	return r.Type == o.Type && slices.Equal(r.Databases, o.Databases) && slices.Equal(r.Users, o.Users) && r.sameAddress(o)
}

func (r HBARule) sameAddress(o HBARule) bool {
	p, okP := r.prefix()
	q, okQ := o.prefix()
	if okP && okQ {
		return p == q
	}
	return r.Address == o.Address && r.Mask == o.Mask
}

// prefix returns the network of a rule that specifies an IP address.
func (r HBARule) prefix() (netip.Prefix, bool) { return hba.Network(r.Address.Text, r.Mask) }

// covers reports whether rule r matches every connection that rule o matches, judging only by the
// text of the rules. In that case o has no effect if it comes after r.
func (r HBARule) covers(o HBARule) bool {
	if r.Type != o.Type && (r.Type != "host" || o.Type != "hostssl" && o.Type != "hostnossl") {
		return false
	}
	return coversDatabases(r.Databases, o.Databases) && coversNames(r.Users, o.Users) && r.coversAddress(o)
}

// coversDatabases is like coversNames, but for the database field, in which "all" does not match
// replication connections.
func coversDatabases(r, o []HBAToken) bool {
	isAll := slices.ContainsFunc(r, func(t HBAToken) bool { return t.is("all") })
	for _, t := range o {
		if !slices.Contains(r, t) && (!isAll || t.is("replication")) {
			return false
		}
	}
	return true
}

func coversNames(r, o []HBAToken) bool {
	if slices.ContainsFunc(r, func(t HBAToken) bool { return t.is("all") }) {
		return true
	}
	for _, t := range o {
		if !slices.Contains(r, t) {
			return false
		}
	}
	return true
}

func (r HBARule) coversAddress(o HBARule) bool {
	if r.Type == "local" || r.Address.is("all") || r.sameAddress(o) {
		return true
	}
	p, okP := r.prefix()
	q, okQ := o.prefix()
	return okP && okQ && p.Bits() <= q.Bits() && p.Contains(q.Addr())
}
