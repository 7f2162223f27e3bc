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
	store := &storeCommands{program: p}
	config := &configCommands{program: p}
	migrate := &migrateCommands{program: p}
	clients := &clientCommands{program: p}
	primary := &primaryRequests{program: p}
	member := &memberRequests{program: p, store: store}
	cluster := &clusterRequests{program: p}
	deploy := &deployCommands{program: p}
	for _, group := range []struct {
		id, title string
		commands  []*cobra.Command
	}{
		{"deploy", "Set up and change a cluster from one host:", []*cobra.Command{
			deploy.applyCommand(), deploy.exportCommand(), deploy.uninstallCommand(),
		}},
		{"look", "Inspect:", []*cobra.Command{
			(&discoverCommand{program: p}).command(), p.listCommand(), p.statusCommand(), (&watchCommand{program: p}).command(),
			p.explainCommand(), (&historyCommand{program: p}).command(), config.showConfigCommand(), p.versionCommand(),
		}},
		{"primary", "Change the primary:", []*cobra.Command{
			primary.switchoverCommand(), primary.cancelCommand(), primary.failoverCommand(), primary.approveCommand(),
		}},
		{"cluster", "Manage the cluster:", []*cobra.Command{
			primary.pauseCommand(), primary.resumeCommand(), cluster.stopCommand(), cluster.startCommand(),
			config.editConfigCommand(), (&upgradeCommand{program: p}).command(), (&verifyCommand{program: p}).command(),
			(&restoreCommand{program: p}).command(), p.acceptCommand(), cluster.forgetCommand(),
		}},
		{"store", "Manage the embedded store:", []*cobra.Command{store.command()}},
		{"sites", "Disaster recovery:", []*cobra.Command{(&sdrCommands{program: p}).command()}},
		{"member", "Manage a member:", []*cobra.Command{
			member.restartCommand(), member.reinitCommand(), member.downtimeCommand(), member.removeCommand(),
		}},
		{"special", "DCF, migration and standby clusters:", []*cobra.Command{
			cluster.runModeCommand(), cluster.groupCommand(), migrate.importPatroniCommand(), cluster.takeOverCommand(),
			migrate.handBackCommand(), cluster.followCommand(), cluster.partnerCommand(), cluster.promoteClusterCommand(),
		}},
		{"monitor", "Clusters that gausskit does not run:", []*cobra.Command{(&monitorCommands{program: p}).command()}},
		{"clients", "Connect applications:", []*cobra.Command{clients.dsnCommand(), p.proxyCommand()}},
		{"host", "Run on a member's host:", []*cobra.Command{
			(&demoCommand{program: p}).command(), (&initCommand{program: p}).command(), (&memberCommand{program: p}).command(),
			clients.sqlCommand(), (&backupCommands{program: p}).command(), p.setAsideCommand(), p.lintCommand(), p.volumeCommand(),
			(&supportCommand{deployCommands: deployCommands{program: p}}).command(),
		}},
	} {
		root.AddGroup(&cobra.Group{ID: group.id, Title: group.title})
		for _, c := range group.commands {
			c.GroupID = group.id
			root.AddCommand(c)
		}
	}
	root.AddCommand(p.manCommand(), proxyGuardCommand(), p.agentCommand())
	p.registerCompletion(root)
	return root
}
