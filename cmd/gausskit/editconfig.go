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

// configCommands is "gausskit show-config" and "gausskit edit-config".
type configCommands struct {
	*program

	showServer bool // of show-config

	// The flags of edit-config.
	order  orderFlags
	sets   []string
	server serverFlags
	file   string
	undo   int
}

func (p *configCommands) showConfigCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "show-config",
		Short: "Show the cluster's settings",
		Args:  noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := p.find(cmd); err != nil {
				return err
			}
			if p.showServer {
				return p.withParameters(cmd.Context(), p.showParameters)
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
	cmd.Flags().BoolVar(&p.showServer, "server", false, "show the cluster's server parameters and pg_hba.conf rules instead")
	return cmd
}

func (p *configCommands) editConfigCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "edit-config",
		Short: "Change the cluster's settings, server parameters or pg_hba.conf rules",
		Long: "Edit the cluster's settings in $VISUAL or $EDITOR. The command validates them and shows the changes before\n" +
			"applying them. If they raise the durability, it waits until the primary confirms that, and exits with 5 otherwise.\n" +
			"docs/reference/cluster-settings.md lists each setting with its range.\n\n" +
			"-p, --add-rule, --remove-rule and --server change the server parameters and pg_hba.conf rules of all members.\n" +
			"Each running member validates them first, and --timeout then defaults to 30 minutes. See docs/operate/parameters.md.",
		Example: "  gausskit edit-config\n  gausskit edit-config --set ttl=8s --set durability.k=2\n  gausskit edit-config --set maxLag=   # reset to the default\n" +
			"  gausskit show-config > s.yaml; gausskit edit-config --file s.yaml\n" +
			"  gausskit edit-config -p shared_buffers=8GB --restart\n  gausskit edit-config --add-rule 'hostssl orders app 10.0.0.0/8 scram-sha-256'",
		Args: noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := p.find(cmd); err != nil {
				return err
			}
			if len(p.sets) > 0 && p.file != "" || p.undo != 0 && (len(p.sets) > 0 || p.file != "") {
				return usage(errors.New("--set, --file and --undo cannot be combined"))
			}
			remaining, err := p.server.takeParameters(p.sets)
			if err != nil {
				return err
			}
			if p.server.used() {
				return p.editParameters(cmd, &p.server, p.file, p.undo, p.order)
			}
			changes := make([]change, len(remaining))
			for i, text := range remaining {
				if changes[i], err = parseChange(text); err != nil {
					return err
				}
			}
			return p.withStore(cmd.Context(), func(ctx context.Context, store dcs.Store) error {
				admin, err := p.admin(store)
				if err != nil {
					return err
				}
				if p.undo != 0 {
					return p.execute(ctx, store, p.planner(admin, ha.Order{Kind: ha.OrderConfig, Undo: p.undo, Reason: p.order.reason}), p.order)
				}
				e := settingsEdit{p: p, store: store, admin: admin, reason: p.order.reason}
				switch {
				case len(changes) > 0:
					e.next = func(s ha.Settings) (ha.Settings, error) { return with(s, changes) }
				default:
					if err := e.fromText(ctx, p.file); err != nil {
						return err
					}
				}
				return p.execute(ctx, store, e.plan, p.order)
			})
		},
	}
	cmd.Flags().StringArrayVar(&p.sets, "set", nil, "change a setting, given as `name=value`, without opening an editor; can be repeated")
	cmd.Flags().StringVar(&p.file, "file", "", "`file` with all settings, in the format of show-config; - reads standard input")
	cmd.Flags().IntVar(&p.undo, "undo", 0, "undo the `change` with this number and all later changes; for the numbers, see gausskit history --settings, or gausskit history --server if you use --server")
	p.server.add(cmd)
	p.order.add(cmd, readTimeout)
	return cmd
}

// settings reads the configured settings, without defaults.
func (p *configCommands) settings(ctx context.Context, store dcs.Store) (ha.Settings, error) {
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
	p      *configCommands
	store  dcs.Store
	admin  *ha.Admin
	reason string
	next   func(ha.Settings) (ha.Settings, error)
}

