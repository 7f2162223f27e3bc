// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha/member"
)

// memberCommand runs one server's manager in the foreground, as systemd expects.
func (p *program) memberCommand() *cobra.Command {
	check := false
	cmd := &cobra.Command{
		Use:   "member",
		Short: "Run a member: this host's database server and its manager",
		Long: "Run a member of a cluster: create or copy its database, start its server, take part in elections, and serve health checks.\n\n" +
			"  SIGTERM  hands over to another member, then stops the server; a second SIGTERM exits immediately\n" +
			"  SIGUSR1  stops only the manager; the server keeps running, and the next manager adopts it\n" +
			"  SIGHUP   reloads the configuration\n\n" +
			"docs/reference/member-file.md describes every configuration key.",
		Example: "  gausskit member -c /etc/gausskit/member.yaml\n  gausskit member --check -c new.yaml",
		Args:    noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := p.options.complete(cmd, p.env); err != nil {
				return err
			}
			path := cmp.Or(p.options.config, defaultConfig)
			var err error
			if check {
				err = p.checkMember(path)
			} else {
				err = member.RunFileWith(cmd.Context(), path, p.helpers)
			}
			if errors.Is(err, member.ErrConfig) {
				return &codedError{exitUsage, err}
			}
			return err
		},
	}
	cmd.Flags().BoolVar(&check, "check", false, "validate the configuration and exit; with -o json, also print it")
	return cmd
}

func (p *program) checkMember(path string) error {
	cfg, err := member.Load(path)
	if err == nil {
		err = cfg.Check()
	}
	if err != nil {
		return err
	}
	for _, w := range append(cfg.Warnings(), cfg.HostWarnings()...) {
		fmt.Fprintln(p.errOut, "warning:", w)
	}
	if p.options.output == outputJSON {
		return p.writeJSON(cfg)
	}
	fmt.Fprintf(p.out, "%s: member %s of cluster %s\n", path, cfg.Name, cfg.Cluster)
	return nil
}
