// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"go.yaml.in/yaml/v4"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/params"
)

// serverFlags are the flags of edit-config for the servers' parameters and pg_hba.conf rules.
type serverFlags struct {
	server, restart            bool
	parameters, added, removed []string
}

// rolloutTimeout is the default of --timeout for a change of parameters or rules.
const rolloutTimeout = 30 * time.Minute

func (s *serverFlags) add(cmd *cobra.Command) {
	cmd.Flags().StringArrayVarP(&s.parameters, "parameter", "p", nil,
		"set a server parameter on all members, given as `name=value`; an empty value removes it; can be repeated")
	cmd.Flags().StringArrayVar(&s.added, "add-rule", nil, "add a pg_hba.conf `rule` on all members, before the cluster's existing rules; can be repeated")
	cmd.Flags().StringArrayVar(&s.removed, "remove-rule", nil, "remove a pg_hba.conf `rule` from all members; can be repeated")
	cmd.Flags().BoolVar(&s.restart, "restart", false, "restart the servers that need it one at a time, including the primary")
	cmd.Flags().BoolVar(&s.server, "server", false, "use the editor, --file or --undo for the server parameters and pg_hba.conf rules instead of the settings")
}

func (s *serverFlags) edits() bool { return len(s.parameters)+len(s.added)+len(s.removed) > 0 }

func (s *serverFlags) used() bool { return s.server || s.restart || s.edits() }

// takeParameters handles the --set arguments that refer to a server parameter by its key in a member
// file or a Patroni configuration. It returns the remaining arguments.
func (s *serverFlags) takeParameters(sets []string) (rest []string, err error) {
	for _, text := range sets {
		name, _, _ := strings.Cut(text, "=")
		prefix, parameter, ok := strings.Cut(text, "parameters.")
		switch {
		case ok && slices.Contains([]string{"", "server.", "postgresql."}, prefix):
			s.parameters = append(s.parameters, parameter)
		case strings.Contains(name, "_"):
			return nil, usage(fmt.Errorf("%s: unknown setting; to change a server parameter, use -p instead of --set", name))
		default:
			rest = append(rest, text)
		}
	}
	if s.used() && len(rest) > 0 {
		return nil, usage(errors.New("change the settings (--set) and the server parameters or rules in separate commands"))
	}
	return rest, nil
}

// edit applies -p, --add-rule and --remove-rule to a set.
func (s *serverFlags) edit(set *params.Set) error {
	for _, text := range s.parameters {
		name, value, ok := strings.Cut(text, "=")
		name, value = strings.ToLower(strings.TrimSpace(name)), strings.TrimSpace(value)
		enclosed := func(first, last byte) bool { return len(value) > 1 && value[0] == first && value[len(value)-1] == last }
		switch {
		case !ok:
			return usage(fmt.Errorf("-p %q: want name=value, such as work_mem=64MB", text))
		case value == "":
			delete(set.Parameters, name)
		case enclosed('\'', '\''), enclosed('[', ']') && strings.HasSuffix(name, "_libraries"):
			set.Parameters[name] = strings.ReplaceAll(value[1:len(value)-1], "''", "'")
		default:
			set.Parameters[name] = value
		}
	}
	remove := func(rule string) bool {
		before := len(set.Access)
		set.Access = slices.DeleteFunc(set.Access, func(r string) bool { return slices.Equal(strings.Fields(r), strings.Fields(rule)) })
		return len(set.Access) < before
	}
	for _, rule := range s.removed {
		if !remove(rule) {
			return &codedError{exitRefused,
				fmt.Errorf("the cluster has no rule %q; gausskit show-config --server lists its rules, but not those in the members' files", rule)}
		}
	}
	for _, rule := range slices.Backward(s.added) {
		remove(rule)
		set.Access = slices.Insert(set.Access, 0, strings.TrimSpace(rule))
	}
	return nil
}

// withParameters reads the cluster's parameters and rules, and passes them to the callback.
func (p *program) withParameters(ctx context.Context, use func(context.Context, *params.Editor, params.Record) error) error {
	return p.withStore(ctx, func(ctx context.Context, store dcs.Store) error {
		if _, err := p.admin(store); err != nil {
			return err
		}
		editor := params.NewEditor(store, p.options.cluster, p.actor())
		record, err := editor.Record(ctx)
		if err != nil {
			return err
		}
		return use(ctx, editor, record)
	})
}

