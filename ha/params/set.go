// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package params

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/gausskit/gausskit/internal/format/configfile"
)

// Set holds server parameters and pg_hba.conf rules.
type Set struct {
	// Parameters maps lower-case names to values, without the quotes of postgresql.conf.
	Parameters map[string]string `json:"parameters,omitempty" yaml:"parameters"`
	// Access lists the pg_hba.conf rules for clients. The first matching rule applies.
	Access []string `json:"access,omitempty" yaml:"access"`
}

// maxSetBytes keeps a record with its history well below etcd's limit for one request.
const maxSetBytes = 32 << 10

// Parse reads and validates a Set in YAML or JSON. The name argument is the file name that errors
// show. A list is accepted for a parameter such as shared_preload_libraries.
func Parse(name string, text []byte) (Set, error) {
	format := configfile.Format{
		MaxNodes:    10_000,
		JoinsList:   func(key string) bool { return strings.HasPrefix(key, "parameters.") },
		KeepsSpaces: func(key, _ string) bool { return strings.HasPrefix(key, "parameters.") },
	}
	var s Set
	doc, unreadable := format.Parse(name, text, &s)
	if unreadable != nil {
		return Set{}, unreadable
	}
	var errs []error
	for _, p := range doc.Problems(func() []*configfile.Problem { return s.problems(doc) }) {
		errs = append(errs, p)
	}
	if len(errs) == 0 && !(doc.Has("parameters") && doc.Has("access")) { // a truncated file must not remove every rule
		return Set{}, doc.Problem("", "the keys parameters and access are both required; write parameters: {} or access: [] for none")
	}
	return s, errors.Join(errs...)
}

// Validate reports the problems that can be found without a server: malformed entries, passwords,
// and parameters that must differ between members. The error does not contain any values.
func (s Set) Validate() error {
	var errs []error
	for _, p := range s.problems(nil) {
		errs = append(errs, p)
	}
	return errors.Join(errs...)
}

var (
	parameterName = regexp.MustCompile(`^[a-z_][a-z0-9_]*(\.[a-z_][a-z0-9_]*)?$`) // read-only
	// secretValue matches an assignment of a password or key, and a URL that contains a password.
	secretValue = regexp.MustCompile(`(?i)(password|passwd|passphrase|-pass|secrets?|token|(access|api|secret)[_-]key)"?\s*=|://[^/\s:@]*:[^/\s@]+@`) // read-only
	// ownParameters identify one member, or would prevent every failover if all members had them.
	ownParameters = []string{"dcf_node_id", "pgxc_node_name", "available_zone", "local_bind_address", "recovery_min_apply_delay"} // read-only
)

