// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"syscall"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/atomicfile"
	"github.com/gausskit/gausskit/internal/postmaster"
)

// accessRecord is a file in the run directory. It lists the client rules that the engine has
// written, so that the engine can remove those that are no longer configured.
const accessRecord = "access"

// parseAccess parses pg_hba.conf rules, one per string.
func parseAccess(texts []string) (rules []conf.HBARule, err error) {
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

// accessRules returns Config.Access, or the rules that SetAccess replaced it with.
func (e *Engine) accessRules() []string { return *e.access.Load() }

// admitClients writes the client rules in their configured order, and removes earlier rules that
// are no longer configured.
func (e *Engine) admitClients(h *conf.HBA, before []string) error {
	next, err := parseAccess(e.accessRules())
	if err != nil {
		return err
	}
	if !slices.Equal(before, e.accessRules()) {
		old, err := parseAccess(before)
		if err != nil {
			return err
		}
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
	e.lowerDefaultRules(h, next)
	return nil
}

// isOneOf returns a function that reports whether a rule is in the list.
func isOneOf(list []conf.HBARule) func(conf.HBARule) bool {
	return func(r conf.HBARule) bool {
		return slices.ContainsFunc(list, func(other conf.HBARule) bool { return other.String() == r.String() })
	}
}

func (e *Engine) accessBefore() ([]string, error) {
	text, err := os.ReadFile(e.runPath(accessRecord))
	if errors.Is(err, fs.ErrNotExist) || len(text) == 0 {
		return nil, nil
	}
	return strings.Split(strings.TrimSuffix(string(text), "\n"), "\n"), err
}

func (e *Engine) recordAccess() error {
	rules := e.accessRules()
	if len(rules) == 0 {
		return atomicfile.Remove(e.runPath(accessRecord))
	}
	return atomicfile.Write(e.runPath(accessRecord), []byte(strings.Join(rules, "\n")+"\n"), 0o600, e.owner)
}

// SetAccess replaces all of [Config].Access while the server is running. New sessions use the rules
// a moment later. If SetAccess returns an error, the old rules remain in effect. A stopped server
// gets the rules when it starts.
//
// The rules apply only to this Engine. A restarted program must pass them in its Config.
func (e *Engine) SetAccess(ctx context.Context, rules []string) error {
	if _, err := parseAccess(rules); err != nil {
		return fmt.Errorf("opengauss: config: Access: %w", err)
	}
	return e.do(ctx, "set access", func(ctx context.Context) error {
		next := slices.Clone(rules)
		state, err := e.dataState()
		if err != nil {
			return err
		}
		old := e.access.Swap(&next)
		if state != ha.DataPresent { // the file is written when the data is created
			return nil
		}
		srv, err := e.find()
		if err == nil && srv.astray {
			err = errAstray
		}
		if err == nil {
			err = e.admit(ctx)
		}
		if err != nil {
			e.access.Store(old)
			return err
		}
		if srv.pid == 0 {
			return nil
		}
		return postmaster.Signal(srv.pid, syscall.SIGHUP)
	})
}
