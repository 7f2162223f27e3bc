// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/ha/patroni"
)

// migrateCommands is "gausskit import-patroni" and "gausskit hand-back".
type migrateCommands struct {
	*program

	// The flags of import-patroni.
	peers   []string
	witness string
	dynamic string
	dryRun  bool

	order orderFlags // of hand-back
}

func (p *migrateCommands) importPatroniCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "import-patroni FILE",
		Short: "Write this host's member file from Patroni's configuration",
		Long: "Convert patroni.yml and Patroni's dynamic configuration to a member file in shadow mode, and list the keys that\n" +
			"were not carried over. The member file is written to the path that -c names, with its secrets in the same\n" +
			"directory. The member uses Patroni's etcd, unless --etcd or --peers selects another store. See docs/deploy/migrate.md.",
		Example: "  gausskit import-patroni /etc/patroni/patroni.yml",
		Args:    count(1, 1, "Patroni's configuration file or directory"),
	}
	cmd.Flags().StringVar(&p.dynamic, "dynamic", "", "`file` with the output of patronictl show-config (default: Patroni's copy in the data directory)")
	cmd.Flags().StringSliceVar(&p.peers, "peers", nil, "use the embedded store, with these `NAME=HOST` pairs for all members")
	cmd.Flags().StringVar(&p.witness, "witness", "", "with --peers, add a host without a database as `NAME=HOST`, so that two members survive the loss of either host")
	cmd.Flags().BoolVarP(&p.dryRun, "dry-run", "n", false, "print the member file instead of writing it")
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		if err := p.options.complete(cmd, p.env); err != nil {
			return err
		}
		o := patroni.Options{Cluster: p.options.cluster, Prefix: p.options.prefix}
		if o.Path, err = filepath.Abs(cmp.Or(p.options.config, defaultConfig)); err != nil {
			return err
		}
		peers, err := p.storePeers()
		if err != nil {
			return usage(err)
		}
		switch etcd := p.options.etcd; {
		case etcd != "" && len(p.peers) > 0:
			return usage(errors.New("use either --etcd or --peers, not both"))
		case etcd != "":
			o.Store = &member.Store{Endpoints: strings.Split(etcd, ",")}
		case len(p.peers) > 0:
			o.Store = &member.Store{Embedded: &member.Embedded{Peers: peers}}
		}
		source, err := patroni.Load(args[0], p.dynamic, p.env)
		if err != nil {
			return usage(err)
		}
		result, err := patroni.Convert(source, o)
		if err != nil {
			return usage(err)
		}
		report := fmt.Appendf(nil, "wrote %s: member %s of cluster %s, in shadow mode\n", plain(o.Path), result.Config.Name, result.Config.Cluster)
		if p.dryRun {
			report, err = result.YAML()
		} else {
			err = result.Write()
		}
		if err != nil {
			return err
		}
		if p.options.output == outputJSON {
			return p.writeJSON(result)
		}
		_, err = p.out.Write(report)
		p.writeImportNotes(result.Notes)
		p.describeStore(&result.Config)
		return err
	}
	return cmd
}

// storePeers returns the members and the witness. With a witness, they must suit the "gausskit init" that writes its file.
func (p *migrateCommands) storePeers() ([]string, error) {
	if p.witness == "" {
		return p.peers, nil
	}
	if len(p.peers) < 2 {
		return nil, errors.New("--witness needs at least two members in --peers, because a witness votes in the embedded store")
	}
	all := append(slices.Clone(p.peers), p.witness)
	for _, text := range all {
		if peer, err := control.ParsePeer(text); err != nil || peer.Port != control.DefaultPort {
			return nil, fmt.Errorf("%q: with --witness, want NAME=HOST without a port, such as w1=10.0.0.13", text)
		}
	}
	return all, nil
}

// describeStore prints what the embedded store still needs.
func (p *migrateCommands) describeStore(cfg *member.Config) {
	switch {
	case p.witness != "":
		fmt.Fprintf(p.errOut, "\nCopy %s into %s on the witness's host, and run there:\n  gausskit init --cluster %s %s --witness %s\n",
			cfg.Replication.Password.File, filepath.Join(filepath.Dir(defaultConfig), "secrets"), cfg.Cluster, strings.Join(p.peers, " "), p.witness)
	case len(p.peers) == 2:
		fmt.Fprintln(p.errOut, "warning: with two peers, the database stops accepting writes when either host fails; add --witness")
	}
}

func (p *migrateCommands) writeImportNotes(notes []patroni.Note) {
	var harmless []string
	fmt.Fprintln(p.errOut, "\nReview these keys of Patroni's configuration:")
	for _, n := range notes {
		if n.Harmless {
			harmless = append(harmless, n.Key)
		} else {
			fmt.Fprintf(p.errOut, "  %s: %s\n", plain(n.Key), plain(n.Text))
		}
	}
	if len(harmless) > 0 {
		fmt.Fprintf(p.errOut, "gausskit does not need these keys: %s\n", strings.Join(harmless, ", "))
	}
}

func (p *migrateCommands) handBackCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "hand-back",
		Short: "Give this host's running server back to Patroni or CM",
		Long: "Make this host's manager give up its server, which keeps running. Pause the cluster first. Run the command on each\n" +
			"standby and then on the primary, where it also deletes the cluster's records from the store. Start Patroni or CM\n" +
			"only after that. See docs/deploy/migrate.md.",
		Args: noArguments,
	}
	cmd.Flags().BoolVarP(&p.order.yes, "yes", "y", false, "do not ask for confirmation")
	cmd.Flags().BoolVarP(&p.order.dryRun, "dry-run", "n", false, "show the plan without changing anything")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if err := p.find(cmd); err != nil {
			return err
		}
		cfg, err := member.Load(cmp.Or(p.options.config, defaultConfig))
		if err != nil {
			return usage(err)
		}
		if p.options.cluster != cfg.Cluster {
			return usage(fmt.Errorf("the member file belongs to cluster %s, not to %q; select the member with -c", cfg.Cluster, p.options.cluster))
		}
		return p.withStore(cmd.Context(), func(ctx context.Context, store dcs.Store) error { return p.handBack(ctx, &cfg, store) })
	}
	return cmd
}

func (p *migrateCommands) handBack(ctx context.Context, cfg *member.Config, store dcs.Store) error {
	reading, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	plan, err := member.PlanHandBack(reading, cfg, store)
	if err == nil && p.options.output == outputJSON {
		err = p.writeJSON(plan)
	}
	if err != nil {
		return err
	}
	if plan.Refused != "" {
		return &codedError{exitRefused, errors.New("hand-back refused: " + plan.Refused)}
	}
	for i, step := range plan.Steps {
		fmt.Fprintf(p.errOut, "  %d. %s\n", i+1, step)
	}
	if p.order.dryRun {
		return nil
	}
	if !p.order.yes {
		if err := p.confirm("Go ahead?"); err != nil {
			return err
		}
	}
	ctx, cancel = context.WithTimeout(ctx, time.Minute)
	defer cancel()
	err = member.HandBack(ctx, cfg, store)
	switch {
	case err != nil && ctx.Err() != nil:
		return &codedError{exitUncertain, err}
	case err == nil && p.options.output != outputJSON:
		fmt.Fprintf(p.out, "%s is handed back\n", cfg.Name)
	}
	return err
}
