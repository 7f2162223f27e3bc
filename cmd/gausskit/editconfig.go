// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

func (p *program) showConfigCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "show-config",
		Short: "Show the cluster's settings",
		Args:  noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := p.find(cmd); err != nil {
				return err
			}
			return p.withStore(cmd.Context(), func(ctx context.Context, store dcs.Store) error {
				settings, err := p.settings(ctx, store)
				if err != nil {
					return err
				}
				if p.options.output == outputJSON {
					return p.writeJSON(settings)
				}
				text, err := settingsText(p.options.cluster, settings)
				if err == nil {
					_, err = io.WriteString(p.out, text)
				}
				return err
			})
		},
	}
}

func (p *program) editConfigCommand() *cobra.Command {
	var f orderFlags
	var sets []string
	file, undo := "", 0
	cmd := &cobra.Command{
		Use:   "edit-config",
		Short: "Change the cluster's settings, in an editor or with --set",
		Long: "Edit the cluster's settings in $VISUAL or $EDITOR. The command validates them and shows the changes before\n" +
			"applying them. They take effect immediately. docs/settings.md lists each setting with its range.",
		Example: "  gausskit edit-config\n  gausskit edit-config --set ttl=8s --set durability.k=2\n  gausskit edit-config --set maxLag=   # reset to the default\n" +
			"  gausskit show-config > s.yaml; gausskit edit-config --file s.yaml",
		Args: noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := p.find(cmd); err != nil {
				return err
			}
			if len(sets) > 0 && file != "" || undo != 0 && (len(sets) > 0 || file != "") {
				return usage(errors.New("--set, --file and --undo cannot be combined"))
			}
			changes := make([]change, len(sets))
			for i, text := range sets {
				var err error
				if changes[i], err = parseChange(text); err != nil {
					return err
				}
			}
			return p.withStore(cmd.Context(), func(ctx context.Context, store dcs.Store) error {
				admin, err := p.admin(store)
				if err != nil {
					return err
				}
				if undo != 0 {
					return p.execute(ctx, admin, p.planner(admin, ha.Order{Kind: ha.OrderConfig, Undo: undo, Reason: f.reason}), f)
				}
				e := settingsEdit{p: p, store: store, admin: admin, reason: f.reason}
				switch {
				case len(changes) > 0:
					e.next = func(s ha.Settings) (ha.Settings, error) { return with(s, changes) }
				default:
					if err := e.fromText(ctx, file); err != nil {
						return err
					}
				}
				return p.execute(ctx, admin, e.plan, f)
			})
		},
	}
	cmd.Flags().StringArrayVar(&sets, "set", nil, "change a setting, given as `name=value`, without opening an editor; can be repeated")
	cmd.Flags().StringVar(&file, "file", "", "`file` with all settings, in the format of show-config; - reads standard input")
	cmd.Flags().IntVar(&undo, "undo", 0, "undo the `change` with this number and all later changes; see gausskit history --settings for the numbers")
	f.add(cmd, readTimeout)
	return cmd
}

// settings reads the configured settings, without defaults.
func (p *program) settings(ctx context.Context, store dcs.Store) (ha.Settings, error) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	if _, err := p.admin(store); err != nil {
		return ha.Settings{}, err
	}
	keys := ha.KeysOf(p.options.cluster)
	records, err := store.Load(ctx, keys.State())
	if err != nil {
		return ha.Settings{}, fmt.Errorf("cannot read settings of %s: %w", p.options.cluster, err)
	}
	c, err := keys.Decode(records)
	if err != nil {
		return ha.Settings{}, err
	}
	if len(records.Entries) == 0 {
		return ha.Settings{}, fmt.Errorf("the store has no cluster %q; gausskit list --all lists its clusters", p.options.cluster)
	}
	return c.Settings, nil
}

// settingsEdit is a change to the cluster's settings. Its plan is computed from the current
// settings.
type settingsEdit struct {
	p      *program
	store  dcs.Store
	admin  *ha.Admin
	reason string
	next   func(ha.Settings) (ha.Settings, error)
}

