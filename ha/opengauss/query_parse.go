// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"fmt"
	"slices"
	"strings"
)

// ParseQuery parses the standard output of "gs_ctl query" in either of its two layouts. Lines
// outside any section may appear anywhere and are kept in Log. Whitespace is not significant,
// because shells strip trailing newlines and terminals add spaces. The error wraps [ErrFormat] if
// the output is incomplete or does not show the server's state. Use [ReadQuery] to find out why the
// state is missing.
//
// Source of the layouts: pg_ctl.cpp (do_query, display_query), streamutil.cpp (exe_sql).
func ParseQuery(output string) (Query, error) {
	var q Query
	parts, log := splitSections(output)
	q.Log = log
	state, ok := take(parts, SectionHA)
	if !ok {
		return Query{}, fmt.Errorf("%w: gs_ctl query: no section %q", ErrFormat, SectionHA)
	}
	if err := q.readState(state); err != nil {
		return Query{}, err
	}
	senders, hasSenders := take(parts, SectionSenders)
	receiver, hasReceiver := take(parts, SectionReceiver)
	paxos, hasPaxos := take(parts, SectionPaxos)
	switch {
	case hasPaxos && (hasSenders || hasReceiver):
		return Query{}, fmt.Errorf("%w: gs_ctl query: unexpected section %q together with the DCF section", ErrFormat, SectionSenders)
	case hasPaxos:
		q.DCF = true
		return q, q.readPaxos(paxos)
	case q.Source == SourceStateFile && !hasSenders && !hasReceiver:
		q.DCF = true // with DCF, display_query omits the sender and receiver sections
		return q, nil
	case !hasSenders || !hasReceiver:
		return Query{}, fmt.Errorf("%w: gs_ctl query: truncated output: section %q or %q is missing", ErrFormat, SectionSenders, SectionReceiver)
	}
	if err := q.readSenders(senders); err != nil {
		return Query{}, err
	}
	if err := q.readReceiver(receiver); err != nil {
		return Query{}, err
	}
	return q, nil
}

// part is the parsed text of a section.
type part struct {
	title  Section
	rows   []Row
	empty  bool // the section says "No information"
	failed bool // the SQL failed
}

func take(parts []part, title Section) (part, bool) {
	for _, p := range parts {
		if p.title == title {
			return p, true
		}
	}
	return part{}, false
}

func (q *Query) readState(p part) error {
	if p.failed {
		q.Failed = append(q.Failed, SectionHA)
		q.HA.State = StateUnknown
		return nil
	}
	if len(p.rows) != 1 {
		return fmt.Errorf("%w: %s %d rows, want 1", ErrFormat, SectionHA, len(p.rows))
	}
	row := p.rows[0]
	for i, f := range row {
		if f.Name != fieldSyncMode {
			continue
		}
		if f.Value != syncMode(true) && f.Value != syncMode(false) {
			return fmt.Errorf("%w: %s field %s: value %q: want Sync or Async", ErrFormat, SectionHA, fieldSyncMode, f.Value)
		}
		q.Source, q.IsSync = SourceStateFile, f.Value == syncMode(true)
		row = append(row[:i:i], row[i+1:]...)
		break
	}
	h, err := ReadHAState(row)
	if q.Source == SourceStateFile {
		h.Detail = Detail(strings.TrimRight(string(h.Detail), "\n"))
	}
	q.HA = h
	return err
}

func cutShort(s Section) error {
	return fmt.Errorf("%w: gs_ctl query: section %q is truncated", ErrFormat, s)
}

// usable reports whether a section has rows, and checks that it is complete.
func (q *Query) usable(p part) (bool, error) {
	switch {
	case p.failed:
		q.Failed = append(q.Failed, p.title)
		return false, nil
	case p.empty:
		if len(p.rows) > 0 {
			return false, fmt.Errorf("%w: section %q contains both rows and %q", ErrFormat, p.title, noInformation)
		}
		return false, nil
	case len(p.rows) == 0:
		return false, cutShort(p.title)
	}
	return true, nil
}

func (q *Query) readSenders(p part) error {
	ok, err := q.usable(p)
	if !ok {
		return err
	}
	for _, row := range p.rows {
		s, err := ReadSender(row)
		if err != nil {
			return err
		}
		q.Senders = append(q.Senders, s)
	}
	return nil
}

