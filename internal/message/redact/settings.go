// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package redact

import (
	"bytes"
	"encoding/json"
	"regexp"
	"strings"
)

var (
	secretName = regexp.MustCompile(`(?i)pass(?:word|wd|phrase)$|secret|token|key$|conninfo|command|\.`) // read-only
	// plainValue matches a number, a word, a path or a list of these.
	plainValue = regexp.MustCompile(`^[\w./:*$-]*(?:, ?[\w./:*$-]+| [kMGT]B)*$`) // read-only
)

// JSON redacts a status or a configuration. Other text, such as an error message, is passed to [Secrets.Text].
func (s Secrets) JSON(text string) string {
	var value any
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	if decoder.Decode(&value) != nil {
		return s.Text(text)
	}
	var out bytes.Buffer
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	_ = encoder.Encode(s.value("", "", value)) // it was decoded from JSON
	return out.String()
}

// value redacts the value of a key in a section.
func (s Secrets) value(section, key string, value any) any {
	switch v := value.(type) {
	case map[string]any:
		for name, inner := range v {
			v[name] = s.value(key, name, inner)
		}
	case []any:
		for i := range v {
			v[i] = s.value(section, key, v[i])
			if isArgument := key == "run" && i > 0; isArgument {
				v[i] = Omitted
			}
		}
	case string:
		return s.Text(setting(section, key, v))
	}
	return value
}

// setting removes the values that the user can fill with any text. A parameter with a dot belongs to an extension.
func setting(section, key, value string) string {
	isFree := section == "parameters" || section == "params" || key == "initOptions" || key == "options"
	switch {
	case section == "options": // of a fence device, whose agent can take a credential under any name
		return Omitted
	case key == "walCommand", isFree && (secretName.MatchString(key) || !plainValue.MatchString(value)):
		return Omitted
	case key == "access" && strings.Contains(value, "="): // the options of a rule, such as ldapbindpasswd
		rule, _, _ := strings.Cut(value, "=")
		return rule + "=" + Omitted
	}
	return value
}
