// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha"
)

// Commands that operate on a whole cluster.

// clusterRequests holds the commands that act on the whole cluster.
type clusterRequests struct {
	*program
}

func (p *clusterRequests) runModeCommand() *cobra.Command {
	var stopped []string
	force := false
	cmd := &cobra.Command{
		Use:   "run-mode minority [MEMBER] | normal",
		Short: "DCF: let one member run alone after the majority is lost, or return to normal mode",
		Long: "Recover a DCF group that has lost its majority. In minority mode, one member accepts writes alone: the named\n" +
			"one, or by default the one with the most WAL. List the members on lost hosts in --stopped; gausskit cannot\n" +
			"verify that their servers are stopped. \"run-mode normal\" cancels a request for minority mode, or waits\n" +
			"until the group has a majority again.",
		Example:   "  gausskit run-mode minority m1 --stopped m2,m3\n  gausskit run-mode normal",
		Args:      count(1, 2, "\"minority [MEMBER]\" or \"normal\""),
		ValidArgs: []string{ha.RunMinority.String(), ha.RunNormal.String()},
	}
	cmd.Flags().StringSliceVar(&stopped, "stopped", nil, "`members` whose managers are down and whose servers you know to be stopped")
	cmd.Flags().BoolVar(&force, "force", false,
		"proceed even if the member has less WAL than another, or another member is already in minority mode; writes will be lost")
	return p.requestCommand(cmd, 0, func(args []string, reason string) (ha.Order, error) {
		spec := ha.RunModeSpec{Force: force, Reason: reason, Stopped: membersOf(stopped)}
		if err := spec.Mode.UnmarshalText([]byte(args[0])); err != nil {
			return ha.Order{}, usage(fmt.Errorf("run mode %q: want minority or normal", args[0]))
		}
		var err error
		spec.Survivor, err = memberOf(args[1:])
		if spec.Mode == ha.RunNormal && spec.Survivor != "" {
			err = usage(errors.New("run-mode normal does not take a member"))
		}
		return spec.Order(), err
	})
}

func membersOf(words []string) []ha.MemberID {
	var out []ha.MemberID
	for _, w := range words {
		out = append(out, ha.MemberID(strings.TrimSpace(w)))
	}
	return out
}

func (p *clusterRequests) groupCommand() *cobra.Command {
	var change ha.GroupChange
	member, role := "", ""
	cmd := &cobra.Command{
		Use:   "group join | leave | role",
		Short: "DCF: add a node to the group, remove it, or change its role",
		Example: "  gausskit group join --member m4 --node 4 --address 10.0.0.4:16683 --role passive\n" +
			"  gausskit group role --member m4 --role follower\n  gausskit group leave --member m4",
		Args: count(1, 1, "join, leave or role"), ValidArgs: []string{"join", "leave", "role"},
	}
	cmd.Flags().StringVar(&member, "member", "", "`name` of the member")
	cmd.Flags().IntVar(&change.Node, "node", 0, "node `number` in the group, 1 to 255; required for join")
	cmd.Flags().StringVar(&change.Address, "address", "", "`IP:port` on which the joining node listens for DCF traffic")
	cmd.Flags().StringVar(&role, "role", "", "new role: passive or logger for \"group join\"; passive or follower for \"group role\"")
	return p.requestCommand(cmd, changeTimeout, func(args []string, reason string) (ha.Order, error) {
		kinds := map[string]ha.ChangeKind{"join": ha.NodeJoins, "leave": ha.NodeLeaves, "role": ha.NodeRole}
		change.Kind, change.Member = kinds[args[0]], ha.MemberID(member)
		if change.Kind == 0 {
			return ha.Order{}, usage(fmt.Errorf("unknown action %q: want join, leave or role", args[0]))
		}
		if err := change.Role.UnmarshalText([]byte(role)); role != "" && err != nil {
			return ha.Order{}, usage(fmt.Errorf("--role %q: want passive, follower or logger", role))
		}
		return change.Order(reason), nil
	})
}

func (p *clusterRequests) takeOverCommand() *cobra.Command {
	spec := ha.TakeOverSpec{}
	var without []string
	cmd := &cobra.Command{
		Use:   "take-over MANAGER",
		Short: "Leave shadow mode and take over the cluster from another HA manager",
		Long: "Take over the cluster while its primary keeps running. MANAGER is the name of the other HA manager. Stop it\n" +
			"permanently first. The take-over is refused while Patroni or CM is connected to a server; other tools are not\n" +
			"detected. It needs --force if the loss of one host would stop writes afterwards, as with two members that have\n" +
			"neither a witness nor fence devices. docs/deploy/migrate.md has the steps, and the way back to Patroni.",
		Example: "  gausskit take-over patroni",
		Args:    count(1, 1, "the name of the other manager"),
	}
	cmd.Flags().StringSliceVar(&without, "without", nil, "do not wait for these `members`; you must make sure that their servers accept no writes")
	cmd.Flags().BoolVar(&spec.Force, "force", false, "take over even if the loss of one host would then stop writes")
	return p.requestCommand(cmd, changeTimeout, func(args []string, reason string) (ha.Order, error) {
		spec.Manager = args[0]
		spec.Without = membersOf(without)
		spec.Reason = reason
		return spec.Order(), nil
	})
}

