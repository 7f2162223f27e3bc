// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package wal

import (
	"encoding/json"
	"fmt"
	"math"
	"strconv"
	"strings"
)

// Bytes is a number of bytes, such as a lag limit: 16 * wal.MiB.
type Bytes uint64

// Units for byte counts.
const (
	KiB Bytes = 1 << 10
	MiB Bytes = 1 << 20
	GiB Bytes = 1 << 30
)

var byteUnits = [...]struct { // read-only, largest first
	suffix string
	size   Bytes
}{{"GiB", GiB}, {"MiB", MiB}, {"KiB", KiB}}

// ParseBytes parses a whole number with an optional unit: B, KiB, MiB or GiB. As in server
// settings, kB, MB and GB mean the same powers of two.
func ParseBytes(s string) (Bytes, error) {
	digits := strings.TrimRight(s, "BGKMik")
	n, err := strconv.ParseUint(strings.TrimSpace(digits), 10, 64)
	if err != nil {
		return 0, fmt.Errorf("ha: parse bytes %q: want a whole number followed by B, KiB, MiB or GiB", s)
	}
	unit := Bytes(1)
	switch s[len(digits):] {
	case "", "B":
	case "KiB", "kB", "KB":
		unit = KiB
	case "MiB", "MB":
		unit = MiB
	case "GiB", "GB":
		unit = GiB
	default:
		return 0, fmt.Errorf("ha: parse bytes %q: unit %q is not one of B, KiB, MiB, GiB", s, s[len(digits):])
	}
	if n > math.MaxUint64/uint64(unit) {
		return 0, fmt.Errorf("ha: parse bytes %q: larger than 64 bits", s)
	}
	return Bytes(n) * unit, nil
}

// String formats the number with the largest unit that divides it.
func (b Bytes) String() string {
	for _, u := range byteUnits {
		if b >= u.size && b%u.size == 0 {
			return strconv.FormatUint(uint64(b/u.size), 10) + " " + u.suffix
		}
	}
	return strconv.FormatUint(uint64(b), 10) + " B"
}

// MarshalText returns the same text as String.
func (b Bytes) MarshalText() ([]byte, error) { return []byte(b.String()), nil }

// UnmarshalJSON parses the text form. A bare number is rejected, because its unit is ambiguous.
func (b *Bytes) UnmarshalJSON(text []byte) error {
	var s string
	if err := json.Unmarshal(text, &s); err != nil {
		return fmt.Errorf("ha: %s: want a size with its unit, like \"16 MiB\"", text)
	}
	return b.UnmarshalText([]byte(s))
}

// UnmarshalText accepts the same forms as ParseBytes.
func (b *Bytes) UnmarshalText(text []byte) error {
	n, err := ParseBytes(string(text))
	if err != nil {
		return err
	}
	*b = n
	return nil
}
