// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/internal/version"
)

// root builds the tree of commands.
func (p *program) root() *cobra.Command {
	root := &cobra.Command{
		Use:   "gausskit",
		Short: "High availability for openGauss and PostgreSQL: inspect and operate clusters, or run a member",
		// Errors are printed in one place, and a usage error is not buried under a page of help.
		Version:       version.String(),
		SilenceErrors: true, SilenceUsage: true,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return nil
			}
			hint := ""
			if near := cmd.SuggestionsFor(args[0]); len(near) > 0 {
				hint = "; did you mean " + strings.Join(near, " or ") + "?"
			}
			return usage(fmt.Errorf("unknown command %q%s", args[0], hint))
		},
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	root.SuggestionsMinimumDistance = 2
	p.options.add(root.PersistentFlags())
	root.SetFlagErrorFunc(func(_ *cobra.Command, err error) error { return usage(err) })
	for _, group := range []struct {
		id, title string
		commands  []*cobra.Command
	}{
		{"look", "Inspect:", []*cobra.Command{p.discoverCommand(), p.listCommand(), p.statusCommand(), p.watchCommand(), p.explainCommand(), p.historyCommand(), p.showConfigCommand(), p.versionCommand()}},
		{"primary", "Change the primary:", []*cobra.Command{p.switchoverCommand(), p.cancelCommand(), p.failoverCommand(), p.approveCommand()}},
		{"cluster", "Manage the cluster:", []*cobra.Command{p.pauseCommand(), p.resumeCommand(), p.stopCommand(), p.startCommand(), p.editConfigCommand(), p.upgradeCommand(), p.verifyCommand(), p.acceptCommand(), p.forgetCommand()}},
		{"store", "Manage the embedded store:", []*cobra.Command{p.storeCommand()}},
		{"sites", "Disaster recovery:", []*cobra.Command{p.sdrCommand()}},
		{"member", "Manage a member:", []*cobra.Command{p.restartCommand(), p.reinitCommand(), p.downtimeCommand(), p.removeCommand()}},
		{"special", "DCF, migration and standby clusters:", []*cobra.Command{
			p.runModeCommand(), p.groupCommand(), p.importPatroniCommand(), p.takeOverCommand(), p.handBackCommand(), p.followCommand(), p.partnerCommand(), p.promoteClusterCommand(),
		}},
		{"monitor", "Clusters that gausskit does not run:", []*cobra.Command{p.monitorCommand()}},
		{"clients", "Connect applications:", []*cobra.Command{p.dsnCommand(), p.proxyCommand()}},
		{"host", "Run on a member's host:", []*cobra.Command{p.demoCommand(), p.initCommand(), p.memberCommand(), p.sqlCommand(), p.backupCommand(), p.setAsideCommand(), p.lintCommand(), p.volumeCommand()}},
	} {
		root.AddGroup(&cobra.Group{ID: group.id, Title: group.title})
		for _, c := range group.commands {
			c.GroupID = group.id
			root.AddCommand(c)
		}
	}
	root.AddCommand(p.manCommand(), proxyGuardCommand())
	p.registerCompletion(root)
	return root
}
