// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
)

// alsoRemovesVote makes "gausskit remove" also remove the member's vote in the embedded store. The
// vote is removed last, so nothing changes if the member's removal is refused. If only the removal
// of the vote fails, the command can be run again.
func (p *storeCommands) alsoRemovesVote(cmd *cobra.Command) *cobra.Command {
	removeRecords := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := p.find(cmd); err != nil {
			return err
		}
		name, err := memberOf(args)
		if err != nil || p.embedded == nil {
			return removeRecords(cmd, args)
		}
		f := orderFlags{yes: cmd.Flag("yes").Value.String() == "true", dryRun: cmd.Flag("dry-run").Value.String() == "true"}
		return p.withNodes(cmd, func(ctx context.Context, client *control.Client, r *control.Report) error {
			if r.Leader == "" {
				if _, err := p.hasRecords(ctx, name); err != nil { // waits for an election
					return err
				}
				*r = client.Inspect(ctx)
			}
			if r.Leader == "" {
				return fmt.Errorf("cannot find out whether %s has a vote, because the store's nodes report no leader; run the command again: %w", name, dcs.ErrUnavailable)
			}
			if r.Member(string(name)) == nil {
				return removeRecords(cmd, args)
			}
			if n := r.Node(string(name)); n.Role != control.RoleUnreachable && !n.Leaving {
				return refusedf("the store node of %s is running, and would join again: stop that member first", name)
			}
			hasRecords, err := p.hasRecords(ctx, name)
			if err != nil {
				return err
			}
			if hasRecords {
				fmt.Fprintf(p.errOut, "%s also leaves the embedded store.\n", name)
				if err := removeRecords(cmd, args); err != nil || f.dryRun {
					return err
				}
			} else if ok, err := p.confirmStorePlan(storePlan{
				Title: fmt.Sprintf("remove %s", name),
				Steps: []string{fmt.Sprintf("%s leaves the embedded store", name)},
			}, f); !ok {
				return err
			}
			if err := removeNode(ctx, client, string(name)); err != nil {
				return &codedError{exitFailed, fmt.Errorf("%s is still a voting member of the store; run the command again: %w", name, err)}
			}
			_, err = fmt.Fprintf(p.errOut, "Removed %s from the store. Delete it from store.embedded.peers in the other members' files.\n", name)
			return err
		})
	}
	return cmd
}

// hasRecords reports whether the store has records of a member. It returns false for a witness, and
// for a member that was removed over HTTP.
func (p *storeCommands) hasRecords(ctx context.Context, name ha.MemberID) (found bool, err error) {
	err = p.withStore(ctx, func(ctx context.Context, store dcs.Store) error {
		status, err := p.readStatus(ctx, store)
		found = slices.ContainsFunc(status.Members, func(m ha.MemberReport) bool { return m.Name == name })
		return err
	})
	return found, err
}

// removeNode removes a node from the store. It retries, because the leader may change during the
// removal, and always changes if the leader itself is removed.
func removeNode(ctx context.Context, client *control.Client, name string) error {
	ctx, cancel := context.WithTimeout(ctx, 3*readTimeout)
	defer cancel()
	err := error(nil)
	for range 3 {
		r := client.Inspect(ctx)
		if r.Leader == "" {
			err = fmt.Errorf("the store has no leader: %w", dcs.ErrUnavailable)
		} else if err = client.Remove(ctx, r.Node(r.Leader).Peer, name); err == nil {
			break
		}
	}
	return err
}
