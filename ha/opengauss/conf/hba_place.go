// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package conf

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// SetBefore is like [HBA.Set], but also places the rule above every rule for which the before
// function returns true, so that the new rule takes precedence. If the rule already exists lower in
// the file, it is moved up. Errors wrap [ErrInvalid].
func (h *HBA) SetBefore(rule HBARule, before func(HBARule) bool) error {
	if _, err := h.line(rule); err != nil {
		return err
	}
	isOther := func(l hbaLine) bool { return l.active && !l.rule.sameKey(rule) && before(l.rule) }
	at := slices.IndexFunc(h.lines, isOther)
	mine := slices.IndexFunc(h.lines, func(l hbaLine) bool { return l.active && l.rule.sameKey(rule) })
	if at < 0 || mine >= 0 && mine < at {
		return h.Set(rule)
	}
	h.lines = slices.DeleteFunc(h.lines, func(l hbaLine) bool { return l.active && l.rule.sameKey(rule) })
	h.insert(slices.IndexFunc(h.lines, isOther), rule)
	return nil
}

// Remove deletes the lines that equal a rule, including its method and options, and returns how
// many there were. In contrast, [HBA.Unset] comments lines out and ignores the method.
func (h *HBA) Remove(rule HBARule) int {
	n := len(h.lines)
	h.lines = slices.DeleteFunc(h.lines, func(l hbaLine) bool { return l.active && l.rule.equal(rule) })
	return n - len(h.lines)
}

// line returns the text of a rule, after checking that the server would read it as intended.
func (h *HBA) line(rule HBARule) (string, error) {
	text := rule.String()
	back, active, err := ParseHBARule(text)
	if err == nil && (!active || !back.equal(rule)) {
		err = errors.New("the server would read the rule differently than intended")
	}
	if err != nil {
		return "", fmt.Errorf("%w: %s: rule %q: %w", ErrInvalid, h.name, text, err)
	}
	return text, nil
}

// insert adds a line, using the file's line ending.
func (h *HBA) insert(at int, rule HBARule) {
	end := "\n"
	if n := len(h.lines); n > 0 {
		last := &h.lines[n-1].text
		if !strings.HasSuffix(*last, "\n") {
			*last += end
		}
		if strings.HasSuffix(*last, "\r\n") {
			end = "\r\n"
		}
	}
	h.lines = slices.Insert(h.lines, at, hbaLine{text: rule.String() + end, rule: rule, active: true})
}
