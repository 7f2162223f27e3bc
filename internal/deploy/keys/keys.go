// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package keys represents a member's configuration as a flat map, which is easy to merge and to compare.
package keys

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/gausskit/gausskit/ha/member"
)

// Keys maps keys such as "server.parameters.work_mem" to their values in JSON. A list is one value, and so is the
// location of a secret.
type Keys map[string]string

// Unset is the value with which an overlay removes a key.
const Unset = "null"

// named lists the sections in which the user chooses the names, which may contain dots.
var named = []string{"server.parameters.", "server.env.", "http.tags.", "replication.params.", "fence.options.", "fence.secrets."} // read-only

// unordered lists the keys whose items may have any order.
var unordered = []string{ // read-only
	"store.embedded.peers", "partner.store.embedded.peers", "replication.peers", "replication.networks", "replication.otherCluster", "fence.hosts",
}

// Of flattens a configuration. A secret in plain text is masked; see [Keys.PlainSecrets].
func Of(c member.Config) Keys {
	var tree map[string]any
	text, _ := json.Marshal(c)      // a configuration has no value that JSON lacks
	_ = json.Unmarshal(text, &tree) // the same
	k := Keys{}
	k.add("", tree)
	return k
}

func (k Keys) add(prefix string, tree map[string]any) {
	isNamed := slices.Contains(named, prefix)
	for name, value := range tree {
		section, _ := value.(map[string]any)
		switch key := prefix + name; {
		case value == "" && !isNamed:
		case len(section) == 0 || isValue(key, section):
			k.Set(key, value)
		default:
			k.add(key+".", section)
		}
	}
}

// isValue reports whether a mapping is the location of a secret, or another single value.
func isValue(key string, section map[string]any) bool {
	if key == "log" || slices.Contains(named, key+".") {
		return false
	}
	_, isFile := section["file"].(string)
	_, isVariable := section["env"].(string)
	return isFile || isVariable || key == "settings.failBack"
}

// Set stores a value.
func (k Keys) Set(key string, value any) {
	var b strings.Builder
	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(value) // callers pass plain data
	k[key] = strings.TrimSpace(b.String())
}

// Text returns a string, or "".
func (k Keys) Text(key string) (text string) {
	_ = json.Unmarshal([]byte(k[key]), &text) // a missing key is empty
	return text
}

// Texts returns a list of strings, or nil.
func (k Keys) Texts(key string) (list []string) {
	_ = json.Unmarshal([]byte(k[key]), &list) // a missing key is empty
	return list
}

// Items returns the items of a list in JSON.
func (k Keys) Items(key string) (list []json.RawMessage) {
	_ = json.Unmarshal([]byte(k[key]), &list) // a missing key is empty
	return list
}

// File returns the path of a secret, or "".
func (k Keys) File(key string) string {
	var s struct{ File string }
	_ = json.Unmarshal([]byte(k[key]), &s) // a missing key is empty
	return s.File
}

// Is reports whether a boolean is true.
func (k Keys) Is(key string) bool { return k[key] == "true" }

// Within reports whether a key is one of the given keys, or is in one of those sections.
func Within(key string, sections ...string) bool {
	return slices.ContainsFunc(sections, func(s string) bool { return key == s || strings.HasPrefix(key, s+".") })
}

// Only returns a copy with the keys in the given sections.
func (k Keys) Only(sections ...string) Keys {
	out := k.With()
	maps.DeleteFunc(out, func(key, _ string) bool { return !Within(key, sections...) })
	return out
}

// Without returns a copy without the keys in the given sections.
func (k Keys) Without(sections ...string) Keys {
	out := k.With()
	maps.DeleteFunc(out, func(key, _ string) bool { return Within(key, sections...) })
	return out
}

// With returns a copy in which the overlays replace values. [Unset] removes a key.
func (k Keys) With(overlays ...Keys) Keys {
	out := Keys{}
	maps.Copy(out, k)
	for _, overlay := range overlays {
		for key, value := range overlay {
			if value == Unset {
				delete(out, key)
			} else {
				out[key] = value
			}
		}
	}
	return out
}

// Changes returns the overlay that turns k into next.
func (k Keys) Changes(next Keys) Keys {
	changes := Keys{}
	for _, from := range []Keys{k, next} {
		for key := range from {
			if k.comparable(key) != next.comparable(key) {
				changes[key] = cmp.Or(next[key], Unset)
			}
		}
	}
	return changes
}

func (k Keys) comparable(key string) string {
	if !slices.Contains(unordered, key) {
		return k[key]
	}
	var items []string
	for _, item := range k.Items(key) {
		items = append(items, string(item))
	}
	slices.Sort(items)
	return strings.Join(items, ",")
}

// Names returns the keys in alphabetical order.
func (k Keys) Names() []string { return slices.Sorted(maps.Keys(k)) }

// PlainSecrets returns the keys that had a secret in plain text.
func (k Keys) PlainSecrets() []string {
	return slices.DeleteFunc(k.Names(), func(key string) bool { return !strings.Contains(k[key], `"***"`) })
}

// Tree returns the keys as nested sections.
func (k Keys) Tree() map[string]any {
	root := map[string]any{}
	for _, key := range k.Names() { // an empty section precedes the keys that fill it
		path := strings.Split(key, ".")
		for _, section := range named {
			if name, ok := strings.CutPrefix(key, section); ok {
				path = append(strings.Split(strings.TrimSuffix(section, "."), "."), name)
			}
		}
		at := root
		for _, name := range path[:len(path)-1] {
			below, ok := at[name].(map[string]any)
			if !ok {
				below = map[string]any{}
				at[name] = below
			}
			at = below
		}
		at[path[len(path)-1]] = json.RawMessage(k[key])
	}
	return root
}

// Config validates the keys as a member file. The error joins one [member.Problem] for each mistake.
func (k Keys) Config() (member.Config, error) {
	text, err := json.Marshal(k.Tree())
	if err != nil {
		return member.Config{}, fmt.Errorf("encode the configuration of %s: %w", k.Text("name"), err)
	}
	return member.Parse("", text)
}

// MemberFile returns the text of a valid configuration.
func (k Keys) MemberFile() (string, error) {
	c, err := k.Config()
	if err != nil {
		return "", err
	}
	value, err := c.MarshalYAML()
	if err != nil {
		return "", err
	}
	if root, ok := value.(*yaml.Node); ok {
		pairs := slices.Collect(slices.Chunk(root.Content, 2))
		root.Content = slices.Concat(slices.DeleteFunc(pairs, func(p []*yaml.Node) bool { return p[1].Kind == yaml.ScalarNode && p[1].Value == "" })...)
	}
	text, err := yaml.Dump(value, yaml.WithIndent(2), yaml.WithLineWidth(-1))
	return "# Written by gausskit apply. Change the cluster file instead of this one.\n" + string(text), err
}

// Show formats a value for a message. It hides values that look like a secret.
func (k Keys) Show(key string) string {
	value := strings.ToLower(key + "=" + k[key])
	switch {
	case k[key] == "" || k[key] == Unset:
		return "(not set)"
	case strings.Contains(value, "passwd=") || strings.Contains(value, "secret=") || strings.Contains(value, "password="):
		return cmp.Or(k.File(key), "(hidden)")
	}
	return cmp.Or(k.Text(key), strings.NewReplacer(`":`, ": ", `,"`, ", ", `,{`, ", {", `"`, "").Replace(k[key]))
}