// editParameters implements edit-config for parameters and rules.
func (p *configCommands) editParameters(cmd *cobra.Command, s *serverFlags, file string, undo int, f orderFlags) error {
	if (file != "" || undo != 0) && (s.edits() || !s.server) {
		return usage(errors.New("for parameters and rules, --file and --undo need --server, and cannot be combined with -p, --add-rule or --remove-rule"))
	}
	if !cmd.Flags().Changed("timeout") {
		f.limit = rolloutTimeout
	}
	return p.withParameters(cmd.Context(), func(ctx context.Context, editor *params.Editor, record params.Record) (err error) {
		request := params.Request{Edit: s.edit, Undo: undo, Restart: s.restart, Reason: f.reason}
		if s.server && !s.edits() && undo == 0 {
			if request.Edit, err = p.parametersFromText(&record, file); err != nil {
				return err
			}
		}
		plan, err := editor.Plan(ctx, request)
		switch {
		case err != nil:
			return err
		case p.options.output == outputJSON && (f.dryRun || plan.Refused != ""):
			return errors.Join(p.writeJSON(plan), plan.Err())
		case plan.Refused != "":
			return plan.Err()
		case f.dryRun:
			p.writeParameterPlan(p.out, &plan)
			return nil
		}
		p.writeParameterPlan(p.errOut, &plan)
		if !f.yes {
			if err := p.confirm("Go ahead?"); err != nil {
				return err
			}
		}
		return p.applyParameters(ctx, editor, plan, f.limit)
	})
}

// parametersFromText takes all values from a file, or from an editor.
func (p *configCommands) parametersFromText(record *params.Record, file string) (func(*params.Set) error, error) {
	var after params.Set
	parse := func(text []byte) (err error) {
		after, err = params.Parse(file, text)
		return err
	}
	text, err := parametersText(p.options.cluster, record)
	if file != "" {
		err = p.readText(file, parse)
	} else if err == nil {
		err = p.editText(text, parse)
	}
	return func(s *params.Set) error {
		if !s.Equal(record.Latest()) {
			return &codedError{exitRefused,
				errors.New("the values were modified while you were editing (see gausskit history --server), so nothing was changed: edit them again")}
		}
		*s = after
		return nil
	}, err
}

func (p *configCommands) writeParameterPlan(w io.Writer, plan *params.Plan) {
	fmt.Fprintf(w, "parameters and rules of %s\n", p.paint(bold, plan.Cluster))
	for _, line := range plan.Diff {
		fmt.Fprintf(w, "  %s\n", plain(line))
	}
	for i, step := range plan.Steps {
		p.wrapped(w, fmt.Sprintf("%3d. ", i+1), plain(step), plainStyle)
	}
	for _, risk := range plan.Risks {
		p.wrapped(w, "Risk: ", plain(risk), red)
	}
}

func (p *configCommands) applyParameters(ctx context.Context, editor *params.Editor, plan params.Plan, limit time.Duration) error {
	ctx, stop := interruptible(ctx)
	defer stop()
	if limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, limit)
		defer cancel()
	}
	result, err := editor.Apply(ctx, plan, func(m ha.MemberID) { fmt.Fprintf(p.errOut, "restarting %s\n", plain(string(m))) })
	text := "done"
	switch {
	case err != nil && ctx.Err() != nil && plan.Restart:
		return &codedError{exitUncertain, fmt.Errorf("%w\nTo continue, run gausskit edit-config --restart", err)}
	case err != nil:
		return err
	case p.options.output == outputJSON:
		return p.writeJSON(result)
	case len(result.Pending) > 0:
		text = fmt.Sprintf("change %d is stored; to restart the servers that need it, run gausskit edit-config --restart", result.Change)
	}
	_, err = fmt.Fprintln(p.out, p.paint(green, text))
	return err
}

// parametersText formats the cluster's values in the format that params.Parse reads.
func parametersText(cluster string, r *params.Record) (string, error) {
	head := fmt.Sprintf("# Server parameters and pg_hba.conf rules of cluster %s. A member's file overrides them.\n", cluster)
	if r.Trial != nil {
		head += fmt.Sprintf("# Some parameters are waiting for a restart of %s: run gausskit edit-config --restart.\n", plain(string(r.Trial.Member)))
	}
	text, err := yaml.Marshal(r.Latest())
	return head + string(text), err
}

func (p *configCommands) showParameters(_ context.Context, _ *params.Editor, r params.Record) error {
	if p.options.output == outputJSON {
		latest := r.Latest().Under(params.Set{})
		return p.writeJSON(map[string]any{"parameters": latest.Parameters, "access": append([]string{}, latest.Access...)})
	}
	text, err := parametersText(p.options.cluster, &r)
	if err == nil {
		_, err = io.WriteString(p.out, text)
	}
	return err
}
