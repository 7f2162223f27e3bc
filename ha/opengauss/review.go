// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsconf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/internal/format/quote"
)

// Review validates parameters and pg_hba.conf rules as replacements for the current ones, without
// applying them. It returns the changed parameters that need a restart. A running server supplies
// the types and ranges of its parameters. If there is a database, the gaussdb program parses the
// resulting file.
func (e *Engine) Review(ctx context.Context, parameters map[string]string, rules, changed []string) (restart []string, err error) {
	v, next := &problems{}, e.cfg
	next.Parameters = next.ownParameters(parameters)
	next.validateParameters(v)
	e.programs.current().checkParameters(v, parameters)
	e.managed.reviewRules(v, rules)
	if parameters[permanentSlots] != "" && slices.Contains(changed, permanentSlots) {
		v.add("Parameters", "%s %s", permanentSlots, next.inadvisable(permanentSlots))
	}
	confirm := func(found error) error { return e.confirmDoubts(ctx, e.programs.current(), parameters, found) }
	if err := confirm(errors.Join(v.list...)); err != nil {
		return nil, err
	}
	if err := confirm(e.managed.lintParameters(parameters)); err != nil || len(changed) == 0 {
		return nil, err
	}
	v = &problems{}
	if state, _ := e.dataState(); state == ha.DataPresent { // otherwise the file is yet to be written
		if _, err := e.managed.planParameters(ctx, parameters); err != nil {
			v.add("Parameters", "%w", err)
		}
	}
	rows := map[string]Row{}
	if all, err := e.client.probeQuery(ctx, "SELECT name, context, unit, vartype, min_val, max_val FROM pg_settings"); err == nil {
		for _, row := range slices.Concat(all...) {
			rows[strings.ToLower(row.Field("name"))] = row
		}
	}
	for _, name := range changed {
		row, listed := rows[name]
		if row.Field("context") == "postmaster" || (!listed && needsRestart(name) && !strings.Contains(name, ".")) {
			restart = append(restart, name)
		}
		value, given := parameters[name]
		if !given || !listed {
			continue
		}
		if row.Field("context") == "internal" {
			v.add("Parameters", "%s is read-only", name)
		}
		n, nerr := strconv.ParseFloat(value, 64)
		least, lerr := strconv.ParseFloat(row.Field("min_val"), 64)
		most, merr := strconv.ParseFloat(row.Field("max_val"), 64)
		if octal := strings.HasPrefix(value, "0") && n >= 1; errors.Join(nerr, lerr, merr) == nil && !octal && (n < least || n > most) {
			v.add("Parameters", "%s = %s: want %s to %s", name, value, row.Field("min_val"), row.Field("max_val"))
		}
	}
	return restart, errors.Join(v.list...)
}

// lintParameters returns the doubts about the type, unit and range of each value.
func (mc *managedConfig) lintParameters(parameters map[string]string) error {
	var text strings.Builder
	for _, name := range slices.Sorted(maps.Keys(parameters)) {
		text.WriteString(name + " = " + quote.Setting(parameters[name]) + "\n")
	}
	c, err := conf.LoadFunc(gsdata.ConfFile, func(string) ([]byte, error) { return []byte(text.String()), nil })
	if err != nil {
		return err
	}
	v := &problems{}
	for _, p := range conf.Lint(c, mc.programs.current().Release) {
		if p.Reason == conf.ReasonValue {
			v.doubt(p.Name, fmt.Errorf("%s: %s", p.Name, p.Detail))
		}
	}
	return errors.Join(v.list...)
}

// reviewRules rejects new rules that could replace or hide the rules that the managers and
// replication depend on.
func (mc *managedConfig) reviewRules(v *problems, texts []string) {
	rules, err := gsconf.ParseAccess(texts)
	if err != nil {
		v.add("Access", "%w", err)
		return
	}
	mentions := func(tokens []conf.HBAToken, names ...string) bool {
		return slices.ContainsFunc(tokens, func(t conf.HBAToken) bool { return slices.Contains(names, t.Text) })
	}
	for i, r := range rules {
		internal := mentions(r.Users, mc.dir.UserName, mc.user())
		everyone := mentions(r.Users, "all") && (r.Type == "local" || mentions(r.Databases, "replication"))
		if (internal || everyone) && !slices.Contains(mc.accessRules(), texts[i]) {
			v.add("Access", "%q: could lock out the managers or replication; name only the users of your applications", texts[i])
		}
	}
}
