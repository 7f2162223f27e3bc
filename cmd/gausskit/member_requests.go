// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/params"
)

// This file defines the commands that operate on one member.

// memberRequests holds the commands that act on one member.
type memberRequests struct {
	*program
	store *storeCommands
}

func (p *memberRequests) reinitCommand() *cobra.Command {
	force := false
	cmd := &cobra.Command{
		Use:   "reinit MEMBER",
		Short: "Discard a standby's data and copy it again",
		Args:  count(1, 1, "one member"),
	}
	cmd.Flags().BoolVar(&force, "force", false, "proceed even if too few other members have the writes that this member confirmed; if it holds a different database, that data is moved aside")
	return p.requestCommand(cmd, ha.DefaultReinitOrder, func(args []string, reason string) (ha.Order, error) {
		m, err := memberOf(args)
		return ha.Order{Kind: ha.OrderReinit, Member: m, Force: force, Reason: reason}, err
	})
}

func (p *memberRequests) removeCommand() *cobra.Command {
	force := false
	cmd := &cobra.Command{
		Use:   "remove MEMBER",
		Short: "Remove a member permanently",
		Long:  "Remove a member that will not return. It also loses its vote in the embedded store. To remove a whole cluster, use gausskit forget.",
		Args:  count(1, 1, "one member"),
	}
	cmd.Flags().BoolVar(&force, "force", false, "remove the member even if it is a required synchronous standby or the last primary; writes may be lost")
	return p.store.alsoRemovesVote(p.requestCommand(cmd, readTimeout, func(args []string, reason string) (ha.Order, error) {
		m, err := memberOf(args)
		return ha.Order{Kind: ha.OrderRemove, Member: m, Force: force, Reason: reason}, err
	}))
}

func (p *memberRequests) downtimeCommand() *cobra.Command {
	until := ""
	end := false
	force := false
	cmd := &cobra.Command{
		Use:   "downtime MEMBER",
		Short: "Start or end maintenance on a member",
		Long: "Mark a member as under maintenance. Until the downtime ends, the member is not promoted, started or copied,\n" +
			"commits do not wait for it, and it raises no alarms.",
		Example: "  gausskit downtime m2 --reason \"new disk\" --until 2h\n  gausskit downtime m2 --end",
		Args:    count(1, 1, "one member"),
	}
	cmd.Flags().StringVar(&until, "until", "", "end automatically at this `time`: "+whenHelp)
	cmd.Flags().BoolVar(&end, "end", false, "end the downtime")
	cmd.Flags().BoolVar(&force, "force", false, "proceed even if commits would block without this member; also replaces any existing downtime")
	return p.requestCommand(cmd, readTimeout, func(args []string, reason string) (ha.Order, error) {
		m, err := memberOf(args)
		if end && (until != "" || force) {
			err = usage(errors.New("--end cannot be combined with --until or --force"))
		}
		if end || err != nil {
			return ha.Order{Kind: ha.OrderEndDowntime, Member: m, Reason: reason}, err
		}
		if reason, err = p.withReason(reason, "Reason: "); err != nil {
			return ha.Order{}, err
		}
		when, err := parseOptionalWhen(until, time.Now())
		return ha.Order{Kind: ha.OrderDowntime, Member: m, Reason: reason, Until: when, Force: force}, err
	})
}

func (p *memberRequests) restartCommand() *cobra.Command {
	pending, primary := false, false
	var f orderFlags
	cmd := &cobra.Command{
		Use:   "restart [MEMBER...]",
		Short: "Restart servers one at a time",
		Long: "Restart the servers of the named members. --pending selects all servers whose changed parameters need a restart.\n" +
			"The order ensures that no standby has lower limits, such as max_connections, than the primary. The primary is\n" +
			"restarted only with --primary. It restarts in place, and writes are unavailable until it is back.",
		Example: "  gausskit restart m2\n  gausskit restart --pending --primary",
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := p.find(cmd); err != nil {
				return err
			}
			if pending == (len(args) > 0) {
				return usage(errors.New("restart needs member names or --pending"))
			}
			members := make([]ha.MemberID, len(args))
			for i := range args {
				var err error
				if members[i], err = memberOf(args[i:]); err != nil {
					return err
				}
			}
			return p.withStore(cmd.Context(), func(ctx context.Context, store dcs.Store) error {
				admin, err := p.admin(store)
				if err != nil {
					return err
				}
				if pending {
					return p.restartPending(ctx, store, admin, primary, f)
				}
				for _, m := range members {
					if err := p.execute(ctx, store, p.planner(admin, ha.Order{
						Kind:     ha.OrderRestart,
						Member:   m,
						Force:    true,
						Primary:  primary,
						Postpone: f.postpone,
						Reason:   f.reason,
					}), f); err != nil {
						return err
					}
				}
				return nil
			})
		},
	}
	cmd.Flags().BoolVar(&pending, "pending", false, "restart all servers that have a pending restart")
	cmd.Flags().BoolVar(&primary, "primary", false, "allow restarting the primary")
	cmd.Flags().BoolVar(&f.postpone, "postpone", false, postponeHelp)
	f.add(cmd, ha.DefaultRestartOrder+time.Minute)
	return cmd
}

// restartPending restarts the servers that have a pending restart. It rereads the status after each
// restart, because the status determines which server is next.
func (p *memberRequests) restartPending(ctx context.Context, store dcs.Store, admin *ha.Admin, primary bool, f orderFlags) error {
	editor := params.NewEditor(store, p.options.cluster, p.actor())
	record, err := editor.Record(ctx)
	if err != nil {
		return err
	}
	for done := 0; ; done++ {
		status, err := p.statusOf(ctx, admin)
		if err != nil {
			return err
		}
		next, note := status.RestartOrder(), ""
		if at := slices.Index(next, status.Primary); at >= 0 && !primary {
			next = next[:at] // the later members must wait for the primary
			note = fmt.Sprintf("; the primary, %s, still needs a restart: add --primary", status.Primary)
		}
		if len(next) == 0 && done == 0 && note == "" {
			_, err := fmt.Fprintln(p.out, "no server needs a restart")
			return err
		}
		if len(next) == 0 {
			_, err := fmt.Fprintf(p.out, "%d servers restarted%s\n", done, note)
			return err
		}
		if done > 2*len(status.Members) { // a member can appear twice; see RestartOrder
			return fmt.Errorf("%s: a restart is still pending after repeated restarts; check its server's log", next[0])
		}
		if done == 0 && len(next) > 1 {
			fmt.Fprintf(p.errOut, "Servers to restart, in this order: %s\n", names(next))
		}
		order := p.planner(admin, ha.Order{Kind: ha.OrderRestart, Member: next[0], Primary: primary, Postpone: f.postpone, Reason: f.reason})
		if err := p.execute(ctx, store, order, f); err != nil || f.dryRun {
			return err // the remaining restarts cannot be planned until this one is done
		}
		if err := editor.Settle(ctx, record); err != nil { // other members may have waited for this restart to apply a change
			return err
		}
	}
}

// names formats a list of members.
func names(members []ha.MemberID) string {
	words := make([]string, len(members))
	for i, m := range members {
		words[i] = string(m)
	}
	return plain(strings.Join(words, ", "))
}
