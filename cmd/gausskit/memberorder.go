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
)

// The orders about one member.

func (p *program) reinitCommand() *cobra.Command {
	force := false
	cmd := &cobra.Command{
		Use:   "reinit MEMBER",
		Short: "Throw a standby's data away and copy it anew",
		Args:  count(1, 1, "one member"),
	}
	cmd.Flags().BoolVar(&force, "force", false, "proceed even if too few other members have its confirmed writes; move data of another database aside")
	return p.gives(cmd, ha.DefaultReinitOrder, func(args []string, reason string) (ha.Order, error) {
		m, err := memberOf(args)
		return ha.Order{Kind: ha.OrderReinit, Member: m, Force: force, Reason: reason}, err
	})
}

func (p *program) removeCommand() *cobra.Command {
	force := false
	cmd := &cobra.Command{
		Use:   "remove MEMBER",
		Short: "Forget a member that never returns",
		Long:  "Forget a member that never returns, and remove its vote in the embedded store. To forget the whole cluster: gausskit forget.",
		Args:  count(1, 1, "one member"),
	}
	cmd.Flags().BoolVar(&force, "force", false, "also one that the synchronous set counts on, or the last primary: its writes may be lost")
	return p.alsoRemovesVote(p.gives(cmd, readLimit, func(args []string, reason string) (ha.Order, error) {
		m, err := memberOf(args)
		return ha.Order{Kind: ha.OrderRemove, Member: m, Force: force, Reason: reason}, err
	}))
}

func (p *program) downtimeCommand() *cobra.Command {
	until, end, force := "", false, false
	cmd := &cobra.Command{
		Use:   "downtime MEMBER",
		Short: "Begin or end work on a member: it is left alone, and raises no alarms",
		Long: "Say that somebody works on a member. Until the end it is not promoted, started or copied, writes do\n" +
			"not wait for it, and it raises no alarms.",
		Example: "  gausskit downtime m2 --reason \"new disk\" --until 2h\n  gausskit downtime m2 --end",
		Args:    count(1, 1, "one member"),
	}
	cmd.Flags().StringVar(&until, "until", "", "`time` at which it ends by itself: "+whenHelp)
	cmd.Flags().BoolVar(&end, "end", false, "the work is done")
	cmd.Flags().BoolVar(&force, "force", false, "also when writes have to wait without it, or replace the downtime that there is")
	return p.gives(cmd, readLimit, func(args []string, reason string) (ha.Order, error) {
		m, err := memberOf(args)
		if end && (until != "" || force) {
			err = usage(errors.New("--end takes neither --until nor --force"))
		}
		if end || err != nil {
			return ha.Order{Kind: ha.OrderEndDowntime, Member: m, Reason: reason}, err
		}
		if reason, err = p.reasoned(reason, "Why? "); err != nil {
			return ha.Order{}, err
		}
		when, err := parseOptionalWhen(until, time.Now())
		return ha.Order{Kind: ha.OrderDowntime, Member: m, Reason: reason, Until: when, Force: force}, err
	})
}

func (p *program) restartCommand() *cobra.Command {
	pending, primary := false, false
	var f orderFlags
	cmd := &cobra.Command{
		Use:   "restart [MEMBER...]",
		Short: "Restart servers, one after the other",
		Long: "Restart the servers of the members that are named, or with --pending of all whose changed parameters\n" +
			"wait for it, in the order in which no standby ever has less room than its primary. The primary's server\n" +
			"is restarted in place, and only with --primary: writes stand still meanwhile.",
		Example: "  gausskit restart m2\n  gausskit restart --pending --primary",
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := p.find(cmd); err != nil {
				return err
			}
			if pending == (len(args) > 0) {
				return usage(errors.New("restart wants members, or --pending"))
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
					return p.restartPending(ctx, admin, primary, f)
				}
				for _, m := range members {
					if err := p.carryOut(ctx, admin, p.planner(admin, ha.Order{Kind: ha.OrderRestart, Member: m, Force: true, Primary: primary, Reason: f.reason}), f); err != nil {
						return err
					}
				}
				return nil
			})
		},
	}
	cmd.Flags().BoolVar(&pending, "pending", false, "all servers whose changed parameters wait for a restart")
	cmd.Flags().BoolVar(&primary, "primary", false, "the primary's server, too")
	f.add(cmd, ha.DefaultRestartOrder+time.Minute)
	return cmd
}

// restartPending restarts what waits for it. After each restart the cluster is asked
// anew, because that decides who is next.
func (p *program) restartPending(ctx context.Context, admin *ha.Admin, primary bool, f orderFlags) error {
	for done := 0; ; done++ {
		status, err := p.statusOf(ctx, admin)
		if err != nil {
			return err
		}
		next, note := status.RestartOrder(), ""
		if at := slices.Index(next, status.Primary); at >= 0 && !primary {
			next = next[:at] // who comes later waits for the primary
			note = fmt.Sprintf("; %s, the primary, waits for it: --primary restarts its server, too", status.Primary)
		}
		if len(next) == 0 && done == 0 && note == "" {
			_, err := fmt.Fprintln(p.out, "no server waits for a restart")
			return err
		}
		if len(next) == 0 {
			_, err := fmt.Fprintf(p.out, "%d servers restarted%s\n", done, note)
			return err
		}
		if done > 2*len(status.Members) { // a member can come twice, see RestartOrder
			return fmt.Errorf("%s: a restart is pending again after each restart: look at its server's log", next[0])
		}
		if done == 0 && len(next) > 1 {
			fmt.Fprintf(p.errOut, "Servers that wait for a restart, in this order: %s\n", names(next))
		}
		order := p.planner(admin, ha.Order{Kind: ha.OrderRestart, Member: next[0], Primary: primary, Reason: f.reason})
		if err := p.carryOut(ctx, admin, order, f); err != nil || f.dryRun {
			return err // the plans of the others depend on this one
		}
	}
}

// names lists members for a person.
func names(members []ha.MemberID) string {
	words := make([]string, len(members))
	for i, m := range members {
		words[i] = string(m)
	}
	return plain(strings.Join(words, ", "))
}
