// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"
)

// settingField describes how one field of Settings is encoded in JSON, compared, validated and
// shown in plans.
type settingField struct {
	name string // the Go field name, also used in plans and errors
	key  string // the field's key in JSON

	text   func(*Settings) any                // JSON value, or nil for the default
	read   func(*Settings, []byte) error      // parses the value that the text function returns
	check  func(*Settings) []string           // validates the field independently of the others
	limit  func(*Settings) *time.Duration     // the field's address, if it is a duration
	differ func(old, next *Settings) []string // describes a change, such as "TTL: 5s -> 8s"; nil if unchanged
}

// settingFields lists each field of Settings once, in the order in which plans show them. A new
// field needs an entry here, which TestSettingFields checks.
//
// read-only
var settingFields = [...]settingField{
	durationSetting("TTL", func(s *Settings) *time.Duration { return &s.TTL }),
	durationSetting("Margin", func(s *Settings) *time.Duration { return &s.Margin }),
	durationSetting("Heartbeat", func(s *Settings) *time.Duration { return &s.Heartbeat }),
	durationSetting("StoreLimit", func(s *Settings) *time.Duration { return &s.StoreLimit }),
	durationSetting("StopLimit", func(s *Settings) *time.Duration { return &s.StopLimit }),
	durationSetting("ElectionWait", func(s *Settings) *time.Duration { return &s.ElectionWait }),
	durationSetting("PromoteLimit", func(s *Settings) *time.Duration { return &s.PromoteLimit }),
	durationSetting("RestartLimit", func(s *Settings) *time.Duration { return &s.RestartLimit }, AtOnce),
	durationSetting("HangLimit", func(s *Settings) *time.Duration { return &s.HangLimit }),
	durationSetting("SwitchoverLimit", func(s *Settings) *time.Duration { return &s.SwitchoverLimit }),
	durationSetting("RejoinAfter", func(s *Settings) *time.Duration { return &s.RejoinAfter }),
	durationSetting("SuspectAfter", func(s *Settings) *time.Duration { return &s.SuspectAfter }),
	durationSetting("ParentSettle", func(s *Settings) *time.Duration { return &s.ParentSettle }),
	durationSetting("MaxLagTime", func(s *Settings) *time.Duration { return &s.MaxLagTime }),
	durationSetting("FailoverWindow", func(s *Settings) *time.Duration { return &s.FailoverWindow }),
	durationSetting("PromoteCoolDown", func(s *Settings) *time.Duration { return &s.PromoteCoolDown }),
	durationSetting("CrashCoolDown", func(s *Settings) *time.Duration { return &s.CrashCoolDown }),
	durationSetting("HangCoolDown", func(s *Settings) *time.Duration { return &s.HangCoolDown }),
	setting("Durability", func(s *Settings) *Durability { return &s.Durability }, Durability.check, Durability.differ),
	setting("FailBack", func(s *Settings) *FailBack { return &s.FailBack }, FailBack.check, FailBack.differ),
	setting("FailoverLimit", func(s *Settings) *int { return &s.FailoverLimit }, checkFailoverLimit, nil),
	setting("Approve", func(s *Settings) *bool { return &s.Approve }, nil, nil),
	setting("CascadeWaits", func(s *Settings) *bool { return &s.CascadeWaits }, nil, nil),
	setting("Fencing", func(s *Settings) *FenceLevel { return &s.Fencing }, FenceLevel.check, nil),
	setting("MaxLag", func(s *Settings) *Bytes { return &s.MaxLag }, nil, nil),
	setting("Arbitration", func(s *Settings) *Arbitration { return &s.Arbitration }, Arbitration.check, nil),
	setting("AskPrimary", func(s *Settings) *bool { return &s.AskPrimary }, nil, nil),
	setting("FailSafe", func(s *Settings) *bool { return &s.FailSafe }, nil, nil),
}