func (s Set) problems(doc *configfile.Document) (list []*configfile.Problem) {
	add := func(wrong bool, key, text string) {
		if wrong {
			list = append(list, doc.Problem(key, "%s", text))
		}
	}
	check := func(key, text string) {
		isControl := func(r rune) bool { return unicode.IsControl(r) && r != '\t' }
		add(strings.ContainsFunc(text, isControl) || !utf8.ValidString(text), key, "contains a line break, a control character or invalid UTF-8")
		add(secretValue.MatchString(text), key, "appears to contain a secret, which every reader of the store could see; put it in each member's file instead")
	}
	for _, name := range slices.Sorted(maps.Keys(s.Parameters)) {
		key, text := "parameters."+name, s.Parameters[name]
		if strings.Contains(name, ".") { // an extension's parameter may be a password itself
			text = name + "=" + text
		}
		check(key, text)
		add(!parameterName.MatchString(name), key, "not a valid lower-case parameter name")
		add(slices.Contains(ownParameters, name), key, "must not be the same on all members; set it in the member's file")
	}
	for i, rule := range s.Access {
		key := fmt.Sprintf("access[%d]", i)
		check(key, rule)
		includes := slices.ContainsFunc(words(rule), func(w string) bool { return strings.HasPrefix(w, "@") })
		add(includes || strings.HasSuffix(rule, `\`), key, "a rule for the whole cluster cannot include a file (@) or continue on the next line")
	}
	add(len(encode(s)) > maxSetBytes, "", fmt.Sprintf("the parameters and rules exceed the limit of %d bytes", maxSetBytes))
	return list
}

// words splits a pg_hba.conf rule into its unquoted words.
func words(rule string) []string {
	return strings.FieldsFunc(strings.ReplaceAll(rule, `"`, ""), func(r rune) bool { return unicode.IsSpace(r) || r == ',' || r == '#' })
}

// Restricted returns the parameters and authentication methods in s that could let the author run
// programs on a member's host. A member accepts only those that its [AgentConfig].Allow lists.
func (s Set) Restricted() []string {
	var names []string
	for name, value := range s.Parameters {
		if value != "" && isRestricted(name, value) {
			names = append(names, name)
		}
	}
	// These methods need no password, or leave the decision to another host. A superuser who logs in
	// that way can run programs.
	for _, method := range []string{"trust", "ident", "ldap", "radius", "oauth"} {
		if slices.ContainsFunc(s.Access, func(rule string) bool { return slices.Contains(words(rule), method) }) {
			names = append(names, method)
		}
	}
	slices.Sort(names)
	return names
}

func isRestricted(name, value string) bool {
	endsWith := func(suffixes ...string) bool {
		return slices.ContainsFunc(suffixes, func(s string) bool { return strings.HasSuffix(name, s) })
	}
	if name == "alarm_component" || name == "pljava_vmoptions" { // openGauss runs the first in a shell, and starts Java with the second
		return true
	}
	if endsWith("libraries", "library", "jit_provider", "filename", "log_file", "explain_dna_file") {
		return strings.Contains(strings.ReplaceAll(value, "$libdir/", ""), "/")
	}
	return name != "search_path" && endsWith("command", "_cmd", "_init", "_path", "directory", "dir", "_dest")
}

// Under returns what a member's server is configured with: s, overridden by the member's own
// values. The member's rules come first, so they take precedence too.
func (s Set) Under(own Set) Set {
	merged := s.clone()
	maps.Copy(merged.Parameters, own.Parameters)
	merged.Access = slices.Concat(own.Access, slices.DeleteFunc(merged.Access, func(rule string) bool { return slices.Contains(own.Access, rule) }))
	return merged
}

func (s Set) clone() Set {
	c := Set{Parameters: map[string]string{}, Access: slices.Clone(s.Access)}
	maps.Copy(c.Parameters, s.Parameters)
	return c
}

// Equal reports whether both sets have the same parameters, and the same rules in the same order.
func (s Set) Equal(other Set) bool {
	return maps.Equal(s.Parameters, other.Parameters) && slices.Equal(s.Access, other.Access)
}

// changedNames returns the sorted names of the parameters that differ between two sets.
func changedNames(a, b Set) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(a.Under(b).Parameters)), func(name string) bool {
		before, inA := a.Parameters[name]
		after, inB := b.Parameters[name]
		return inA == inB && before == after
	})
}

// changedKeys is like changedNames, but adds "the rules" if they differ.
func changedKeys(a, b Set) []string {
	if slices.Equal(a.Access, b.Access) {
		return changedNames(a, b)
	}
	return append(changedNames(a, b), "the rules")
}

// Diff describes the differences between two sets, with one line for each parameter or rule.
func Diff(before, after Set) []string {
	var lines []string
	for _, name := range changedNames(before, after) {
		lines = append(lines, fmt.Sprintf("%s: %s -> %s", name, before.display(name), after.display(name)))
	}
	var keptBefore, keptAfter []string
	for _, rule := range before.Access {
		if slices.Contains(after.Access, rule) {
			keptBefore = append(keptBefore, rule)
		} else {
			lines = append(lines, "remove rule: "+rule)
		}
	}
	for i, rule := range after.Access {
		if slices.Contains(before.Access, rule) {
			keptAfter = append(keptAfter, rule)
		} else {
			lines = append(lines, fmt.Sprintf("add rule %d: %s", i+1, rule))
		}
	}
	if !slices.Equal(keptBefore, keptAfter) {
		lines = append(lines, "new order of the rules: "+strings.Join(after.Access, "; "))
	}
	return lines
}

func (s Set) display(name string) string {
	switch value, ok := s.Parameters[name]; {
	case !ok:
		return "(not set)"
	case value == "" || strings.Contains(value, " "):
		return "'" + value + "'"
	default:
		return value
	}
}
