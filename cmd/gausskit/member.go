// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/host/openfiles"
	"github.com/gausskit/gausskit/internal/host/priority"
	"github.com/gausskit/gausskit/internal/host/supervise"
)

// memberCommand is "gausskit member".
type memberCommand struct {
	*program

	check, supervised bool
}

// command runs one server's manager in the foreground, as systemd expects.
func (p *memberCommand) command() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "member",
		Short: "Run a member: this host's database server and its manager",
		Long: "Run a member of a cluster: create or copy its database, start its server, take part in elections, and serve health checks.\n\n" +
			"  SIGTERM  hands over to another member, then stops the server; a second SIGTERM stops a primary immediately and exits\n" +
			"  SIGUSR1  stops only the manager; the server keeps running, and the next manager adopts it\n" +
			"  SIGHUP   reloads the configuration\n\n" +
			"With --supervise, or as process 1 of a container, a supervisor starts the manager again after a crash or SIGUSR1.\n" +
			"docs/reference/member-file.md describes every configuration key.",
		Example: "  gausskit member -c /etc/gausskit/member.yaml\n  gausskit member --check -c new.yaml",
		Args:    noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := p.options.complete(cmd, p.env); err != nil {
				return err
			}
			path := cmp.Or(p.options.config, defaultConfig)
			var err error
			switch {
			case p.check:
				err = p.checkMember(cmd.Context(), path)
			case (p.supervised || os.Getpid() == 1) && !supervise.Supervised():
				return p.supervise()
			default:
				defer priority.Raise()()
				if err := openfiles.Raise(); err != nil {
					fmt.Fprintln(cmd.ErrOrStderr(), "warning:", err)
				}
				err = member.RunFileWith(cmd.Context(), path, p.helpers)
			}
			if errors.Is(err, member.ErrConfig) {
				return &codedError{exitUsage, err}
			}
			return err
		},
	}
	cmd.Flags().BoolVar(&p.check, "check", false,
		"check the configuration and the host, note what the member exposes, and exit; with -o json, print the configuration instead of the notes")
	cmd.Flags().BoolVar(&p.supervised, "supervise", false,
		"run the manager as a child process, and restart it while the server keeps running; implied for process 1")
	return cmd
}

// supervise runs the same command line as a child process, and exits with the status of the last child.
func (p *memberCommand) supervise() error {
	path, err := os.Executable()
	if err != nil {
		return fmt.Errorf("supervisor: cannot find this program: %w", err)
	}
	status, err := supervise.Supervisor{Path: path, Args: os.Args, Log: p.errOut}.Run()
	if err != nil || status == 0 {
		return err
	}
	code := exitError
	if status == int(exitUsage) {
		code = exitUsage
	}
	return &codedError{code, fmt.Errorf("the manager exited with status %d", status)}
}

func (p *memberCommand) checkMember(ctx context.Context, path string) error {
	cfg, err := member.Load(path)
	if err != nil {
		return err
	}
	// These come first, because they can be the cause of an error. Before a reload, systemd sets MAINPID.
	if p.env("MAINPID") == "" {
		for _, w := range cfg.SystemWarnings(ctx) {
			fmt.Fprintln(p.errOut, "warning:", w)
		}
	}
	if err := cfg.Check(); err != nil {
		return err
	}
	runsOpenGauss := cfg.Engine == member.OpenGauss && !cfg.Witness
	if runsOpenGauss && cfg.Server.Programs == "" && p.env("GAUSSHOME") == "" { // programs that the file names may be on another host
		return usage(fmt.Errorf("%s: server.programs: missing, and GAUSSHOME is not set, so the member would not start", path))
	}
	for _, w := range slices.Concat(cfg.Warnings(), cfg.HostWarnings(), cfg.TLSWarnings(ctx)) {
		fmt.Fprintln(p.errOut, "warning:", w)
	}
	if p.options.output == outputJSON {
		return p.writeJSON(cfg)
	}
	exposed := cfg.Exposures()
	for _, e := range exposed {
		fmt.Fprintf(p.errOut, "note: %s: %s\n", e.Key, e.Text)
	}
	if len(exposed) > 0 {
		fmt.Fprintln(p.errOut, "note: docs/deploy/security.md describes how to secure a running cluster")
	}
	fmt.Fprintf(p.out, "%s: member %s of cluster %s\n", path, cfg.Name, cfg.Cluster)
	return nil
}