// setting builds the entry for a field that uses its type's own JSON form. The check function may
// be nil if every value is valid. If the differ function is nil, a change is shown as the complete
// old and new values.
func setting[T comparable](name string, at func(*Settings) *T, check func(T) []string, differ func(old, next T) []string) settingField {
	var none T
	f := settingField{
		name: name, key: settingKey(name),
		text: func(s *Settings) any {
			if *at(s) == none {
				return nil
			}
			return *at(s)
		},
		read:   func(s *Settings, text []byte) error { return json.Unmarshal(text, at(s)) },
		check:  func(*Settings) []string { return nil },
		differ: func(old, next *Settings) []string { return change(name, *at(old), *at(next)) },
	}
	if check != nil {
		f.check = func(s *Settings) []string { return check(*at(s)) }
	}
	if differ != nil {
		f.differ = func(old, next *Settings) []string { return differ(*at(old), *at(next)) }
	}
	return f
}

// durationSetting builds the entry for a duration, which is written as "5s". The optional last
// argument is a negative value that is accepted because it has a special meaning, such as AtOnce.
func durationSetting(name string, at func(*Settings) *time.Duration, word ...time.Duration) settingField {
	f := setting(name, at, func(d time.Duration) []string {
		if slices.Contains(word, d) {
			return nil
		}
		return checkDuration(name, d)
	}, nil)
	f.limit = at
	f.text = func(s *Settings) any {
		if *at(s) == 0 {
			return nil
		}
		return at(s).String()
	}
	f.read = func(s *Settings, text []byte) error {
		var word durationText
		if json.Unmarshal(text, &word) != nil {
			return fmt.Errorf("want a duration such as \"5s\", not %s", text)
		}
		var err error
		*at(s), err = time.ParseDuration(string(word))
		return err
	}
	return f
}

// durationText is a duration as users write it. Zero needs no unit, so YAML passes it as a number.
type durationText string

func (t *durationText) UnmarshalJSON(text []byte) error {
	if string(text) == "0" {
		text = []byte(`"0"`)
	}
	return json.Unmarshal(text, (*string)(t))
}

// settingKey is the name of a field in JSON.
func settingKey(name string) string {
	if name == "TTL" {
		return "ttl"
	}
	return string(name[0]+'a'-'A') + name[1:]
}

// differences lists the settings that differ between s and next, or returns nil if none do. The
// entries have the form "TTL: 5s -> 8s" and follow the order of settingFields. An omitted setting
// differs from one that is set to its default, so either apply WithDefaults to both or to neither.
func (s Settings) differences(next Settings) []string {
	var all []string
	for i := range settingFields {
		all = append(all, settingFields[i].differ(&s, &next)...)
	}
	return all
}

// change formats the old and new values of a setting. It returns nil if they are equal.
func change[T comparable](name string, old, next T) []string {
	if old == next {
		return nil
	}
	return []string{fmt.Sprintf("%s: %v -> %v", name, old, next)}
}

func (d Durability) differ(next Durability) []string {
	return slices.Concat(
		change("Durability.K", d.K, next.K),
		change("Durability.Quorum", d.Quorum, next.Quorum),
		change("Durability.Spread", d.Spread, next.Spread),
		change("Durability.Degrade", d.Degrade, next.Degrade))
}

func (f FailBack) differ(next FailBack) []string {
	return change("FailBack", string(encode(f)), string(encode(next)))
}

// MarshalJSON writes durations and sizes in readable form, such as "5s" and "16 MiB", and omits
// unset fields.
func (s Settings) MarshalJSON() ([]byte, error) {
	out := map[string]any{}
	for i := range settingFields {
		f := &settingFields[i]
		if v := f.text(&s); v != nil {
			out[f.key] = v
		}
	}
	return json.Marshal(out) // map keys are written in sorted order
}

