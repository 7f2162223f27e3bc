// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/ha/patroni"
)

func (p *program) importPatroniCommand() *cobra.Command {
	var peers []string
	dynamic, dryRun := "", false
	cmd := &cobra.Command{
		Use:   "import-patroni FILE",
		Short: "Write this host's member file from Patroni's configuration",
		Long: "Convert patroni.yml and Patroni's dynamic configuration to a member file in shadow mode, and list the keys that\n" +
			"were not carried over. The member file is written to the path that -c names, with its secrets in the same\n" +
			"directory. The member uses Patroni's etcd, unless --etcd or --peers selects another store. See docs/deploy/migrate.md.",
		Example: "  gausskit import-patroni /etc/patroni/patroni.yml",
		Args:    count(1, 1, "Patroni's configuration file or directory"),
	}
	cmd.Flags().StringVar(&dynamic, "dynamic", "", "`file` with the output of patronictl show-config (default: Patroni's copy in the data directory)")
	cmd.Flags().StringSliceVar(&peers, "peers", nil, "use the embedded store, with these `NAME=HOST` pairs for all members")
	cmd.Flags().BoolVarP(&dryRun, "dry-run", "n", false, "print the member file instead of writing it")
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		if err := p.options.complete(cmd, p.env); err != nil {
			return err
		}
		o := patroni.Options{Cluster: p.options.cluster, Prefix: p.options.prefix}
		if o.Path, err = filepath.Abs(cmp.Or(p.options.config, defaultConfig)); err != nil {
			return err
		}
		switch etcd := p.options.etcd; {
		case etcd != "" && len(peers) > 0:
			return usage(errors.New("use either --etcd or --peers, not both"))
		case etcd != "":
			o.Store = &member.Store{Endpoints: strings.Split(etcd, ",")}
		case len(peers) > 0:
			o.Store = &member.Store{Embedded: &member.Embedded{Peers: peers}}
		}
		source, err := patroni.Load(args[0], dynamic, p.env)
		if err != nil {
			return usage(err)
		}
		result, err := patroni.Convert(source, o)
		if err != nil {
			return usage(err)
		}
		report := fmt.Appendf(nil, "wrote %s: member %s of cluster %s, in shadow mode\n", plain(o.Path), result.Config.Name, result.Config.Cluster)
		if dryRun {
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
		return err
	}
	return cmd
}

func (p *program) writeImportNotes(notes []patroni.Note) {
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

func (p *program) handBackCommand() *cobra.Command {
	var f orderFlags
	cmd := &cobra.Command{
		Use:   "hand-back",
		Short: "Give this host's running server back to Patroni or CM",
		Long: "Make this host's manager give up its server, which keeps running. Pause the cluster first. Run the command on each\n" +
			"standby and then on the primary, where it also deletes the cluster's records from the store. Start Patroni or CM\n" +
			"only after that. See docs/deploy/migrate.md.",
		Args: noArguments,
	}
	cmd.Flags().BoolVarP(&f.yes, "yes", "y", false, "do not ask for confirmation")
	cmd.Flags().BoolVarP(&f.dryRun, "dry-run", "n", false, "show the plan without changing anything")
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
		return p.withStore(cmd.Context(), func(ctx context.Context, store dcs.Store) error { return p.handBack(ctx, &cfg, store, f) })
	}
	return cmd
}

func (p *program) handBack(ctx context.Context, cfg *member.Config, store dcs.Store, f orderFlags) error {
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
	if f.dryRun {
		return nil
	}
	if !f.yes {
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

// writeShadowJournal prints the latest entries that the managers recorded in shadow mode.
func (p *program) writeShadowJournal(ctx context.Context, admin *ha.Admin, most int) error {
	s, err := admin.Status(ctx)
	if err != nil {
		return err
	}
	if s.Shadow == nil {
		return fmt.Errorf("cluster %s has no shadow journal, because none of its managers has run in shadow mode", s.Cluster)
	}
	entries := append([]ha.ShadowEntry{}, s.Shadow.Entries[max(0, len(s.Shadow.Entries)-most):]...)
	if p.options.output == outputJSON {
		return p.writeJSON(entries)
	}
	if len(entries) == 0 {
		fmt.Fprintln(p.out, "the journal is empty: the primary has not changed, and no manager would have acted")
	}
	t := table{head: []string{"TIME", "RECORDED BY", "EVENT"}}
	for _, e := range entries {
		t.add(cell{text: moment(e.Wall)}, cell{text: string(e.By)}, cell{text: e.String()})
	}
	t.write(p, p.out)
	return nil
}
