// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"cmp"
	"encoding"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"sort"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// TestManualListsEachSetting keeps docs/reference/cluster-settings.md in step with the code. Names and defaults
// come from the Settings type. Ranges and rules are found by calling Validate. The descriptions
// come from the field comments. The -update flag rewrites the page.
func TestManualListsEachSetting(t *testing.T) {
	const page = "../docs/reference/cluster-settings.md"
	comments := fieldComments(t)
	fields := settingLeaves(reflect.TypeFor[ha.Settings](), "", nil)
	var list strings.Builder
	for _, f := range fields {
		said := comments[f.comment]
		if said == "" {
			t.Errorf("%s has no comment", f.name)
		}
		fmt.Fprintf(&list, "- `%s` (default %s; %s). %s\n", f.name, f.defaultText(), f.allowed(), said)
	}
	keys := yamlKeys(fields)
	goldenBlock(t, page, "settings", keys(list.String()))
	goldenBlock(t, page, "rules", keys("- "+strings.Join(groupByArbitration(settingRules(fields)), "\n- ")+"\n"))
	goldenBlock(t, page, "profiles", keys(profileTable()))

	readme, err := os.ReadFile("../README.md")
	if err != nil {
		t.Fatal(err)
	}
	bound := ha.Settings{Durability: ha.Durability{K: 1, Quorum: true}}.Bound()
	for failure, b := range map[string]ha.Phases{
		"planned switchover": bound.Switchover, "the primary's server is killed": bound.ServerCrash, "the primary's machine is lost": bound.NodeCrash,
	} {
		if row := "| " + failure + " | " + atWorst(b) + " |"; !strings.Contains(string(readme), row) {
			t.Errorf("README does not have %q", row)
		}
	}
}

// yamlKeys returns a function that replaces the Go names of settings in a text by their keys,
// which are what operators type.
func yamlKeys(fields []settingLeaf) func(string) string {
	var names []string
	for _, f := range fields {
		parent, _, _ := strings.Cut(f.name, ".")
		names = append(names, regexp.QuoteMeta(f.name), parent)
	}
	slices.SortFunc(names, func(a, b string) int { return len(b) - len(a) })
	name := regexp.MustCompile(`\b(` + strings.Join(names, "|") + `)\b`)
	initial := regexp.MustCompile(`(^|\.)[A-Z]+`)
	return func(text string) string {
		return name.ReplaceAllStringFunc(text, func(s string) string { return initial.ReplaceAllStringFunc(s, strings.ToLower) })
	}
}

// atWorst returns how long writes can be blocked before a promotion begins.
func atWorst(b ha.Phases) string {
	return short((b.Detect + b.Decide).Round(100*time.Millisecond), false)
}

// settingLeaf is a field of Settings, or a field of a struct that is nested in Settings.
type settingLeaf struct {
	name    string // "Durability.K"
	comment string // key for looking up the field's comment, such as "Durability.K"
	index   []int
	typ     reflect.Type
}

func settingLeaves(typ reflect.Type, prefix string, index []int) []settingLeaf {
	var all []settingLeaf
	for i := range typ.NumField() {
		f := typ.Field(i)
		at := append(slices.Clone(index), i)
		if f.Type.Kind() == reflect.Struct {
			all = append(all, settingLeaves(f.Type, prefix+f.Name+".", at)...)
			continue
		}
		all = append(all, settingLeaf{name: prefix + f.Name, comment: typ.Name() + "." + f.Name, index: at, typ: f.Type})
	}
	return all
}

// around returns base settings for testing a field. The other fields are chosen so that they do not
// conflict with its values.
func (l settingLeaf) around() ha.Settings {
	switch {
	case strings.HasPrefix(l.name, "Durability."):
		return ha.Settings{Durability: ha.Durability{K: 1}}
	case strings.HasPrefix(l.name, "FailBack."):
		return ha.Settings{FailBack: ha.FailBack{Mode: ha.FailBackPreferred}}
	}
	return ha.Settings{}
}

func (l settingLeaf) of(s *ha.Settings) reflect.Value {
	return reflect.ValueOf(s).Elem().FieldByIndex(l.index)
}

// accepts reports whether n is a valid value for the field when all other settings have their
// defaults.
func (l settingLeaf) accepts(n int64) bool {
	s := l.around()
	l.of(&s).SetInt(n)
	return s.Validate() == nil
}

var ofDuration = reflect.TypeFor[time.Duration]() // read-only

