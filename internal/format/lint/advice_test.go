// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lint_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/format/lint"
)

// remedies carry out the forms of advice that name the complete change. Each returns the new text of the
// finding's line.
var remedies = []struct {
	form  *regexp.Regexp
	apply func(line string, m []string) string
}{
	{regexp.MustCompile(`^remove (the line|one of the lines)|, or remove it$|begin the line with #$`), func(string, []string) string { return "" }},
	{regexp.MustCompile(`^write \S+ instead of \S+, and write`), func(line string, m []string) string {
		for _, pair := range regexp.MustCompile(`write (\S+) instead of ([^\s,]+)`).FindAllStringSubmatch(m[len(m)-1], -1) {
			line = strings.Replace(line, pair[2], pair[1], 1)
		}
		return line
	}},
	{regexp.MustCompile(`write (\S+) instead of (\S+?)(, unless .*)?$`), func(line string, m []string) string { return strings.Replace(line, m[2], m[1], 1) }},
	{regexp.MustCompile(`^(?:set|write|add) (\w+ = (?:'[^']*'|[^\s,]+)|[A-Z_]+=\S+)(?:$|, or )`), func(_ string, m []string) string { return m[1] }},
	{regexp.MustCompile(`^set ([a-z]+)=(\S+)$`), func(line string, m []string) string {
		if !strings.Contains(line, m[1]+"=") {
			return strings.TrimSuffix(line, "'") + " " + m[1] + "=" + m[2] + "'"
		}
		return regexp.MustCompile(m[1]+`=[^ ']*`).ReplaceAllString(line, m[1]+"="+m[2])
	}},
	{regexp.MustCompile(`^retype the line .*?: (.*)`), func(_ string, m []string) string { return m[1] }},
	{regexp.MustCompile(`^add at the top: (.*)`), func(line string, m []string) string { return strings.ReplaceAll(m[1], "; ", "\n") + "\n" + line }},
	{regexp.MustCompile(`^remove the option,|such as sha256, and remove the options$`), func(line string, m []string) string {
		words := slices.DeleteFunc(strings.Fields(withoutComment(line)), func(word string) bool { return strings.Contains(word, "=") })
		if strings.Contains(m[0], "sha256") {
			words[len(words)-1] = "sha256"
		}
		return strings.Join(words, " ")
	}},
	{regexp.MustCompile(`^add a method, such as (\w+)`), func(line string, m []string) string { return withoutComment(line) + " " + m[1] }},
}

func withoutComment(line string) string { return strings.Split(line, "#")[0] }

// follow returns the files after the finding's advice. ok is false if the advice needs a decision.
func (f files) follow(found lint.Finding) (fixed files, ok bool) {
	lines := append(strings.Split(f[found.File], "\n"), "")
	at := max(found.Line-1, 0)
	isAbsent := found.Line == 0 || !strings.Contains(lines[at], found.Key)
	if isAbsent && (strings.HasPrefix(found.Fix, "set ") || strings.HasPrefix(found.Fix, "add repl")) {
		at = len(lines) - 1
	}
	for _, r := range remedies {
		if m := r.form.FindStringSubmatch(found.Fix); m != nil {
			lines[at] = r.apply(lines[at], append(m, found.Fix))
			return f.with(found.File, strings.Join(lines, "\n")), true
		}
	}
	return nil, false
}

// TestAdviceRemovesItsFindingAndAddsNone follows the advice for the common mistakes and the recorded trials.
func TestAdviceRemovesItsFindingAndAddsNone(t *testing.T) {
	var all []files
	for _, c := range trials(t) {
		if !strings.Contains(c.text, "clientcert=0") { // this rule has a second mistake: ssl is off
			all = append(all, c.files())
		}
	}
	// These edits have a second mistake, which lint can see only after the first is corrected.
	twice := [][2]string{{"0/24", "7"}, {"5437'", "5437 iscascade=True'"}}
	for _, m := range commonMistakes() {
		for _, e := range m.edits {
			if slices.Contains(twice, e) {
				continue
			}
			all = append(all, m.valid.with(m.path, strings.Replace(m.valid[m.path], e[0], e[1], 1)))
		}
	}
	followed := 0
	for _, broken := range all {
		t.Chdir(t.TempDir())
		before := broken.check(t)
		for _, f := range before {
			fixed, ok := broken.follow(f)
			if !ok {
				continue
			}
			followed++
			for _, left := range fixed.check(t) {
				same := func(o lint.Finding) bool {
					return o.File == left.File && o.Key == left.Key && o.Problem == left.Problem
				}
				if same(f) || !slices.ContainsFunc(before, same) {
					t.Errorf("after the advice of %q, lint reports %q", f, left)
				}
			}
		}
	}
	if followed < 100 {
		t.Errorf("followed the advice of %d findings, want at least 100", followed)
	}
}
