// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"os"
	"reflect"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/version"
)

// completionTimeout is the timeout for a tab completion.
const completionTimeout = 1500 * time.Millisecond

// registerCompletion registers shell completion for a command's arguments and flags.
func (p *program) registerCompletion(cmd *cobra.Command) {
	const files = cobra.ShellCompDirectiveDefault
	switch cmd.Name() {
	case "switchover", "failover", "reinit", "remove", "downtime":
		cmd.ValidArgsFunction = p.complete(1, p.memberNames)
	case "restart":
		cmd.ValidArgsFunction = p.complete(1<<10, p.memberNames)
	case "list", "forget":
		if cmd.Parent().Name() == "gausskit" {
			cmd.ValidArgsFunction = p.complete(1<<10, ha.Clusters)
		}
	case "lint", "member":
	default:
		if cmd.ValidArgsFunction == nil && len(cmd.ValidArgs) == 0 {
			cmd.ValidArgsFunction = cobra.NoFileCompletions
		}
	}
	for name, words := range map[string]cobra.CompletionFunc{
		"output":  cobra.FixedCompletions([]string{outputTable, outputJSON}, cobra.ShellCompDirectiveNoFileComp),
		"cluster": p.complete(1<<10, ha.Clusters),
		"member":  p.complete(1<<10, p.memberNames),
		"stopped": p.complete(1<<10, p.memberNames),
		"without": p.complete(1<<10, p.memberNames),
		"set":     cobra.FixedCompletions(settingNames(), cobra.ShellCompDirectiveNoSpace|cobra.ShellCompDirectiveNoFileComp),
		"file":    func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) { return nil, files },
	} {
		if cmd.LocalFlags().Lookup(name) != nil {
			if err := cmd.RegisterFlagCompletionFunc(name, words); err != nil {
				continue // completion is optional
			}
		}
	}
	for _, c := range cmd.Commands() {
		p.registerCompletion(c)
	}
}

// complete fetches completions from the store, with a short timeout and without printing errors.
func (p *program) complete(most int, ask func(context.Context, dcs.Store) ([]string, error)) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
		if len(args) >= most || p.find(cmd) != nil {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		ctx, cancel := context.WithTimeout(cmd.Context(), completionTimeout)
		defer cancel()
		var words []string
		err := p.withStore(ctx, func(ctx context.Context, store dcs.Store) (err error) {
			words, err = ask(ctx, store)
			return err
		})
		if err != nil {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return words, cobra.ShellCompDirectiveNoFileComp
	}
}

func (p *program) memberNames(ctx context.Context, store dcs.Store) ([]string, error) {
	status, err := p.readStatus(ctx, store)
	var out []string
	for i := range status.Members {
		m := &status.Members[i]
		out = append(out, cobra.CompletionWithDesc(string(m.Name), m.Role.String()))
	}
	return out, err
}

// settingNames returns the names of the cluster settings in the form that --set accepts.
func settingNames() []string {
	var out []string
	settings := reflect.TypeFor[ha.Settings]()
	for i := range settings.NumField() {
		f := settings.Field(i)
		if f.Type.Kind() != reflect.Struct {
			out = append(out, keyOf(f)+"=")
			continue
		}
		for j := range f.Type.NumField() {
			out = append(out, keyOf(f)+"."+keyOf(f.Type.Field(j))+"=")
		}
	}
	return out
}

// manCommand writes the manual pages, for packaging.
func (p *program) manCommand() *cobra.Command {
	return &cobra.Command{
		Use: "man DIRECTORY", Short: "Write the manual pages into a directory", Hidden: true,
		Args: count(1, 1, "a directory"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := os.MkdirAll(args[0], 0o755); err != nil {
				return err
			}
			root := cmd.Root()
			root.DisableAutoGenTag = true // keep the pages reproducible
			made := time.Unix(0, 0)
			return doc.GenManTree(root, &doc.GenManHeader{
				Title:   "GAUSSKIT",
				Section: "1",
				Source:  "gausskit " + version.String(),
				Manual:  "gausskit",
				Date:    &made,
			}, args[0])
		},
	}
}