// defaultText returns a field's default value, and that value as a fraction of TTL.
func (l settingLeaf) defaultText() string {
	set := ha.Settings{}.WithDefaults()
	v := l.of(&set)
	if l.typ != ofDuration {
		return plainText(v)
	}
	d := time.Duration(v.Int())
	twice := ha.Settings{TTL: 2 * set.TTL}.WithDefaults()
	if l.name != "TTL" && d != 0 && l.of(&twice).Int() >= 2*v.Int() {
		return fmt.Sprintf("TTL/%d (%s)", (set.TTL+d/2)/d, short(d, false))
	}
	if d == 0 {
		return "0"
	}
	return short(d, false)
}

// plainText formats a value in human-readable form.
func plainText(v reflect.Value) string {
	if text, ok := v.Interface().(encoding.TextMarshaler); ok {
		word, err := text.MarshalText()
		if err == nil {
			return string(word)
		}
	}
	return fmt.Sprint(v.Interface())
}

// allowed describes the field's valid range when all other settings have their defaults.
func (l settingLeaf) allowed() string {
	switch {
	case l.typ == ofDuration:
		set := l.around().WithDefaults()
		good := cmp.Or(l.of(&set).Int(), int64(time.Minute))
		if !l.accepts(good+1) && !l.accepts(good-1) && l.accepts(good+int64(time.Minute)) {
			more := sort.Search(2*24*60, func(n int) bool { return !l.accepts(int64(n+1) * int64(time.Minute)) })
			return "whole minutes, up to " + short(time.Duration(more)*time.Minute, false)
		}
		low := sort.Search(int(good), func(n int) bool { return l.accepts(max(int64(n), 1)) })
		more := sort.Search(int(2*ha.MaxLimit-time.Duration(good)), func(n int) bool { return !l.accepts(good + int64(n)) })
		high := short(time.Duration(good)+time.Duration(more)-1, false)
		if low <= 1 {
			return "up to " + high
		}
		return short(time.Duration(low), true) + " to " + high
	case l.typ.Kind() == reflect.Bool:
		return "true, false"
	case l.typ.Kind() == reflect.Int:
		low, high := 0, 0
		for ; l.accepts(int64(low - 1)); low-- {
		}
		for ; high < 1000 && l.accepts(int64(high+1)); high++ {
		}
		if high == 1000 {
			return fmt.Sprintf("%d or more", low)
		}
		return fmt.Sprintf("%d to %d", low, high)
	case l.typ.Kind() == reflect.Uint8:
		var words []string
		for v := reflect.New(l.typ).Elem(); ; v.SetUint(v.Uint() + 1) {
			word, err := v.Interface().(encoding.TextMarshaler).MarshalText()
			if err != nil {
				return strings.Join(words, ", ")
			}
			words = append(words, string(word))
		}
	}
	return "any size"
}

// short formats a duration for display, rounded down or up to whole milliseconds.
func short(d time.Duration, up bool) string {
	if up {
		d += time.Millisecond - 1
	}
	d = d.Truncate(time.Millisecond)
	units := []struct {
		name string
		size time.Duration
	}{{"d", 24 * time.Hour}, {"h", time.Hour}, {"min", time.Minute}, {"s", time.Second}, {"ms", time.Millisecond}}
	for _, u := range units {
		if d >= u.size && (d%u.size == 0 || u.size == time.Second) {
			return strings.TrimSuffix(strings.TrimRight(fmt.Sprintf("%.3f", float64(d)/float64(u.size)), "0"), ".") + " " + u.name
		}
	}
	return "0"
}

