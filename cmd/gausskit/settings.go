// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/gausskit/gausskit/ha"
)

// This file converts a cluster's settings to and from editable YAML, with the keys of their JSON
// form.

// settingsText formats settings. It lists the unset ones as comments, with their defaults.
func settingsText(cluster string, s ha.Settings) (string, error) {
	given, err := tree(s)
	if err != nil {
		return "", err
	}
	all, err := tree(s.WithDefaults())
	if err != nil {
		return "", err
	}
	for name := range given {
		delete(all, name)
	}
	var b strings.Builder
	fmt.Fprintf(&b, "# Settings of cluster %s; see docs/reference/cluster-settings.md.\n", cluster)
	if len(given) > 0 {
		text, err := yaml.Marshal(given)
		if err != nil {
			return "", err
		}
		b.Write(text)
	}
	if len(all) > 0 {
		b.WriteString("\n# Not set, so the defaults apply:\n")
		text, err := yaml.Marshal(all)
		if err != nil {
			return "", err
		}
		for line := range bytes.Lines(text) {
			b.WriteString("# " + string(line))
		}
	}
	return b.String(), nil
}

// tree returns the settings as a generic JSON object.
func tree(s ha.Settings) (map[string]any, error) {
	text, err := json.Marshal(s)
	if err != nil {
		return nil, err
	}
	out := map[string]any{}
	return out, yaml.Unmarshal(text, &out) // the YAML decoder accepts JSON and keeps integers as integers
}

// parseSettings parses the format of settingsText. Keys are case-insensitive, because
// errors write "TTL" and "Durability.K".
func parseSettings(text []byte) (ha.Settings, error) {
	// Replace tabs and non-breaking spaces, which users cannot tell from ordinary spaces. This is
	// safe because no valid value contains them.
	plain := strings.NewReplacer("\t", "    ", "\u00a0", " ").Replace(string(text))
	given := map[string]any{}
	if err := yaml.Unmarshal([]byte(plain), &given); err != nil {
		return ha.Settings{}, usage(fmt.Errorf("settings: %s", strings.TrimPrefix(err.Error(), "yaml: ")))
	}
	if len(given) == 0 { // an accidentally empty file would reset every setting
		return ha.Settings{}, usage(errors.New("the settings file is empty; to reset a setting to its default, use --set NAME="))
	}
	return settingsOf(given)
}

func settingsOf(given map[string]any) (ha.Settings, error) {
	var out ha.Settings
	text, err := json.Marshal(named(given, reflect.TypeFor[ha.Settings]()))
	if err != nil {
		return out, fmt.Errorf("settings: %w", err)
	}
	if err = json.Unmarshal(text, &out); err == nil {
		err = out.Validate()
	}
	if err != nil {
		err = usage(err)
	}
	return out, err
}

// named changes the letter case of the map's keys to match the JSON field names of the struct type.
func named(given map[string]any, of reflect.Type) map[string]any {
	out := make(map[string]any, len(given))
	for name, value := range given {
		for i := range of.NumField() {
			if f := of.Field(i); strings.EqualFold(f.Name, name) {
				name = keyOf(f)
				if below, ok := value.(map[string]any); ok && f.Type.Kind() == reflect.Struct {
					value = named(below, f.Type)
				}
				break
			}
		}
		out[name] = value
	}
	return out
}

// keyOf is the name of a field in JSON.
func keyOf(f reflect.StructField) string {
	if tag, _, _ := strings.Cut(f.Tag.Get("json"), ","); tag != "" {
		return tag
	}
	if f.Name == strings.ToUpper(f.Name) {
		return strings.ToLower(f.Name) // TTL
	}
	return strings.ToLower(f.Name[:1]) + f.Name[1:]
}

// change holds the argument of one --set flag: the path of a setting and its new value. A nil value
// resets the setting to its default.
type change struct {
	path  []string
	value any
}

// parseChange reads "name=value" or "name.part=value".
func parseChange(text string) (change, error) {
	name, value, ok := strings.Cut(text, "=")
	c := change{path: strings.Split(strings.TrimSpace(name), ".")}
	if !ok || slices.Contains(c.path, "") || len(c.path) > 2 {
		return c, usage(fmt.Errorf("--set %q: want name=value, such as ttl=8s or durability.k=2", text))
	}
	if err := yaml.Unmarshal([]byte(value), &c.value); err != nil {
		return c, usage(fmt.Errorf("--set %q: %w", text, err))
	}
	return c, nil
}

// with returns the settings with the changes applied.
func with(s ha.Settings, changes []change) (ha.Settings, error) {
	all, err := tree(s)
	if err != nil {
		return s, err
	}
	for _, c := range changes {
		value := map[string]any{}
		at := value
		for _, name := range c.path[:len(c.path)-1] {
			below := map[string]any{}
			at[name] = below
			at = below
		}
		at[c.path[len(c.path)-1]] = c.value
		if err := merge(all, named(value, reflect.TypeFor[ha.Settings]()), strings.Join(c.path, ".")); err != nil {
			return s, err
		}
	}
	return settingsOf(all)
}

// merge copies values into a tree, and deletes the keys whose value is nil.
func merge(into, from map[string]any, path string) error {
	for name, value := range from {
		below, deeper := value.(map[string]any)
		old, there := into[name].(map[string]any)
		switch {
		case value == nil:
			delete(into, name)
		case deeper && there:
			if err := merge(old, below, path); err != nil {
				return err
			}
		case deeper && into[name] != nil:
			return usage(errors.New("--set " + path + ": this setting has no nested keys"))
		default:
			into[name] = value
		}
	}
	return nil
}
