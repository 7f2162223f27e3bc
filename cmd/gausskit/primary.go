// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"time"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha"
)

// Commands that change the primary, or control automatic failover.

// changeTimeout is the timeout for a change of primary. It is long enough for all typical settings.
const changeTimeout = 5 * time.Minute

const postponeHelp = "refuse instead of ending a long transaction on the primary"

// primaryRequests holds the commands that change the primary, or pause its replacement.
type primaryRequests struct {
	*program
}

func (p *primaryRequests) switchoverCommand() *cobra.Command {
	at := ""
	zone := ""
	postpone := false
	cmd := &cobra.Command{
		Use:   "switchover [MEMBER]",
		Short: "Make another member the primary, without data loss",
		Long: "Make the named member the primary, or by default the best candidate. Writes are unavailable for a moment.\n" +
			"No data is lost, unless an asynchronous primary fails meanwhile.\n" +
			"With --at, the switchover starts at that time, or is dropped if it cannot start within 15 minutes.",
		Example: "  gausskit switchover m2\n  gausskit switchover --zone west\n  gausskit switchover --at 03:00",
		Args:    count(0, 1, "at most one member"),
	}
	cmd.Flags().StringVar(&at, "at", "", "`time` at which to switch over: "+whenHelp)
	cmd.Flags().StringVar(&zone, "zone", "", "choose a member with this `zone` in tags.zone")
	cmd.Flags().BoolVar(&postpone, "postpone", false, postponeHelp)
	plan := func(admin *ha.Admin, o ha.Order) planner {
		if zone != "" {
			return p.zonePlanner(admin, o, zone)
		}
		return p.planner(admin, o)
	}
	return p.plannedCommand(cmd, changeTimeout, func(args []string, reason string) (ha.Order, error) {
		to, err := memberOf(args)
		switch {
		case err != nil:
			return ha.Order{}, err
		case zone != "" && to != "":
			return ha.Order{}, usage(errors.New("name either a member or a zone, not both"))
		case zone == "" && cmd.Flags().Changed("zone"):
			return ha.Order{}, usage(errors.New("--zone needs the name of a zone"))
		}
		when, err := parseOptionalWhen(at, time.Now())
		return ha.Order{Kind: ha.OrderSwitchover, To: to, At: when, Postpone: postpone, Reason: reason}, err
	}, plan)
}

func (p *primaryRequests) failoverCommand() *cobra.Command {
	force := false
	cmd := &cobra.Command{
		Use:   "failover [MEMBER]",
		Short: "Promote another member without waiting for the primary",
		Long: "Promote the named member, or by default the best candidate, without the old primary's cooperation. If the old\n" +
			"primary's manager is running, it stops its server immediately. With asynchronous replication, acknowledged\n" +
			"writes can be lost; the plan shows a lower bound in bytes of WAL. On a healthy cluster use switchover, which\n" +
			"loses nothing.",
		Args: count(0, 1, "at most one member"),
	}
	cmd.Flags().BoolVar(&force, "force", false, "allow a member that lags or is tagged neverPromote; acknowledged writes may be lost")
	return p.requestCommand(cmd, changeTimeout, func(args []string, reason string) (ha.Order, error) {
		to, err := memberOf(args)
		return ha.Order{Kind: ha.OrderFailover, To: to, Force: force, Reason: reason}, err
	})
}

func (p *primaryRequests) approveCommand() *cobra.Command {
	return p.requestCommand(&cobra.Command{
		Use:   "approve",
		Short: "Approve a pending automatic failover",
		Args:  noArguments,
	}, readTimeout, func(_ []string, reason string) (ha.Order, error) {
		return ha.Order{Kind: ha.OrderApprove, Reason: reason}, nil
	})
}

func (p *primaryRequests) cancelCommand() *cobra.Command {
	return p.requestCommand(&cobra.Command{
		Use:   "cancel",
		Short: "Cancel the scheduled switchover",
		Args:  noArguments,
	}, readTimeout, func(_ []string, reason string) (ha.Order, error) {
		return ha.Order{Kind: ha.OrderCancel, Reason: reason}, nil
	})
}

func (p *primaryRequests) pauseCommand() *cobra.Command {
	until, force := "", false
	cmd := &cobra.Command{
		Use:     "pause",
		Short:   "Pause automation: no failovers and no automatic server restarts",
		Example: "  gausskit pause --reason \"new kernel\" --until 2h",
		Args:    noArguments,
	}
	cmd.Flags().StringVar(&until, "until", "", "end automatically at this `time`: "+whenHelp)
	cmd.Flags().BoolVar(&force, "force", false, "replace an existing pause")
	return p.requestCommand(cmd, readTimeout, func(_ []string, reason string) (ha.Order, error) {
		reason, err := p.withReason(reason, "Reason: ")
		if err != nil {
			return ha.Order{}, err
		}
		when, err := parseOptionalWhen(until, time.Now())
		return ha.Order{Kind: ha.OrderPause, Reason: reason, Until: when, Force: force}, err
	})
}

func (p *primaryRequests) resumeCommand() *cobra.Command {
	return p.requestCommand(&cobra.Command{
		Use:   "resume",
		Short: "Resume automation after a pause",
		Args:  noArguments,
	}, readTimeout, func(_ []string, reason string) (ha.Order, error) {
		return ha.Order{Kind: ha.OrderResume, Reason: reason}, nil
	})
}