func (p *clusterRequests) followCommand() *cobra.Command {
	spec := ha.FollowSpec{}
	cmd := &cobra.Command{
		Use:   "follow-cluster CLUSTER ADDRESS...",
		Short: "Turn this cluster into a read-only standby of another cluster",
		Long: "Replicate from another cluster, whose servers have the given addresses. This cluster stops accepting writes.\n" +
			"The command prints the LSN at which its WAL ends; pass that to promote-cluster --up-to on the other site.",
		Example: "  gausskit follow-cluster orders-b 10.1.0.1:5432 10.1.0.2:5432",
		Args:    count(2, 17, "a cluster and the addresses of its servers"),
	}
	cmd.Flags().BoolVar(&spec.Force, "force", false,
		"follow even if the other cluster is already writable, unreachable or far behind; local data that the other cluster lacks is discarded")
	return p.requestCommand(cmd, changeTimeout, func(args []string, reason string) (ha.Order, error) {
		spec.Source, spec.Reason = ha.Source{Cluster: args[0], Addresses: args[1:]}, reason
		if err := spec.Source.Validate(); err != nil {
			return ha.Order{}, usage(err)
		}
		return spec.Order(), nil
	})
}

func (p *clusterRequests) partnerCommand() *cobra.Command {
	none := false
	cmd := &cobra.Command{
		Use:   "partner CLUSTER ADDRESS... | --none",
		Short: "Register the standby cluster that can replace this one",
		Long: "Register the cluster that can replace this one, and the addresses of its servers. If that cluster is promoted\n" +
			"without a hand-over, this cluster stops accepting writes as soon as it detects the promotion.",
		Example: "  gausskit partner orders-b 10.1.0.1:5432 10.1.0.2:5432",
		Args:    count(0, 17, "a cluster and the addresses of its servers, or --none"),
	}
	cmd.Flags().BoolVar(&none, "none", false, "remove the registered partner")
	return p.requestCommand(cmd, 0, func(args []string, reason string) (ha.Order, error) {
		spec := ha.PartnerSpec{Reason: reason}
		if none != (len(args) == 0) {
			return ha.Order{}, usage(errors.New("want a cluster and the addresses of its servers, or --none"))
		}
		if !none {
			spec.Partner = &ha.Source{Cluster: args[0], Addresses: args[1:]}
			if err := spec.Partner.Validate(); err != nil {
				return ha.Order{}, usage(err)
			}
		}
		return spec.Order(), nil
	})
}

func (p *clusterRequests) promoteClusterCommand() *cobra.Command {
	spec := ha.PromoteClusterSpec{}
	upTo := ""
	cmd := &cobra.Command{
		Use:   "promote-cluster",
		Short: "Promote a standby cluster, so that it accepts writes",
		Long: "Promote a standby cluster to an independent cluster. First make sure that no server of the source cluster\n" +
			"accepts writes, now or after a restart. Confirm that with --source-stopped: gausskit cannot verify it.",
		Args: noArguments,
	}
	cmd.Flags().BoolVar(&spec.SourceStopped, "source-stopped", false, "confirm that no server of the source cluster accepts writes or will do so later")
	cmd.Flags().StringVar(&upTo, "up-to", "", "wait until the source cluster's WAL has been received up to this `LSN` (printed by follow-cluster)")
	cmd.Flags().BoolVar(&spec.Force, "force", false, "promote regardless of the source cluster's state, even if WAL is missing")
	return p.requestCommand(cmd, changeTimeout, func(_ []string, reason string) (ha.Order, error) {
		spec.Reason = reason
		if upTo != "" {
			var err error
			if spec.UpTo, err = ha.ParseLSN(upTo); err != nil {
				return ha.Order{}, usage(fmt.Errorf("--up-to: %w", err))
			}
		}
		return spec.Order(), nil
	})
}

func (p *clusterRequests) forgetCommand() *cobra.Command {
	return p.requestCommand(&cobra.Command{
		Use:   "forget CLUSTER",
		Short: "Delete a cluster's records from the store; servers and data are kept",
		Long: "Delete a cluster's records from the store, so that a new cluster can use its name. Servers and data are not\n" +
			"touched. To prevent mistakes, the name is required even if --cluster or a configuration file provides it.",
		Args: count(1, 1, "the cluster's name"),
	}, changeTimeout, func(args []string, reason string) (ha.Order, error) {
		p.options.cluster = cmp.Or(p.options.cluster, args[0])
		return ha.Order{Kind: ha.OrderForget, Confirm: args[0], Reason: reason}, nil
	})
}
