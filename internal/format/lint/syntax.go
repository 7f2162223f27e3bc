// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lint

import (
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/dms"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/format/plaintext"
	"github.com/gausskit/gausskit/internal/message/problem"
)

var (
	// assignment splits a line leniently into a name, a separator and the rest.
	assignment      = regexp.MustCompile(`^\s*([A-Za-z_][\w.-]*)\s*([:=]*)\s*(.*?)\s*$`) // read-only
	trailingComment = regexp.MustCompile(`(^|\s+)#.*$`)                                  // read-only
	foreignComment  = regexp.MustCompile(`^\s*(--|//|;)|\s(--|//|;)\s`)                  // read-only
)

func splitLine(line string) (name, separator, value string) {
	m := assignment.FindStringSubmatch(line)
	if m == nil {
		return "", "", ""
	}
	return m[1], m[2], trailingComment.ReplaceAllString(m[3], "")
}

// syntaxError returns why the server cannot parse a line, or "".
func syntaxError(line string) string {
	if bad, ok := errors.AsType[*conf.SyntaxError](conf.Parse("", line).Err()); ok {
		return bad.Reason
	}
	return ""
}

// isSetting reports whether a line begins with a known parameter or an include.
func isSetting(line string) bool {
	name, _, _ := splitLine(ascii(line))
	include, _ := conf.Setting{Name: name}.IsInclude()
	return include || conf.Known(name) != 0
}

// correctFile reports the syntax errors and misspelt names in a postgresql.conf. It returns a text
// without them that has the same line numbers.
func (l *Linter) correctFile(s *server, path, text string) string {
	lines := strings.Split(text, "\n")
	const manyErrors = 4
	invalid := slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return syntaxError(line) == "" })
	if len(invalid) >= manyErrors && !slices.ContainsFunc(lines, isSetting) {
		s.incomplete = true
		l.add(Finding{File: path}.saying("no line sets an openGauss parameter", advice{"the file cannot be checked as a postgresql.conf",
			"for another format, use a file name with pg_hba, dss_inst or dss_vg, or one that ends with .yaml or .xml"}))
		return ""
	}
	file := conf.Parse(path, text)
	for i := range lines {
		at := l.at(path, i+1, "")
		if name, _, _ := splitLine(ascii(lines[i])); isSetting(lines[i]) {
			at.Key = name
		} else if name != "" && beforeSecret.MatchString(nearest(strings.ToLower(name), l.names)) {
			at.Source, l.lines[path][i] = "", ""
		}
		if n := continuation(lines[i:]); n > 0 {
			l.add(at.saying("the value continues on the next line", advice{fileRejected, "write the whole value on one line"}))
			space := problem.If(at.Key != dcf.ParamConfig && at.Key != dms.ParamURL, " ")
			for j := i + 1; j <= i+n; j++ {
				lines[i], lines[j] = strings.TrimRight(lines[i], "\\\r ")+space+strings.TrimSpace(lines[j]), ""
			}
		}
		lines[i] = l.correctCharacters(at, lines[i])
		if syntaxError(lines[i]) != "" {
			lines[i] = l.correctSyntax(s, at, lines[i])
		}
		lines[i] = l.correctName(file, at, lines[i])
	}
	return strings.Join(lines, "\n")
}

// continuation returns the number of further lines that a quoted value in the first line spans.
func continuation(lines []string) int {
	if strings.Count(lines[0], "'") != 1 || syntaxError(lines[0]) == "" {
		return 0
	}
	for i, line := range lines[1:] {
		if isSetting(line) || strings.HasPrefix(strings.TrimSpace(line), "#") {
			break
		}
		if strings.Count(line, "'") == 1 {
			return i + 1
		}
	}
	return 0
}

func (l *Linter) correctCharacters(at Finding, line string) string {
	code, _, _ := strings.Cut(line, "#")
	what := plaintext.Unseen(code)
	if what == "" {
		return line
	}
	if !l.accepts(line) {
		l.add(at.saying(what, advice{fileRejected, retype(at.Source)}))
		return ascii(line)
	}
	if !strings.Contains(code, "'") { // inside real quotes, any character may be intended
		at.Warning = true
		l.add(at.saying(what, advice{"the character becomes part of the value", retype(at.Source)}))
	}
	return line
}

