// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dms

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/internal/format/guc"
)

// maxSocketPath is the maximum length of a Unix socket path in bytes, excluding the NUL.
const maxSocketPath = 107

// Check validates a value for the parameter and returns any errors as [Problems]. It returns nil if
// the server interprets the value as intended. A [KindURL] value is parsed, but the rules that span
// entries are not checked.
func (p Param) Check(text string) error { return p.check(text).Err() }

func (p Param) check(text string) Problems {
	if p.Kind == KindURL {
		_, err := Parse(text)
		problems, _ := err.(Problems)
		return problems
	}
	reason, detail := p.validate(text)
	if reason == 0 {
		return nil
	}
	return Problems{{Reason: reason, Index: -1, Key: p.Name, Text: text, Offset: -1, Detail: detail}}
}

// validate returns the reason why the value is invalid, or 0 if it is valid.
func (p Param) validate(text string) (Reason, string) {
	switch p.Kind {
	case KindBool:
		if _, ok := guc.Bool(text); !ok {
			return ReasonBadValue, "want on or off"
		}
	case KindInt:
		_, reason, detail := p.number(text)
		return reason, detail
	case KindEnum, KindWord:
		if !slices.ContainsFunc(strings.Split(p.Values, "|"), func(v string) bool {
			return v == text || p.Kind == KindEnum && lowerASCII(text) == v
		}) {
			return ReasonBadValue, "want one of " + strings.ReplaceAll(p.Values, "|", ", ")
		}
	case KindVolumeGroup:
		if text != "" && (text[0] != '+' || len(text) == 1 || strings.ContainsRune(text, '/')) {
			return ReasonBadValue, "want + and the name of a volume group"
		}
	case KindSocket:
		return validateSocket(text)
	case KindCores:
		return validateCores(text)
	case KindCount:
		if strings.Trim(text, "0123456789") != "" {
			return ReasonNotNumber, ""
		}
		if text != "" {
			_, reason, detail := p.number(text)
			return reason, detail
		}
	case KindList:
		if strings.Trim(text, "0123456789,") != "" {
			return ReasonBadValue, "want comma-separated numbers"
		}
	}
	return 0, ""
}

func validateSocket(text string) (Reason, string) {
	path, ok := strings.CutPrefix(text, "UDS:")
	if !ok || !strings.HasPrefix(path, "/") {
		return ReasonBadValue, "want UDS: and an absolute path"
	}
	if n := len(path); n > maxSocketPath {
		return ReasonPathTooLong, strconv.Itoa(n) + " bytes"
	}
	return 0, ""
}

// validateCores accepts the values that setBindCoreConfig (ss_init.cpp) can use. The server
// truncates each number to eight bits and silently ignores a pair in the wrong order.
func validateCores(text string) (Reason, string) {
	if text == "" {
		return 0, ""
	}
	var cores []uint64
	for word := range strings.FieldsSeq(text) {
		n, err := strconv.ParseUint(word, 10, 8)
		if err != nil {
			return ReasonBadValue, "want two numbers from 0 to 255, separated by spaces"
		}
		cores = append(cores, n)
	}
	switch {
	case len(cores) != 2 || strings.Trim(text, "0123456789 ") != "":
		return ReasonBadValue, "want two numbers from 0 to 255, separated by spaces"
	case cores[0] > cores[1]:
		return ReasonBadValue, "the first core must not exceed the last, or the server ignores the pair"
	}
	return 0, ""
}

// memoryUnit is a unit suffix for a parameter measured in kB.
type memoryUnit struct {
	name string
	kB   int64
}

var memoryUnits = [...]memoryUnit{{"kB", 1}, {"MB", 1 << 10}, {"GB", 1 << 20}}

// number parses an integer in the parameter's unit (parse_int in guc.cpp). The reason is 0 if the
// value is valid.
func (p Param) number(text string) (n int64, reason Reason, detail string) {
	s := strings.TrimSpace(text)
	unit := strings.TrimLeft(s, "-0123456789")
	digits := s[:len(s)-len(unit)]
	plain := strings.TrimPrefix(digits, "-")
	switch {
	case plain == "" || strings.ContainsRune(plain, '-') || strings.HasPrefix(unit, "."):
		return 0, ReasonNotNumber, ""
	case len(plain) > 1 && plain[0] == '0':
		return 0, ReasonOctal, ""
	}
	factor := int64(1)
	if unit = strings.TrimLeft(unit, " \t"); unit != "" {
		i := slices.IndexFunc(memoryUnits[:], func(u memoryUnit) bool { return u.name == unit })
		switch {
		case p.Unit != UnitKB:
			return 0, ReasonBadUnit, "want a number without a unit"
		case i < 0:
			return 0, ReasonBadUnit, "want kB, MB or GB"
		}
		factor = memoryUnits[i].kB
	}
	n, err := strconv.ParseInt(digits, 10, 32)
	n *= factor
	if err != nil || n < p.Min || n > p.Max {
		return 0, ReasonParamRange, fmt.Sprintf("want %d to %d%s", p.Min, p.Max, p.Unit)
	}
	if p.Name == paramTxnCache && n != 0 && (n < 8192 || n%256 != 0) {
		return 0, ReasonBadValue, "want 0, or at least 8192 and a multiple of 256"
	}
	return n, 0, ""
}

// paramTxnCache names a parameter that needs more validation than a range check
// (check_ss_txnstatus_cache_size in guc_storage.cpp).
const paramTxnCache = "ss_txnstatus_cache_size"

// same reports whether two values of the parameter are equivalent.
func (p Param) same(a, b string) bool {
	if a == b {
		return true
	}
	if len(p.check(a)) > 0 || len(p.check(b)) > 0 {
		return false
	}
	switch p.Kind {
	case KindBool:
		x, _ := guc.Bool(a)
		y, _ := guc.Bool(b)
		return x == y
	case KindInt:
		x, _, _ := p.number(a)
		y, _, _ := p.number(b)
		return x == y
	case KindEnum:
		return lowerASCII(a) == lowerASCII(b)
	case KindURL:
		x, _ := Parse(a)
		y, _ := Parse(b)
		return x.Equal(y)
	}
	return false
}
