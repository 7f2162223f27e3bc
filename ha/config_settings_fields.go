// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/internal/fields"
)

// settingFields lists each field of Settings once, in the order in which plans show them. A new
// field needs an entry here, which TestEachSettingIsWrittenReadAndCompared checks.
//
// read-only
var settingFields = fields.Table[Settings]{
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
	fields.Of("Durability", func(s *Settings) *Durability { return &s.Durability }, Durability.check, Durability.differ),
	fields.Of("FailBack", func(s *Settings) *FailBack { return &s.FailBack }, FailBack.check, FailBack.differ),
	fields.Of("FailoverLimit", func(s *Settings) *int { return &s.FailoverLimit }, checkFailoverLimit, nil),
	fields.Of("Approve", func(s *Settings) *bool { return &s.Approve }, nil, nil),
	fields.Of("CascadeWaits", func(s *Settings) *bool { return &s.CascadeWaits }, nil, nil),
	fields.Of("Fencing", func(s *Settings) *FenceLevel { return &s.Fencing }, FenceLevel.check, nil),
	fields.Of("MaxLag", func(s *Settings) *Bytes { return &s.MaxLag }, nil, nil),
	fields.Of("Arbitration", func(s *Settings) *Arbitration { return &s.Arbitration }, Arbitration.check, nil),
	fields.Of("AskPrimary", func(s *Settings) *bool { return &s.AskPrimary }, nil, nil),
	fields.Of("FailSafe", func(s *Settings) *bool { return &s.FailSafe }, nil, nil),
}

// durationSetting builds the entry for a duration. The optional last argument is a negative value that
// is accepted because it has a special meaning, such as AtOnce.
func durationSetting(name string, at func(*Settings) *time.Duration, word ...time.Duration) fields.Field[Settings] {
	return fields.Duration(name, at, func(d time.Duration) []string {
		if slices.Contains(word, d) {
			return nil
		}
		return fields.CheckDuration(name, d, MaxLimit)
	})
}

// differences lists the settings that differ between s and next, or returns nil if none do. The
// entries have the form "ttl: 5s -> 8s" and follow the order of settingFields. An omitted setting
// differs from one that is set to its default, so either apply WithDefaults to both or to neither.
func (s Settings) differences(next Settings) []string { return settingFields.Differences(&s, &next) }

func (d Durability) differ(next Durability) []string {
	return slices.Concat(
		fields.Change("Durability.K", d.K, next.K),
		fields.Change("Durability.Quorum", d.Quorum, next.Quorum),
		fields.Change("Durability.Spread", d.Spread, next.Spread),
		fields.Change("Durability.Degrade", d.Degrade, next.Degrade))
}

func (f FailBack) differ(next FailBack) []string {
	return fields.Change("FailBack", string(encode(f)), string(encode(next)))
}

// MarshalJSON writes durations and sizes in readable form, such as "5s" and "16 MiB", and omits
// unset fields.
func (s Settings) MarshalJSON() ([]byte, error) { return settingFields.Marshal(&s) }

// UnmarshalJSON parses the output of MarshalJSON, and treats null as unset. An unknown name is an
// error, so that a typo does not silently select a default. The error lists all settings that
// cannot be parsed.
func (s *Settings) UnmarshalJSON(text []byte) error {
	return settingFields.Unmarshal(text, s, "ha: parse settings")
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
	return fields.UnmarshalDuration(text, (*time.Duration)(d))
}

// MarshalJSON writes each duration twice: as a number of nanoseconds and as readable text.
func (p Phases) MarshalJSON() ([]byte, error) {
	return fields.PhasesJSON([...]string{"detect", "decide", "promote"}, p.Detect, p.Decide, p.Promote), nil
}

// UnmarshalJSON reads the nanosecond fields and ignores the text fields that MarshalJSON adds, even
// in a decoder that rejects unknown fields.
func (p *Phases) UnmarshalJSON(text []byte) error {
	type plain Phases
	return json.Unmarshal(text, (*plain)(p))
}

// MarshalJSON writes each duration twice: as a number of nanoseconds and as readable text.
func (p TermPhases) MarshalJSON() ([]byte, error) {
	return fields.PhasesJSON([...]string{"detected", "decided", "promoted"}, p.Detected, p.Decided, p.Promoted), nil
}

// UnmarshalJSON reads the nanosecond fields and ignores the text fields that MarshalJSON adds.
func (p *TermPhases) UnmarshalJSON(text []byte) error {
	type plain TermPhases
	return json.Unmarshal(text, (*plain)(p))
}