// settingRules returns Validate's messages about incompatible settings, without the values.
func settingRules(fields []settingLeaf) []string {
	var names []string
	for _, f := range fields {
		top, _, within := strings.Cut(f.name, ".")
		if names = append(names, regexp.QuoteMeta(f.name)); within && !slices.Contains(names, top) {
			names = append(names, top)
		}
	}
	slices.SortFunc(names, func(a, b string) int { return len(b) - len(a) }) // match longer names first
	name := regexp.MustCompile(`\b(` + strings.Join(names, "|") + `)\b`)
	value := regexp.MustCompile(name.String() + ` -?[0-9][0-9a-zµ.]*`)
	level := regexp.MustCompile(`^Fencing [a-z ]+: (not allowed with Arbitration)`)
	var rules []string
	try := func(s ha.Settings) {
		err := s.Validate()
		if err == nil {
			return
		}
		for _, line := range strings.Split(err.Error(), "\n") {
			line = level.ReplaceAllString(value.ReplaceAllString(strings.TrimPrefix(line, "settings: "), "$1"), "Fencing: $1")
			named := name.FindAllString(line, -1)
			slices.Sort(named)
			if line = name.ReplaceAllString(line, "`$1`"); len(slices.Compact(named)) > 1 && !slices.Contains(rules, line) {
				rules = append(rules, line)
			}
		}
	}
	for _, base := range []ha.Settings{
		{}, {Durability: ha.Durability{K: 1, Quorum: true}},
		{Arbitration: ha.ArbitrationDCF}, {Arbitration: ha.ArbitrationStorage},
	} {
		for _, f := range fields {
			for _, n := range []int64{1, 2, 3, 4, int64(time.Millisecond), int64(time.Minute), int64(ha.MaxLimit)} {
				s := base
				switch v := f.of(&s); {
				case v.Kind() == reflect.Bool:
					v.SetBool(true)
				case v.CanInt():
					v.SetInt(n)
				case v.Kind() == reflect.Uint8 && int(n) < strings.Count(f.allowed(), ",")+1:
					v.SetUint(uint64(n))
				}
				try(s)
			}
		}
	}
	return rules
}

// groupByArbitration merges the rules about each kind of arbitration into one. Validate's errors give the reasons.
func groupByArbitration(rules []string) []string {
	pattern := regexp.MustCompile("^(.+): not allowed with (`Arbitration` [a-z ]+)")
	excluded := map[string][]string{}
	var grouped []string
	for _, rule := range rules {
		if m := pattern.FindStringSubmatch(rule); m != nil {
			excluded[m[2]] = append(excluded[m[2]], m[1])
		} else {
			grouped = append(grouped, rule)
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(excluded)) {
		grouped = append(grouped, kind+": excludes "+strings.Join(excluded[kind], ", "))
	}
	return grouped
}

// profileTable shows how long writes can be blocked with the defaults and with each profile.
func profileTable() string {
	var out strings.Builder
	out.WriteString("| profile | `TTL` | `SuspectAfter` | switchover | server crashed | machine lost, lease mode | machine lost, quorum mode |\n|---|---|---|---|---|---|---|\n")
	for _, p := range []struct {
		name string
		set  ha.Settings
	}{{"none (the defaults)", ha.Settings{}}, {"Fast", ha.Fast()}, {"Balanced", ha.Balanced()}, {"Careful", ha.Careful()}} {
		quorum := p.set
		quorum.Durability = ha.Durability{K: 1, Quorum: true}
		set, bound := p.set.WithDefaults(), p.set.Bound()
		fmt.Fprintf(&out, "| %s | %s | %s | %s | %s | %s | %s |\n", p.name, short(set.TTL, false), short(set.SuspectAfter, false),
			atWorst(bound.Switchover), atWorst(bound.ServerCrash), atWorst(bound.NodeCrash), atWorst(quorum.Bound().NodeCrash))
	}
	return out.String()
}

var (
	theDefault = regexp.MustCompile(`(^| )Default [^;:]*?\.( |$)`)       // read-only
	docLink    = regexp.MustCompile(`\[([A-Za-z.]+)\]((?:\.[A-Z]\w*)?)`) // read-only
)

// fieldComments returns the comments on this package's struct fields, for use in the settings
// table. It keeps only the first paragraph of each, and removes the sentence that states the
// default.
func fieldComments(t *testing.T) map[string]string {
	t.Helper()
	paths, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]string{}
	for _, path := range paths {
		f, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(f, func(n ast.Node) bool {
			spec, ok := n.(*ast.TypeSpec)
			if !ok {
				return true
			}
			if body, ok := spec.Type.(*ast.StructType); ok {
				for _, field := range body.Fields.List {
					text, _, _ := strings.Cut(field.Doc.Text()+field.Comment.Text(), "\n\n")
					text = strings.TrimSpace(theDefault.ReplaceAllString(strings.Join(strings.Fields(text), " "), "$1"))
					for _, name := range field.Names {
						said := strings.TrimPrefix(strings.TrimPrefix(text, name.Name+" "), "is ")
						if said != "" {
							said = strings.ToUpper(said[:1]) + said[1:]
						}
						all[spec.Name.Name+"."+name.Name] = docLink.ReplaceAllString(said, "`$1$2`")
					}
				}
			}
			return true
		})
	}
	return all
}
