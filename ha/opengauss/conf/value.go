// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package conf

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/wal"
	"github.com/gausskit/gausskit/internal/format/guc"
)

// Value is a parameter's value as the server interprets it. Values can be compared with ==, and
// different spellings of the same value are equal.
type Value struct {
	kind Kind
	unit Unit
	n    int64   // an integer in the parameter's unit, or 1 for a true Boolean
	f    float64 // the value of a floating-point parameter
	text string  // the value of a string parameter, or of an enum in lower case
}

// Kind returns the type of the value.
func (v Value) Kind() Kind { return v.kind }

// Bool returns the value of a boolean parameter.
func (v Value) Bool() bool { return v.kind == KindBool && v.n != 0 }

// Int returns the value of an integer, in the parameter's unit.
func (v Value) Int() int64 { return v.n }

// Float returns the value of a numeric parameter.
func (v Value) Float() float64 {
	if v.kind == KindReal {
		return v.f
	}
	return float64(v.n)
}

// Text returns the value of a string or enum parameter.
func (v Value) Text() string { return v.text }

// Duration returns the value of an integer that has a time unit, and 0 for other values. On
// overflow it returns the maximum duration.
func (v Value) Duration() time.Duration {
	switch v.unit {
	case UnitMillisecond:
		return scale(v.n, time.Millisecond)
	case UnitSecond:
		return scale(v.n, time.Second)
	}
	return 0
}

// Bytes returns the value of an integer that has a memory unit, and 0 for other values.
func (v Value) Bytes() wal.Bytes {
	switch v.unit {
	case UnitKB:
		return wal.Bytes(scale(v.n, 1<<10))
	case UnitBlock:
		return wal.Bytes(scale(v.n, 8<<10))
	}
	return 0
}

func scale(n int64, by time.Duration) time.Duration {
	if n > math.MaxInt64/int64(by) {
		return math.MaxInt64
	}
	return time.Duration(n) * by
}

// String formats the value with the largest unit that represents it exactly.
func (v Value) String() string {
	switch v.kind {
	case KindBool:
		if v.n != 0 {
			return "on"
		}
		return "off"
	case KindInt:
		best := strconv.FormatInt(v.n, 10)
		if v.n <= 0 {
			return best
		}
		for _, u := range unitsOf(v.unit) {
			if n, ok := u.exactly(v.n); ok {
				best = strconv.FormatInt(n, 10) + u.name
			}
		}
		return best
	case KindReal:
		return strconv.FormatFloat(v.f, 'g', -1, 64)
	}
	return v.text
}

// factor converts a number with a unit suffix to the parameter's base unit: value = number * mul /
// div.
type factor struct {
	name     string
	mul, div int64
}

func (u factor) exactly(n int64) (int64, bool) {
	if u.div > 1 {
		if n > math.MaxInt64/u.div {
			return 0, false
		}
		n *= u.div
	}
	return n / u.mul, n%u.mul == 0
}

var (
	kbUnits = [...]factor{{"kB", 1, 1}, {"MB", 1 << 10, 1}, {"GB", 1 << 20, 1}}
	// Blocks of 8 kB.
	blockUnits       = [...]factor{{"kB", 1, 8}, {"MB", 1 << 7, 1}, {"GB", 1 << 17, 1}}
	millisecondUnits = [...]factor{{"ms", 1, 1}, {"s", 1000, 1}, {"min", 60_000, 1}, {"h", 3_600_000, 1}, {"d", 86_400_000, 1}}
	secondUnits      = [...]factor{{"ms", 1, 1000}, {"s", 1, 1}, {"min", 60, 1}, {"h", 3600, 1}, {"d", 86_400, 1}}
)

func unitsOf(u Unit) []factor {
	switch u {
	case UnitKB:
		return kbUnits[:]
	case UnitBlock:
		return blockUnits[:]
	case UnitMillisecond:
		return millisecondUnits[:]
	case UnitSecond:
		return secondUnits[:]
	}
	return nil
}

// Parse parses an unquoted value as the server does. Units are case-sensitive, and the value is
// truncated to a whole number of the parameter's base unit. Errors wrap [ErrInvalid].
func (p Param) Parse(text string) (Value, error) {
	v := Value{kind: p.Kind, unit: p.Unit}
	var err error
	switch p.Kind {
	case KindBool:
		var b bool
		if b, err = parseBool(text); b {
			v.n = 1
		}
	case KindInt:
		v.n, err = parseInt(text, unitsOf(p.Unit), slices.Contains(wide[:], p.Name))
		if lo, hi := p.limits(); err == nil && (v.n < lo || v.n > hi) {
			err = fmt.Errorf("want %d to %d%s", lo, hi, unitSuffix(p.Unit))
		}
	case KindReal:
		v.f, err = strconv.ParseFloat(trimBlanks(text), 64)
		if err != nil || math.IsNaN(v.f) || v.f < p.Min || v.f > p.Max {
			err = fmt.Errorf("want a number from %g to %g", p.Min, p.Max)
		}
	case KindEnum:
		v.text, err = p.enum(text)
	default:
		v.text = text
	}
	if err != nil {
		return Value{}, fmt.Errorf("%w: %s: value %q: %w", ErrInvalid, p.Name, text, err)
	}
	return v, nil
}

