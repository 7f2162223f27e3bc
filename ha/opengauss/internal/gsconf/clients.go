// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsconf

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// accessRecord is a file in the run directory. It lists the client rules that the engine has
// written, so that the engine can remove those that are no longer configured.
const accessRecord = "access"

// ParseAccess parses pg_hba.conf rules, one per string.
func ParseAccess(texts []string) (rules []conf.HBARule, err error) {
	var errs []error
	for _, text := range texts {
		rule, ok, err := conf.ParseHBARule(text)
		switch {
		case strings.ContainsAny(text, "\x00\r\n"):
			err = errors.New("contains a newline or NUL byte")
		case err == nil && !ok:
			err = errors.New("is not a valid rule")
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%q: %w", text, err))
		}
		rules = append(rules, rule)
	}
	return rules, errors.Join(errs...)
}

// admitClients writes the client rules in their configured order, and removes earlier rules that
// are no longer configured.
func (c *Files) admitClients(h *conf.HBA, before, rules []string) error {
	next, err := ParseAccess(rules)
	if err != nil {
		return err
	}
	if !slices.Equal(before, rules) {
		old, _ := ParseAccess(before) // an earlier release may have written a rule that the server rejects
		for _, rule := range old {
			h.Remove(rule)
			h.Unset(rule) // in case the engine's line was edited
		}
		restoreRules(h)
	}
	replaceRules(h, next)
	for i, rule := range slices.Backward(next) { // in reverse, because each rule is inserted before the later ones
		if err := h.SetBefore(rule, isOneOf(next[i+1:])); err != nil {
			return err
		}
	}
	c.lowerDefaultRules(h, next)
	return nil
}

// isOneOf returns a function that reports whether a rule is in the list.
func isOneOf(list []conf.HBARule) func(conf.HBARule) bool {
	return func(r conf.HBARule) bool {
		return slices.ContainsFunc(list, func(other conf.HBARule) bool { return other.String() == r.String() })
	}
}

// HasClientRules reports whether the engine may have written client rules.
func (c *Files) HasClientRules() bool { return c.Dir.MayBeMarked(accessRecord) }

func (c *Files) accessBefore() ([]string, error) {
	text, err := os.ReadFile(c.Dir.RunPath(accessRecord))
	if errors.Is(err, fs.ErrNotExist) || len(text) == 0 {
		return nil, nil
	}
	return strings.Split(strings.TrimSuffix(string(text), "\n"), "\n"), err
}

func (c *Files) recordAccess(rules []string) error {
	if len(rules) == 0 {
		return atomicfile.Remove(c.Dir.RunPath(accessRecord))
	}
	return c.Dir.Write(c.Dir.RunPath(accessRecord), []byte(strings.Join(rules, "\n")+"\n"))
}

// accessCopy is the copy of accessRecord in the data directory, which is part of each backup.
const accessCopy = "gausskit.access"

// copyAccessRecord updates accessCopy.
func (c *Files) copyAccessRecord(rules []string) error {
	text := strings.Join(rules, "\n") + "\n"
	if len(rules) == 0 {
		return c.Dir.Remove(accessCopy)
	}
	if old, err := c.Dir.Read(accessCopy); err == nil && string(old) == text {
		return nil
	}
	return c.Dir.Write(c.Dir.Path(accessCopy), []byte(text))
}

// InheritAccessRecord takes the record of the client rules from a backup in the data directory. The next call of Admit
// then removes the rules that have been withdrawn since the backup.
func (c *Files) InheritAccessRecord() error {
	text, err := c.Dir.Read(accessCopy)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	return c.Dir.Write(c.Dir.RunPath(accessRecord), text)
}
