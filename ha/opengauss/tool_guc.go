// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

// Guc is a parameter and its value, without quotes.
type Guc struct{ Name, Value string }

// GucSet writes parameters to postgresql.conf with gs_guc, and reloads the server if reload is
// true. It does not report whether the server applied them; see [GucResult]. Package conf edits the
// file without gs_guc's limits (lines of 1024 bytes, no '#', no quotes).
func (t *Tool) GucSet(ctx context.Context, reload bool, settings ...Guc) (GucResult, error) {
	verb := "set"
	if reload {
		verb = "reload"
	}
	args := []string{verb, "-D", t.dataDir}
	for _, s := range settings {
		text, err := gucArgument(s)
		if err != nil {
			return GucResult{}, err
		}
		args = append(args, "-c", text)
	}
	return t.guc(ctx, args)
}

// GucUnset comments out the last line that sets each of the named parameters.
func (t *Tool) GucUnset(ctx context.Context, reload bool, names ...string) (GucResult, error) {
	verb := "set"
	if reload {
		verb = "reload"
	}
	args := []string{verb, "-D", t.dataDir}
	for _, n := range names {
		if !isGucName(n) {
			return GucResult{}, fmt.Errorf("opengauss: gs_guc: %q is not a valid parameter name", n)
		}
		args = append(args, "-c", n)
	}
	return t.guc(ctx, args)
}

// GucCheck reads the values of parameters from postgresql.conf.
func (t *Tool) GucCheck(ctx context.Context, names ...string) (GucResult, error) {
	args := []string{"check", "-D", t.dataDir}
	for _, n := range names {
		if !isGucName(n) {
			return GucResult{}, fmt.Errorf("opengauss: gs_guc: %q is not a valid parameter name", n)
		}
		args = append(args, "-c", n)
	}
	return t.guc(ctx, args)
}

// GucHBA writes a rule into pg_hba.conf. gs_guc sorts the whole file as a side effect. To avoid
// that, use [conf.EditHBA].
func (t *Tool) GucHBA(ctx context.Context, reload bool, rule conf.HBARule) (GucResult, error) {
	verb := "set"
	if reload {
		verb = "reload"
	}
	return t.guc(ctx, []string{verb, "-D", t.dataDir, "-h", strings.Join(strings.Fields(rule.String()), " ")})
}

func (t *Tool) guc(ctx context.Context, args []string) (GucResult, error) {
	if err := ctx.Err(); err != nil {
		return GucResult{}, fmt.Errorf("opengauss: gs_guc %s was not run: %w", args[0], err)
	}
	out, err := t.run(ctx, Program{Name: "gs_guc", Args: args})
	if err != nil {
		if args[0] != "check" {
			err = uncertain(err)
		}
		return GucResult{ExitCode: -1}, err
	}
	r := ReadGuc(out.Exit, out.Stdout)
	return r, r.Err()
}

func isGucName(name string) bool {
	return name != "" && !strings.ContainsFunc(name, func(r rune) bool {
		return (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') && (r < '0' || r > '9') && r != '_'
	})
}

// gucArgument formats name=value for gs_guc, quoting only string values. It rejects values that
// gs_guc would write incorrectly.
func gucArgument(s Guc) (string, error) {
	if !isGucName(s.Name) {
		return "", fmt.Errorf("opengauss: gs_guc: %q is not a valid parameter name", s.Name)
	}
	const longest = 1024
	if strings.ContainsAny(s.Value, "'#\\\r\n") || len(s.Value) > longest {
		return "", fmt.Errorf("opengauss: gs_guc: %s: gs_guc corrupts values that contain a quote, '#', backslash or newline, or exceed %d bytes: use package conf",
			s.Name, longest)
	}
	p, known := conf.ParamByName(s.Name)
	if known {
		if err := p.Check(s.Value); err != nil {
			return "", err
		}
	}
	plain := known && p.Kind != conf.KindText || !known && isGucName(strings.ReplaceAll(s.Value, ".", "0"))
	if plain && !slices.Contains([]byte(s.Value), ' ') {
		return s.Name + "=" + s.Value, nil
	}
	return s.Name + "='" + s.Value + "'", nil
}
