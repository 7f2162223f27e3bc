// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/term"

	"github.com/gausskit/gausskit/internal/message/remedy"
)

// The output formats.
const (
	outputTable = "table"
	outputJSON  = "json"
)

// screen describes the terminal, if there is one.
type screen struct {
	in, out bool                                // whether input and output are terminals
	size    func() (width, height int, ok bool) // nil without a terminal
}

func screenOf(in, out *os.File) screen {
	s := screen{in: term.IsTerminal(int(in.Fd())), out: term.IsTerminal(int(out.Fd()))}
	if s.out {
		s.size = func() (int, int, bool) {
			w, h, err := term.GetSize(int(out.Fd()))
			return w, h, err == nil && w > 0 && h > 0
		}
	}
	return s
}

// style is a terminal color or emphasis.
type style string

const (
	plainStyle style = ""
	bold       style = "1"
	faint      style = "2"
	red        style = "31"
	green      style = "32"
	yellow     style = "33"
)

// paint escapes a text, and applies a style if the output is a terminal.
func (p *program) paint(s style, text string) string {
	text = plain(text)
	if s == plainStyle || text == "" || !p.screen.out || p.env("NO_COLOR") != "" || p.env("TERM") == "dumb" {
		return text
	}
	return "\x1b[" + string(s) + "m" + text + "\x1b[0m"
}

// plain makes a text safe to print on one terminal line, by escaping unprintable characters as Go
// does in a string literal.
func plain(text string) string {
	if strings.IndexFunc(text, unprintable) < 0 && utf8.ValidString(text) {
		return text
	}
	var b strings.Builder
	for i, r := range text {
		switch {
		case r == utf8.RuneError && !strings.HasPrefix(text[i:], "\uFFFD"):
			b.WriteString(`\x` + strconv.FormatUint(uint64(text[i])|0x100, 16)[1:])
		case unprintable(r):
			quoted := strconv.QuoteRune(r)
			b.WriteString(quoted[1 : len(quoted)-1])
		default:
			b.WriteRune(r)
		}
	}
	return b.String()
}

// words adapts a message from package ha for the command line, where operators use commands and
// flags instead of Go names.
func words(text string) string { return plain(remedy.Shell(text)) }

func unprintable(r rune) bool { return !unicode.IsPrint(r) }

// cell is one value in a table.
type cell struct {
	text  string
	style style
}

// table is a text table. All rows have the same number of cells.
type table struct {
	head  []string
	spare []string // columns to omit on a narrow terminal, in this order
	rows  [][]cell
}

func (t *table) add(cells ...cell) { t.rows = append(t.rows, cells) }

// lastColumn is the minimum width of the last column. If less room is left, the columns in
// table.spare are omitted.
const lastColumn = 12

// widths returns the column widths. A column that is empty or does not fit gets width 0, and is not
// printed.
func (t *table) widths(room int) []int {
	out := make([]int, len(t.head))
	for _, row := range t.rows {
		for i, c := range row {
			out[i] = max(out[i], utf8.RuneCountInString(plain(c.text)))
		}
	}
	for i, n := range out {
		if n > 0 {
			out[i] = max(n, len(t.head[i]))
		}
	}
	for _, name := range t.spare {
		all, last := 0, out[len(out)-1]
		for _, n := range out {
			if n > 0 {
				all += n + 2
			}
		}
		if room == 0 || all-2-max(0, last-lastColumn) <= room {
			break
		}
		out[slices.Index(t.head, name)] = 0
	}
	return out
}

// write prints the table. The last column wraps onto further lines.
func (t *table) write(p *program, w io.Writer) {
	if len(t.rows) == 0 {
		return
	}
	room := p.width()
	widths := t.widths(room)
	line := func(cells []cell) {
		var b strings.Builder
		at := 0 // position in the line
		for i, c := range cells {
			if widths[i] == 0 {
				continue
			}
			text := plain(c.text)
			if i < len(cells)-1 {
				b.WriteString(p.paint(c.style, text) + strings.Repeat(" ", widths[i]-utf8.RuneCountInString(text)+2))
				at += widths[i] + 2
				continue
			}
			left := 0
			if room > 0 {
				left = max(room-at, lastColumn)
			}
			for j, part := range wrap(text, left) {
				if j > 0 {
					b.WriteString("\n" + strings.Repeat(" ", at))
				}
				b.WriteString(p.paint(c.style, part))
			}
		}
		fmt.Fprintln(w, strings.TrimRight(b.String(), " "))
	}
	head := make([]cell, len(t.head))
	for i, text := range t.head {
		head[i] = cell{text, faint}
	}
	line(head)
	for _, row := range t.rows {
		line(row)
	}
}

// width returns the terminal's width, or 0 without a terminal.
func (p *program) width() int {
	if p.screen.size != nil {
		if width, _, ok := p.screen.size(); ok {
			return width
		}
	}
	return 0
}

// writeJSON prints a value as JSON.
func (p *program) writeJSON(v any) error {
	enc := json.NewEncoder(p.out)
	enc.SetIndent("", "  ")
	return enc.Encode(v)
}

// wrapped prints a label and a text, wrapped to the terminal's width with a hanging indent.
func (p *program) wrapped(w io.Writer, label, text string, s style) {
	room := p.width()
	if room > 0 {
		room = max(room-len(label), 20)
	}
	for _, line := range wrap(text, room) {
		fmt.Fprintf(w, "%s%s\n", label, p.paint(s, line))
		label = strings.Repeat(" ", len(label))
	}
}

// wrap splits text into lines at spaces. The room parameter is the maximum line width, or 0 for no
// limit. A single long word may exceed it.
func wrap(text string, room int) []string {
	if room <= 0 || utf8.RuneCountInString(text) <= room {
		return []string{text}
	}
	var lines []string
	line := ""
	for word := range strings.SplitSeq(text, " ") {
		if line != "" && utf8.RuneCountInString(line)+1+utf8.RuneCountInString(word) > room {
			lines, line = append(lines, line), ""
		}
		if line != "" {
			line += " "
		}
		line += word
	}
	return append(lines, line)
}