// correctSyntax reports a line that the server cannot parse, and returns its correction or "".
func (l *Linter) correctSyntax(s *server, at Finding, line string) string {
	if _, isRule, _ := conf.ParseHBARule(line); isRule {
		l.add(at.saying("this is a rule of pg_hba.conf", advice{fileRejected, "move the line to pg_hba.conf"}))
		return ""
	}
	if m := foreignComment.FindStringIndex(line); m != nil && syntaxError(line[:m[0]]) == "" {
		l.add(at.saying("a comment must begin with #", advice{fileRejected, instead("#", strings.TrimSpace(line[m[0]:m[1]]))}))
		return line[:m[0]]
	}
	name, separator, value := splitLine(line)
	known := isSetting(line) || nearest(strings.ToLower(name), l.names) != ""
	if !known {
		if strings.ContainsAny(line, "=:") { // the value of an unknown parameter may be a secret
			at.Source, at.Key = "", name
		}
		l.add(at.saying("the line is neither a setting nor a comment", advice{fileRejected, "write name = 'value', or begin the line with #"}))
		return ""
	}
	if value == "" {
		s.flawed[strings.ToLower(name)] = true
		l.add(at.saying("the parameter has no value", advice{fileRejected, "add a value, or '' for empty text, or remove the line"}))
		return ""
	}
	what, fixed := diagnose(name, separator, value)
	if syntaxError(fixed) != "" || (isSetting(fixed) && !l.accepts(fixed)) {
		s.flawed[strings.ToLower(name)] = true
		l.add(at.saying(syntaxError(line), advice{fileRejected, "write one valid value after the =, in single quotes"}))
		return ""
	}
	fix := "write " + fixed
	if at.Source == "" || shown(fixed) != fixed {
		fix = "write " + name + " = '...', and double each single quote inside the value"
	}
	l.add(at.saying(what, advice{fileRejected, fix}))
	return fixed
}

// diagnose names the syntax error in the parts of a line, and returns the line that was probably meant.
func diagnose(name, separator, value string) (what, fixed string) {
	head := strings.ReplaceAll(name, "-", "_") + " = "
	quoted := func(text string) string {
		q, _ := conf.Quote(text) // on an error the line has no value, which the caller detects
		return head + q
	}
	enclosed := func(q string) bool {
		return len(value) > 1 && strings.HasPrefix(value, q) && strings.HasSuffix(value, q)
	}
	switch trimmed := strings.TrimRight(value, ";, "); {
	case syntaxError(head+value) == "" && strings.Contains(name, "-"):
		return "a name has underscores, not hyphens", head + value
	case syntaxError(head+value) == "":
		return quote(separator) + " cannot separate a name from its value", head + value
	case syntaxError(head+trimmed) == "":
		return "unexpected " + quote(value[len(trimmed):]) + " after the value", head + trimmed
	case enclosed(`"`):
		return "the value is in double quotes", quoted(value[1 : len(value)-1])
	case enclosed("'"):
		return "a single quote inside the value is not doubled", quoted(value[1 : len(value)-1])
	case strings.Count(value, "'") == 1:
		return "a quote is missing", quoted(strings.Trim(value, `'"`))
	case strings.HasPrefix(value, "'"):
		return "unexpected text after the value", head + value[:strings.LastIndex(value, "'")+1]
	}
	return "the value needs quotes", quoted(value)
}

// correctName reports a misspelt parameter name, and returns the line with the nearest name.
func (l *Linter) correctName(file *conf.File, at Finding, line string) string {
	name, _, _ := splitLine(line)
	if name == "" || isSetting(line) || l.accepts(line) {
		return line
	}
	right := nearest(strings.ToLower(name), append([]string{"include", "include_if_exists"}, l.names...))
	if right == "" {
		return line
	}
	at.Key = name
	l.add(at.saying("unknown parameter", advice{fileRejected, instead(right, name)}))
	if _, set := file.Get(right); set {
		l.found[len(l.found)-1].Fix = "remove or rename the line; the nearest name is " + right + ", which the file already sets"
		return ""
	}
	return strings.Replace(line, name, right, 1)
}
