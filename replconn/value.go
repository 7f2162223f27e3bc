// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package replconn

import (
	"fmt"
	"slices"
)

// Value holds the channels of one setting. The zero Value has none, which disables the setting.
//
// The format allows several comma-separated channels, but the server uses only the first and gs_ctl
// only the last. Write a single channel; [Lint] reports values that have more.
type Value struct {
	Channels []Channel
}

// ValueOf returns a value with these channels.
func ValueOf(channels ...Channel) Value { return Value{Channels: channels} }

// IsEmpty reports whether the value has no channel.
func (v Value) IsEmpty() bool { return len(v.Channels) == 0 }

// Channel returns the first channel, which is the one that the server uses. It returns false if the
// value has no channel.
func (v Value) Channel() (Channel, bool) {
	if len(v.Channels) == 0 {
		return Channel{}, false
	}
	return v.Channels[0], true
}

// Equal reports whether two values have the same channels in the same order.
func (v Value) Equal(o Value) bool { return slices.Equal(v.Channels, o.Channels) }

// Clone returns a copy that shares no memory with v.
func (v Value) Clone() Value { return Value{Channels: slices.Clone(v.Channels)} }

// String returns the canonical form, or "" for an empty value. The keys are in the order that the
// cluster tools use. Pairs are separated by one space, there are no spaces around '=', and the last
// pair is never a host. For a valid value:
//   - [Parse] returns the same value.
//   - The server parses the same fields from the text. So does gs_ctl if the value has one channel.
//     The two fields that CM polls are where CM expects them.
//   - gs_sdr accepts the text if the channel has all four service and heartbeat
//     ports, every port has four or five digits, and the hosts are IPv4 or IPv6
//     without "::" (although the server itself spells addresses with "::").
//
// Text written by the cluster tools is already in canonical form. To edit other text without
// reformatting it, use [Document].
func (v Value) String() string {
	var buf [256]byte // enough for one channel without unknown keys
	return string(v.appendTo(buf[:0]))
}

func (v Value) appendTo(b []byte) []byte {
	for i := range v.Channels {
		if i > 0 {
			b = append(b, ',')
		}
		b = v.Channels[i].appendTo(b)
	}
	return b
}

// Validate checks that parsing the value's canonical form yields the same value. If [Parse] rejects
// that form, Validate returns its error, whose offsets refer to the canonical form.
func (v Value) Validate() error {
	text := v.String()
	got, err := Parse(text)
	if err != nil {
		return err
	}
	if !got.Equal(v) {
		// This happens, for example, if the extras contain a known key or a Flag is out of range.
		return fmt.Errorf("%w: %q would be parsed as a different value", ErrInvalid, text)
	}
	return nil
}

// AppendText implements [encoding.TextAppender]. It appends the canonical form. For an invalid
// value, it appends nothing and returns the error from [Value.Validate].
func (v Value) AppendText(b []byte) ([]byte, error) {
	if err := v.Validate(); err != nil {
		return b, err
	}
	return v.appendTo(b), nil
}

// MarshalText implements [encoding.TextMarshaler] like [Value.AppendText].
func (v Value) MarshalText() ([]byte, error) { return v.AppendText(nil) }

// UnmarshalText implements [encoding.TextUnmarshaler] with [Parse]. On an
// error v is unchanged.
func (v *Value) UnmarshalText(text []byte) error {
	got, err := Parse(string(text))
	if err != nil {
		return err
	}
	*v = got
	return nil
}
