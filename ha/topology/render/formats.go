// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package render

import (
	"fmt"
	"html"
	"io"
	"strings"
	"unicode"

	"github.com/gausskit/gausskit/ha/topology"
)

// Text writes the tree as a table, followed by the problems.
func Text(w io.Writer, s topology.Snapshot, problems []topology.Problem) error {
	table := [][]string{{"MEMBER", "NAME", "ROLE", "STATE", "LAG", "SYNC"}}
	all := rows(s, problems)
	indents := make([]string, len(all)) // the indentation for each row's children
	for i, r := range all {
		prefix := ""
		switch {
		case r.parent < 0:
		case r.last:
			prefix, indents[i] = indents[r.parent]+"└─ ", indents[r.parent]+"   "
		default:
			prefix, indents[i] = indents[r.parent]+"├─ ", indents[r.parent]+"│  "
		}
		table = append(table, []string{prefix + r.address, r.name, r.role, r.state, r.lag, r.sync})
	}
	widths := make([]int, len(table[0]))
	for _, cells := range table {
		for i, cell := range cells {
			widths[i] = max(widths[i], width(cell))
		}
	}
	var b strings.Builder
	b.WriteString(title(s) + "\n\n")
	for _, cells := range table {
		line := ""
		for i, cell := range cells {
			line += cell + strings.Repeat(" ", widths[i]-width(cell)+2)
		}
		b.WriteString(strings.TrimRight(line, " ") + "\n")
	}
	if len(problems) == 0 {
		b.WriteString("\nNo problems found.\n")
	}
	for _, p := range problems {
		fmt.Fprintf(&b, "\n%s\n  %s\n  %s\n", printable(fmt.Sprintf("%s: %s on %s", p.Severity, p.Code, p.Member)), printable(p.Evidence), printable(p.Advice))
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// Mermaid writes the tree as a flowchart. A dotted line marks a link on which replication is not
// running.
func Mermaid(w io.Writer, s topology.Snapshot, problems []topology.Problem) error {
	var b strings.Builder
	b.WriteString("flowchart LR\n")
	for i, r := range rows(s, problems) {
		lines := r.label()
		for j := range lines {
			lines[j] = mermaidText(lines[j])
		}
		fill, border := r.colors()
		fmt.Fprintf(&b, "  m%d[\"%s\"]\n  style m%[1]d fill:%[3]s,stroke:%[4]s,color:#1b1f24\n", i, strings.Join(lines, "<br>"), fill, border)
		switch {
		case r.parent < 0:
		case !r.flowing:
			fmt.Fprintf(&b, "  m%d -.-> m%d\n", r.parent, i)
		case r.sync == "sync":
			fmt.Fprintf(&b, "  m%d ==> m%d\n", r.parent, i)
		default:
			fmt.Fprintf(&b, "  m%d --> m%d\n", r.parent, i)
		}
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// mermaidText uses entity codes to escape all punctuation that Mermaid, Markdown or HTML could
// interpret. A colon is left unescaped only before a digit, because Mermaid expands "fa:fa-name" and
// treats "style ...:" specially.
func mermaidText(text string) string {
	var b strings.Builder
	for i, r := range text {
		port := r == ':' && i+1 < len(text) && unicode.IsDigit(rune(text[i+1]))
		if port || unicode.IsLetter(r) || unicode.IsDigit(r) || strings.ContainsRune(" .,-", r) {
			b.WriteRune(r)
			continue
		}
		fmt.Fprintf(&b, "#%d;", r)
	}
	return b.String()
}

// Dimensions of the SVG image, in pixels.
const (
	columnWidth = 8 // width of one character at font size 13
	lineHeight  = 18
	padding     = 10
	gap         = 48
	margin      = 16
)

// SVG writes the tree as a self-contained image, with the primary on the left.
func SVG(w io.Writer, s topology.Snapshot, problems []topology.Problem) error {
	all := rows(s, problems)
	boxWidth := 0
	for _, r := range all {
		for _, line := range r.label() {
			boxWidth = max(boxWidth, width(line)*columnWidth+2*padding)
		}
	}
	var body strings.Builder
	right, bottom := 2*margin+width(title(s))*columnWidth, margin+2*lineHeight
	tops := make([]int, len(all))
	for i, r := range all {
		x, y := margin+r.depth*(boxWidth+gap), bottom
		if r.parent == i-1 && i > 0 { // draw the first child at the same height as its parent
			y = tops[r.parent]
		}
		lines := r.label()
		height := len(lines)*lineHeight + 2*padding
		tops[i] = y
		right = max(right, x+boxWidth+margin)
		bottom = max(bottom, y+height+margin)
		if r.parent >= 0 {
			style := `stroke="#57606a" stroke-width="1.5"`
			if !r.flowing {
				style = `stroke="#c0262d" stroke-width="1.5" stroke-dasharray="5 4"`
			} else if r.sync == "sync" {
				style = `stroke="#1f62b5" stroke-width="3"`
			}
			const middle = padding + lineHeight
			fmt.Fprintf(&body, "<path d=\"M%d %dh%dV%dH%d\" fill=\"none\" %s/>\n", x-gap, tops[r.parent]+middle, gap/2, y+middle, x, style)
		}
		fill, border := r.colors()
		fmt.Fprintf(&body, "<rect x=\"%d\" y=\"%d\" width=\"%d\" height=\"%d\" rx=\"6\" fill=\"%s\" stroke=\"%s\"/>\n", x, y, boxWidth, height, fill, border)
		for j, line := range lines {
			style := ""
			if j == 0 {
				style = ` font-weight="bold"`
			} else if j > 1 {
				style = ` fill="` + border + `"`
			}
			fmt.Fprintf(&body, "<text x=\"%d\" y=\"%d\"%s>%s</text>\n", x+padding, y+padding+j*lineHeight+13, style, html.EscapeString(line))
		}
	}
	_, err := fmt.Fprintf(w, `<svg xmlns="http://www.w3.org/2000/svg" width="%[1]d" height="%[2]d" viewBox="0 0 %[1]d %[2]d" role="img" font-family="monospace" font-size="13" fill="#1b1f24">
<title>%[3]s</title>
<rect width="100%%" height="100%%" fill="#fff"/>
<text x="%[4]d" y="%[5]d" font-weight="bold">%[3]s</text>
%[6]s</svg>
`, right, bottom, html.EscapeString(title(s)), margin, margin+13, body.String())
	return err
}