func (q *Query) readReceiver(p part) error {
	ok, err := q.usable(p)
	if !ok {
		return err
	}
	if len(p.rows) > 1 {
		return fmt.Errorf("%w: section %q: %d rows, want at most 1", ErrFormat, p.title, len(p.rows))
	}
	r, err := ReadReceiver(p.rows[0])
	q.Receiver = &r
	return err
}

func (q *Query) readPaxos(p part) error {
	ok, err := q.usable(p)
	if !ok {
		return err
	}
	if len(p.rows) > 1 {
		return fmt.Errorf("%w: section %q: %d rows, want at most 1", ErrFormat, p.title, len(p.rows))
	}
	px, err := ReadPaxos(p.rows[0])
	q.Paxos = &px
	return err
}

// splitSections splits the output into sections and log lines. A row ends where a field name
// repeats, because empty lines are not reliable separators.
func splitSections(output string) (parts []part, log []string) {
	output = plain(output)
	s := splitter{fileLayout: hasSyncMode(output)}
	for line := range strings.Lines(output) {
		s.line(strings.TrimRight(line, "\r\n"))
	}
	return s.parts, s.log
}

// hasSyncMode reports whether the output shows the state file. Only that layout has the sync mode
// line, and only in that layout can a value span several lines.
func hasSyncMode(output string) bool {
	for line := range strings.Lines(output) {
		if f, ok := fieldOf(line); ok && f.Name == fieldSyncMode {
			return true
		}
	}
	return false
}

type splitter struct {
	fileLayout bool
	inDetail   bool // the value of detail_information continues
	parts      []part
	log        []string
}

func (s *splitter) line(line string) {
	f, isField := fieldOf(line)
	if s.inDetail {
		if !isField || f.Name != fieldSyncMode {
			p := &s.parts[len(s.parts)-1]
			row := p.rows[len(p.rows)-1]
			row[len(row)-1].Value += "\n" + line
			return
		}
		s.inDetail = false
	}
	if title, ok := titleOf(line); ok {
		s.parts = append(s.parts, part{title: title})
		return
	}
	if len(s.parts) == 0 {
		s.log = append(s.log, line)
		return
	}
	p, text := &s.parts[len(s.parts)-1], strings.TrimSpace(line)
	switch {
	case isField:
		p.add(f)
		s.inDetail = s.fileLayout && f.Name == "detail_information"
	case text == "":
	case text == noInformation, strings.HasSuffix(text, "gs_ctl:"+noInformation): // release 1 put the log prefix before this message
		p.empty = true
	case strings.HasSuffix(text, failedSQL):
		p.failed = true
		if text != failedSQL {
			s.log = append(s.log, line)
		}
	default:
		s.log = append(s.log, line)
	}
}

// add appends a field to the last row, or starts a new row.
func (p *part) add(f Field) {
	last := len(p.rows) - 1
	if last < 0 || slices.ContainsFunc(p.rows[last], func(other Field) bool { return other.Name == f.Name }) {
		p.rows = append(p.rows, nil)
		last++
	}
	p.rows[last] = append(p.rows[last], f)
}

// titleOf reads the title line of a section.
func titleOf(line string) (Section, bool) {
	switch t := Section(strings.TrimSpace(line)); t {
	case SectionHA, SectionSenders, SectionReceiver, SectionPaxos, sectionBuild:
		return t, true
	}
	return "", false
}

// fieldOf parses a field line: the name, spaces, a colon and the value. gs_ctl indents it with a
// tab or spaces. If the indentation was lost, a field name is distinguished from log text by its
// form.
func fieldOf(line string) (Field, bool) {
	rest := strings.TrimLeft(line, " \t")
	end := 0
	for end < len(rest) && isNameByte(rest[end]) {
		end++
	}
	value, ok := strings.CutPrefix(strings.TrimLeft(rest[end:], " \t"), ":")
	if end == 0 || !ok {
		return Field{}, false
	}
	if indent := line[:len(line)-len(rest)]; (indent == "" || indent == " ") &&
		!strings.Contains(rest[:end], "_") && rest[:end] != "state" && rest[:end] != "channel" {
		return Field{}, false // every other name has an underscore
	}
	return Field{rest[:end], strings.TrimSpace(value)}, true
}

func isNameByte(c byte) bool {
	return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' || c == '_'
}