// UnmarshalJSON parses the output of MarshalJSON, and treats null as unset. An unknown name is an
// error, so that a typo does not silently select a default. The error lists all settings that
// cannot be parsed.
func (s *Settings) UnmarshalJSON(text []byte) error {
	var raw map[string]json.RawMessage
	if err := json.Unmarshal(text, &raw); err != nil {
		return fmt.Errorf("ha: parse settings: %w", unreadable(err))
	}
	var out Settings
	var errs []error
	bad := func(key string, err error) {
		errs = append(errs, fmt.Errorf("ha: parse settings: %s: %w", key, err))
	}
	for i := range settingFields {
		f := &settingFields[i]
		if v, ok := raw[f.key]; ok && string(v) != "null" {
			if err := f.read(&out, v); err != nil {
				bad(f.key, unreadable(err))
			}
		}
		delete(raw, f.key)
	}
	for _, key := range slices.Sorted(maps.Keys(raw)) {
		bad(key, errors.New("unknown setting"))
	}
	if len(errs) > 0 {
		return errors.Join(errs...)
	}
	*s = out
	return nil
}

// unreadable rewrites a type mismatch error from encoding/json so that it names the expected JSON
// type instead of the Go type.
func unreadable(err error) error {
	var wrong *json.UnmarshalTypeError
	if !errors.As(err, &wrong) {
		return err
	}
	kind := wrong.Type
	for kind.Kind() == reflect.Pointer { // types with their own unmarshaler
		kind = kind.Elem()
	}
	want := "an object"
	switch kind.Kind() {
	case reflect.Bool:
		want = "true or false"
	case reflect.Int:
		want = "a whole number"
	case reflect.String, reflect.Uint8:
		want = "a quoted string"
	}
	if wrong.Field != "" {
		want = wrong.Field + ": want " + want
	} else {
		want = "want " + want
	}
	return fmt.Errorf("%s, not a JSON %s", want, wrong.Value)
}

// Duration is a time.Duration that appears in JSON as text such as "5s", as in [Settings]. Fields
// that older releases wrote as nanoseconds stay numbers for compatibility, and have a text field
// next to them.
type Duration time.Duration

// String formats the value like a time.Duration.
func (d Duration) String() string { return time.Duration(d).String() }

// MarshalText returns the same text as String.
func (d Duration) MarshalText() ([]byte, error) { return []byte(d.String()), nil }

// UnmarshalJSON accepts a text such as "5s", or a number of nanoseconds.
func (d *Duration) UnmarshalJSON(text []byte) error {
	var word string
	if len(text) == 0 || text[0] != '"' {
		return json.Unmarshal(text, (*time.Duration)(d))
	}
	if err := json.Unmarshal(text, &word); err != nil {
		return err
	}
	v, err := time.ParseDuration(word)
	if err != nil {
		return fmt.Errorf("ha: parse duration: %w", err)
	}
	*d = Duration(v)
	return nil
}

// MarshalJSON writes each duration twice: as a number of nanoseconds and as readable text.
func (p Phases) MarshalJSON() ([]byte, error) {
	return phasesText([...]string{"detect", "decide", "promote"}, p.Detect, p.Decide, p.Promote), nil
}

// UnmarshalJSON reads the nanosecond fields and ignores the text fields that MarshalJSON adds, even
// in a decoder that rejects unknown fields.
func (p *Phases) UnmarshalJSON(text []byte) error {
	type plain Phases
	return json.Unmarshal(text, (*plain)(p))
}

// MarshalJSON writes each duration twice: as a number of nanoseconds and as readable text.
func (p TermPhases) MarshalJSON() ([]byte, error) {
	return phasesText([...]string{"detected", "decided", "promoted"}, p.Detected, p.Decided, p.Promoted), nil
}

// UnmarshalJSON reads the nanosecond fields and ignores the text fields that MarshalJSON adds.
func (p *TermPhases) UnmarshalJSON(text []byte) error {
	type plain TermPhases
	return json.Unmarshal(text, (*plain)(p))
}

func phasesText(names [3]string, parts ...time.Duration) []byte {
	text, total := []byte("{"), time.Duration(0)
	for i, part := range parts {
		text = fmt.Appendf(text, "%q:%d,%q:%q,", names[i], part, names[i]+"Text", part)
		total += part
	}
	return fmt.Appendf(text, "%q:%q}", "totalText", total)
}
