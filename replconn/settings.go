// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package replconn

import (
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"maps"
	"strings"
)

// Settings holds the raw values of one server's sixteen replication channel settings. It is
// comparable. In the zero value, all settings are empty, as on a server without replication.
type Settings struct {
	texts [2 * SlotsPerKind]string
}

// Get returns the text of a setting, or "" if it is not set.
func (s Settings) Get(slot Slot) string {
	if !slot.IsValid() {
		return ""
	}
	return s.texts[slot-1]
}

// With returns a copy of the settings in which the given slot is set to text. An invalid slot changes
// nothing.
func (s Settings) With(slot Slot, text string) Settings {
	if slot.IsValid() {
		s.texts[slot-1] = text
	}
	return s
}

// All yields the settings that are not empty, in the order of [Slots].
func (s Settings) All() iter.Seq2[Slot, string] {
	return func(yield func(Slot, string) bool) {
		for slot := range Slots() {
			if text := s.Get(slot); text != "" && !yield(slot, text) {
				return
			}
		}
	}
}

// Map returns the non-empty settings.
func (s Settings) Map() map[Slot]string { return maps.Collect(s.All()) }

// MarshalJSON implements [json.Marshaler]. The result is an object of the non-empty settings, keyed
// by name.
func (s Settings) MarshalJSON() ([]byte, error) { return json.Marshal(s.Map()) }

// UnmarshalJSON implements [json.Unmarshaler]. For an unknown setting name, it returns an error
// that matches [ErrBadSlot] and leaves s unchanged.
func (s *Settings) UnmarshalJSON(data []byte) error {
	var texts map[Slot]string
	if err := json.Unmarshal(data, &texts); err != nil {
		return fmt.Errorf("replconn: cannot read settings: %w", err)
	}
	*s = Settings{}
	for slot, text := range texts {
		*s = s.With(slot, text)
	}
	return nil
}

// Free returns the first empty replconninfo slot, or the first empty cross_cluster_replconninfo
// slot if crossCluster is true. It returns false if all eight are in use.
func (s Settings) Free(crossCluster bool) (Slot, bool) {
	for slot := range Slots() {
		if slot.IsCrossCluster() == crossCluster && s.Get(slot) == "" {
			return slot, true
		}
	}
	return 0, false
}

// SlotError identifies the setting that has an invalid value.
type SlotError struct {
	Slot Slot
	Err  error
}

// Error returns the setting's name and the cause.
func (e *SlotError) Error() string {
	return fmt.Sprintf("replconn: %s: %s", e.Slot, strings.TrimPrefix(e.Err.Error(), "replconn: "))
}

// Unwrap returns the cause.
func (e *SlotError) Unwrap() error { return e.Err }

// Values parses all non-empty settings. The map holds the valid ones, and the error joins one
// [*SlotError] for each invalid one.
func (s Settings) Values() (map[Slot]Value, error) {
	values := make(map[Slot]Value)
	var errs []error
	for slot, text := range s.All() {
		v, err := Parse(text)
		if err != nil {
			errs = append(errs, &SlotError{slot, err})
			continue
		}
		values[slot] = v
	}
	return values, errors.Join(errs...)
}

// Lint runs the function [Lint] on every non-empty setting.
func (s Settings) Lint() Findings {
	var all Findings
	for slot, text := range s.All() {
		all = append(all, Lint(slot, text)...)
	}
	return all
}