// plan computes the plan for the edit. It reads the settings before and after planning, to verify
// that the plan and the callback e.next saw the same settings. A later change makes the plan stale.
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
				plan.Refused = "the cluster already has these settings" + e.unconfirmed(ctx)
			}
			return plan, nil
		}
	}
	return ha.Plan{}, err
}

// unconfirmed returns a clause if the stored durability is not known to be in force. A user sees it
// after repeating a command that timed out.
func (e *settingsEdit) unconfirmed(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	s, err := e.admin.Status(ctx)
	if err != nil || s.Settings.Durability.K == 0 || awaitsNextPrimary(&s) {
		return ""
	}
	if why := notInForce(&s, s.Settings.Durability); why != "" {
		return ", but the durability is not confirmed: " + why
	}
	return ""
}

// fromText takes the settings from a file, or from an editor.
func (e *settingsEdit) fromText(ctx context.Context, file string) error {
	before, err := e.p.settings(ctx, e.store)
	if err != nil {
		return err
	}
	var after ha.Settings
	parse := func(text []byte) (err error) {
		if after, err = parseSettings(text); err != nil && file != "" {
			return fmt.Errorf("%s: %w", file, err)
		}
		return err
	}
	text, err := settingsText(e.p.options.cluster, before)
	if file != "" {
		err = e.p.readText(file, parse)
	} else if err == nil {
		err = e.p.editText(text, parse)
	}
	e.next = func(now ha.Settings) (ha.Settings, error) {
		if now != before {
			return now, &codedError{exitRefused,
				errors.New("the settings were modified while you were editing (see gausskit history --settings), so nothing was changed: edit them again")}
		}
		return after, nil
	}
	return err
}

// readText passes the contents of a file, or of standard input, to parse.
func (p *configCommands) readText(file string, parse func([]byte) error) error {
	var text []byte
	var err error
	if file == "-" {
		text, err = io.ReadAll(p.in)
	} else {
		text, err = os.ReadFile(file)
	}
	if err == nil {
		err = parse(text)
	}
	if err != nil {
		return usage(err)
	}
	return nil
}

// editText opens a text in the user's editor, and reopens it until parse accepts the result or the
// user gives up.
func (p *configCommands) editText(text string, parse func([]byte) error) (err error) {
	editor := cmp.Or(p.env("VISUAL"), p.env("EDITOR"))
	if editor == "" && !p.screen.in {
		return usage(errors.New("cannot open an editor, because standard input is not a terminal: use --set or --file"))
	}
	f, err := os.CreateTemp("", "gausskit-*.yaml")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.Remove(f.Name())) }()
	if _, err = f.WriteString(text); err != nil {
		return errors.Join(err, f.Close())
	}
	if err = f.Close(); err != nil {
		return err
	}
	for {
		// As in git, the editor command may contain arguments, and the file name is appended.
		edit := exec.Command("sh", "-c", cmp.Or(editor, "vi")+` "$@"`, "sh", f.Name())
		edit.Stdout, edit.Stderr = p.errOut, p.errOut
		if in, ok := p.in.(*os.File); ok { // pass only a file; os/exec would consume all input from other readers
			edit.Stdin = in
		}
		if err := edit.Run(); err != nil {
			return fmt.Errorf("editor %s failed: %w", cmp.Or(editor, "vi"), err)
		}
		text, err := os.ReadFile(f.Name())
		if err != nil {
			return err
		}
		if err = parse(text); err == nil {
			return nil
		}
		for line := range strings.SplitSeq(err.Error(), "\n") {
			fmt.Fprintln(p.errOut, p.paint(red, line))
		}
		if !p.screen.in {
			return usage(errors.New("the settings are not valid, so nothing was changed"))
		}
		if word, err := p.ask("Edit them again? [Y/n] "); err != nil || strings.HasPrefix(strings.ToLower(word), "n") {
			return notConfirmed("")
		}
	}
}
