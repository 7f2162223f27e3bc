// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

func (p *program) listCommand() *cobra.Command {
	all := false
	cmd := &cobra.Command{
		Use:   "list [CLUSTER...]",
		Short: "List the members of a cluster, or the clusters in the store",
		Long: "List the members of the named clusters, or of the configured one.\n" +
			"When none is configured, or with --all, list all clusters in the store.",
		RunE: func(cmd *cobra.Command, names []string) error {
			if err := p.find(cmd); err != nil {
				return err
			}
			if len(names) > 0 && all {
				return usage(errors.New("--all cannot be combined with cluster names"))
			}
			if len(names) == 0 && !all && p.options.cluster != "" {
				names = []string{p.options.cluster}
			}
			return p.withStore(cmd.Context(), func(ctx context.Context, store dcs.Store) error {
				return p.listClusters(ctx, store, names)
			})
		},
	}
	cmd.Flags().BoolVarP(&all, "all", "a", false, "list all clusters in the store, one per line")
	return cmd
}

// listClusters prints the members of the named clusters, or one line for each cluster in the store.
func (p *program) listClusters(ctx context.Context, store dcs.Store, names []string) error {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	short := len(names) == 0
	if short {
		var err error
		if names, err = ha.Clusters(ctx, store); err != nil {
			return err
		}
	}
	clusters, problems := make([]ha.ClusterStatus, 0, len(names)), []error(nil)
	for _, name := range names {
		status, err := ha.NewAdmin(store, name, p.actor()).Status(ctx)
		if err != nil {
			problems = append(problems, err)
			continue
		}
		clusters = append(clusters, status)
	}
	err := errors.Join(problems...) // an unreadable cluster does not hide the others
	if p.options.output == outputJSON {
		return errors.Join(p.writeJSON(clusters), err)
	}
	if short {
		p.writeClusters(p.out, clusters)
		return err
	}
	for i := range clusters {
		if i > 0 {
			fmt.Fprintln(p.out)
		}
		p.writeHeading(p.out, &clusters[i])
		p.writeMembers(p.out, &clusters[i])
		p.writeAlarms(p.out, &clusters[i])
	}
	return err
}