func unitSuffix(u Unit) string {
	if u == UnitNone {
		return ""
	}
	return " in units of " + u.String()
}

func parseBool(text string) (bool, error) {
	value, ok := guc.Bool(text)
	if !ok {
		return false, errors.New("want on or off")
	}
	return value, nil
}

// enum parses an enum value. synchronous_commit also accepts Boolean values and the value "2".
func (p Param) enum(text string) (string, error) {
	s := strings.ToLower(text)
	if slices.Contains(listEnums[:], p.Name) {
		return p.enumList(s)
	}
	if p.Name == "synchronous_commit" {
		switch s {
		case "true", "yes", "1":
			s = "on"
		case "false", "no", "0":
			s = "off"
		case "2":
			s = "remote_apply"
		}
	}
	for word := range strings.SplitSeq(p.Values, "|") {
		if s == word {
			return s, nil
		}
	}
	return "", fmt.Errorf("want one of %s", strings.ReplaceAll(p.Values, "|", ", "))
}

// listEnums are the enums that take any number of their words (guc.cpp: config_enum_lookup_by_name).
var listEnums = [...]string{"rewrite_rule", "sql_beta_feature"} // read-only

// enumList parses a lower-case list of words, each of which may be in double quotes. The result is sorted, and is
// "none" for an empty list.
func (p Param) enumList(text string) (string, error) {
	const none = "none"
	if trimBlanks(text) == "" {
		return none, nil
	}
	var words []string
	for item := range strings.SplitSeq(text, ",") {
		word := trimBlanks(item)
		if len(word) > 1 && word[0] == '"' && word[len(word)-1] == '"' {
			word = word[1 : len(word)-1]
		}
		if !slices.Contains(strings.Split(p.Values, "|"), word) {
			return "", fmt.Errorf("want a comma-separated list of %s", strings.ReplaceAll(p.Values, "|", ", "))
		}
		if word != none {
			words = append(words, word)
		}
	}
	slices.Sort(words)
	return cmp.Or(strings.Join(slices.Compact(words), ","), none), nil
}

// trimBlanks trims the characters that C treats as white space, all of which are ASCII.
func trimBlanks(text string) string { return strings.Trim(text, " \t\n\v\f\r") }

// wide lists the 64-bit integer parameters, which the server parses with a different function.
var wide = [...]string{"max_standby_base_page_size", "max_standby_lsn_info_size", "uwal_disk_size", "vacuum_defer_cleanup_age",
	"walwriter_sleep_threshold", "xlog_file_size"}

// parseInt parses an integer with an optional unit, like parse_int in guc.cpp. As in C, the prefix
// 0x means hexadecimal and a leading 0 means octal. Values of 64-bit parameters are always decimal
// (parse_int64).
func parseInt(text string, units []factor, decimal bool) (int64, error) {
	s := trimBlanks(text)
	end := 0
	if end < len(s) && (s[end] == '-' || s[end] == '+') {
		end++
	}
	base := 10
	if rest := s[end:]; !decimal && len(rest) > 2 && rest[0] == '0' && (rest[1] == 'x' || rest[1] == 'X') {
		base = 16
		end += 2
	} else if !decimal && len(rest) > 1 && rest[0] == '0' && isDigit(rest[1]) {
		base = 8
	}
	from := end
	for end < len(s) && strings.IndexByte("0123456789abcdefABCDEF"[:digitsOf(base)], s[end]) >= 0 {
		end++
	}
	digits, unit := s[from:end], strings.TrimLeft(s[end:], " \t")
	if strings.HasPrefix(s, "-") {
		digits = "-" + digits
	}
	n, err := strconv.ParseInt(digits, base, 64)
	if err != nil {
		return 0, errors.New("want an integer" + orUnits(units))
	}
	if unit == "" {
		return n, nil
	}
	for _, u := range units {
		if u.name != unit {
			continue
		}
		if n > math.MaxInt64/u.mul || n < math.MinInt64/u.mul {
			return 0, errors.New("the number is too large")
		}
		return n * u.mul / u.div, nil
	}
	return 0, errors.New("want an integer" + orUnits(units))
}

// digitsOf returns how many characters of "0123456789abcdefABCDEF" are digits in a base.
func digitsOf(base int) int {
	if base == 16 {
		return 22
	}
	return base
}

func orUnits(units []factor) string {
	if len(units) == 0 {
		return " without a unit"
	}
	names := make([]string, len(units))
	for i, u := range units {
		names[i] = u.name
	}
	return ", with or without " + strings.Join(names, ", ")
}