// plan reads the settings before and after planning, to ensure that the plan is based on the
// settings that were passed to the callback e.next. A later change makes the plan stale.
func (e *settingsEdit) plan(ctx context.Context) (ha.Plan, error) {
	now, err := e.p.settings(ctx, e.store)
	for err == nil {
		next, wrong := e.next(now)
		if wrong != nil {
			return ha.Plan{}, wrong
		}
		plan, wrong := e.p.planner(e.admin, ha.Order{Kind: ha.OrderConfig, Settings: &next, Reason: e.reason})(ctx)
		if wrong != nil {
			return plan, wrong
		}
		before := now
		if now, err = e.p.settings(ctx, e.store); err == nil && now == before {
			if plan.Refused == "" && len(plan.Steps) == 0 {
				plan.Refused = "the cluster already has these settings"
			}
			return plan, nil
		}
	}
	return ha.Plan{}, err
}

// fromText takes the settings from a file, or from an editor.
func (e *settingsEdit) fromText(ctx context.Context, file string) error {
	before, err := e.p.settings(ctx, e.store)
	if err != nil {
		return err
	}
	var after ha.Settings
	if file != "" {
		after, err = e.p.readSettings(file)
	} else {
		after, err = e.p.editSettings(before)
	}
	e.next = func(now ha.Settings) (ha.Settings, error) {
		if now != before {
			return now, &codedError{exitRefused, errors.New("the settings were modified while you were editing (see gausskit history --settings), so nothing was changed: edit them again")}
		}
		return after, nil
	}
	return err
}

func (p *program) readSettings(file string) (ha.Settings, error) {
	var text []byte
	var err error
	if file == "-" {
		text, err = io.ReadAll(p.in)
	} else {
		text, err = os.ReadFile(file)
	}
	if err != nil {
		return ha.Settings{}, usage(err)
	}
	s, err := parseSettings(text)
	if err != nil {
		return s, usage(fmt.Errorf("%s: %w", file, err))
	}
	return s, nil
}

// editSettings opens the settings in the user's editor, until they are valid or the user gives up.
func (p *program) editSettings(before ha.Settings) (after ha.Settings, err error) {
	editor := cmp.Or(p.env("VISUAL"), p.env("EDITOR"))
	if editor == "" && !p.screen.in {
		return before, usage(errors.New("cannot open an editor, because standard input is not a terminal: use --set or --file"))
	}
	text, err := settingsText(p.options.cluster, before)
	if err != nil {
		return before, err
	}
	f, err := os.CreateTemp("", "gausskit-*.yaml")
	if err != nil {
		return before, err
	}
	defer func() { err = errors.Join(err, os.Remove(f.Name())) }()
	if _, err = f.WriteString(text); err != nil {
		return before, errors.Join(err, f.Close())
	}
	if err = f.Close(); err != nil {
		return before, err
	}
	for {
		// As in git, the variable may contain arguments, and the file name is appended.
		edit := exec.Command("sh", "-c", cmp.Or(editor, "vi")+` "$@"`, "sh", f.Name())
		edit.Stdout, edit.Stderr = p.errOut, p.errOut
		if in, ok := p.in.(*os.File); ok { // exec would drain any other reader
			edit.Stdin = in
		}
		if err := edit.Run(); err != nil {
			return before, fmt.Errorf("editor %s failed: %w", cmp.Or(editor, "vi"), err)
		}
		text, err := os.ReadFile(f.Name())
		if err != nil {
			return before, err
		}
		after, err := parseSettings(text)
		if err == nil {
			return after, nil
		}
		for line := range strings.SplitSeq(err.Error(), "\n") {
			fmt.Fprintln(p.errOut, p.paint(red, line))
		}
		if !p.screen.in {
			return before, usage(errors.New("the settings are not valid, so nothing was changed"))
		}
		if word, err := p.ask("Edit them again? [Y/n] "); err != nil || strings.HasPrefix(strings.ToLower(word), "n") {
			return before, notConfirmed("")
		}
	}
}
