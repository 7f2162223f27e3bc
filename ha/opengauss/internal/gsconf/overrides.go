// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsconf

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
)

// NodeParameter is the parameter that holds the node name, on which tablespaces depend.
const NodeParameter = "pgxc_node_name"

// openGauss keeps all settings in one file, which its tools edit too. To set a configured parameter,
// the engine comments out the existing lines with a prefix, and appends a marked line of its own. It
// reverses both steps when the parameter is removed. The file is its own record, so a crash cannot
// separate the two.
const (
	replacedPrefix = "#gausskit-replaced# "
	overrideMark   = "\t# set by gausskit"
	// OriginalPrefix begins the name of a custom parameter that shows the replaced value to a new
	// member, which can read its upstream's settings only over SQL.
	OriginalPrefix = "gausskit.original_"
	// NoOriginal is the value of such a parameter if no value was replaced, or it may not be shown.
	NoOriginal = "none"
)

// plainValue matches the values that any user may see: numbers and Booleans.
var plainValue = regexp.MustCompile(`(?i)^(-?[0-9.]+ ?[a-z]{0,3}|on|off|true|false)$`) // read-only

// nameIn returns the lower-case name of the parameter that a line sets, or "".
func nameIn(line string) string {
	for s := range conf.Parse(gsdata.ConfFile, line).Settings() {
		return strings.ToLower(s.Name)
	}
	return ""
}

// overrideIn returns the parameter that one of the engine's marked lines belongs to, or "".
func overrideIn(line string) string {
	if rest, ok := strings.CutPrefix(line, replacedPrefix); ok {
		return nameIn(rest)
	}
	if !strings.HasSuffix(strings.TrimRight(line, "\r\n"), overrideMark) {
		return ""
	}
	return strings.TrimPrefix(nameIn(strings.TrimPrefix(line, "#")), OriginalPrefix)
}

// overridden returns the parameters for which a file has marked lines.
func overridden(f *conf.File) (names []string) {
	for line := range strings.Lines(f.String()) {
		if name := overrideIn(line); name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// BeginOverrides prepares a file so that setting the parameters preserves their existing lines. It
// changes no value. The parameters named in written already have the engine's values; an earlier
// release wrote them without a mark.
func BeginOverrides(f *conf.File, parameters map[string]string, written []string) {
	known := slices.Concat(overridden(f), written, []string{NodeParameter})
	for _, name := range slices.Sorted(maps.Keys(parameters)) {
		if slices.ContainsFunc(known, func(k string) bool { return strings.EqualFold(k, name) }) {
			continue
		}
		// File.Set reuses a commented-out line
		lines := slices.Collect(strings.Lines(f.String()))
		own := "#" + name + " = 0"
		original := NoOriginal
		for s := range f.Settings() {
			if !strings.EqualFold(s.Name, name) {
				continue
			}
			lines[s.Line-1] = replacedPrefix + lines[s.Line-1]
			if value, err := conf.Quote(s.Value); err == nil {
				own = name + " = " + value
			}
			original = NoOriginal
			if plainValue.MatchString(s.Value) {
				original = s.Value
			}
		}
		text := strings.Join(lines, "")
		if text != "" && !strings.HasSuffix(text, "\n") {
			text += "\n"
		}
		if !strings.Contains(name, ".") {
			text += OriginalPrefix + name + " = '" + original + "'" + overrideMark + "\n"
		}
		*f = *conf.Parse(f.Name(), text+own+overrideMark+"\n")
	}
}

// endOverride removes the engine's value of a parameter, and restores the lines that it replaced.
func endOverride(f *conf.File, name string) {
	f.Unset(name)
	var text strings.Builder
	for line := range strings.Lines(f.String()) {
		original, replaced := strings.CutPrefix(line, replacedPrefix)
		switch {
		case overrideIn(line) != strings.ToLower(name):
			text.WriteString(line)
		case replaced:
			text.WriteString(original)
		}
	}
	*f = *conf.Parse(f.Name(), text.String())
}

// EndOverrides ends the overrides of the parameters that are marked in the file or named in written,
// unless they are wanted. It keeps the node name, because tablespaces depend on that name.
func EndOverrides(f *conf.File, want map[string]string, written []string) {
	kept := append(slices.Collect(maps.Keys(want)), NodeParameter)
	names := slices.Concat(overridden(f), written)
	for i, name := range names {
		same := func(other string) bool { return strings.EqualFold(other, name) }
		if !slices.ContainsFunc(kept, same) && !slices.ContainsFunc(names[:i], same) {
			endOverride(f, name)
		}
	}
}
