// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha"
)

// Commands that stop and start a whole cluster.

// stopTimeout leaves time for a long shutdown checkpoint.
const stopTimeout = 15 * time.Minute

func (p *clusterRequests) stopCommand() *cobra.Command {
	return p.requestCommand(&cobra.Command{
		Use:   "stop",
		Short: "Stop all servers of the cluster, without a failover",
		Long: "Shut down all servers cleanly. The managers and the embedded store keep running. The\n" +
			"servers stay stopped until gausskit start, so the hosts can be shut down and rebooted in any order.",
		Example: "  gausskit stop --reason \"power maintenance\"",
		Args:    noArguments,
	}, stopTimeout, func(_ []string, reason string) (ha.Order, error) {
		return ha.Order{Kind: ha.OrderStop, Reason: reason}, nil
	})
}

func (p *clusterRequests) startCommand() *cobra.Command {
	return p.requestCommand(&cobra.Command{
		Use:   "start",
		Short: "Start the servers of a stopped cluster",
		Long: "Start the servers after gausskit stop, and wait until the cluster accepts writes. The managers must be running.\n" +
			"The same member becomes the primary, except with DCF, where the group elects one.\n" +
			"To run a member's manager, use gausskit member.",
		Args: noArguments,
	}, changeTimeout, func(_ []string, reason string) (ha.Order, error) {
		return ha.Order{Kind: ha.OrderStart, Reason: reason}, nil
	})
}

// stoppedText is the result of a stop.
func stoppedText(answer ha.Answer) string {
	text := "the cluster is stopped; gausskit start starts it"
	if answer.Primary != "" {
		text += fmt.Sprintf(" with %s as the primary", answer.Primary)
	}
	if answer.Why != "" {
		text += "; " + answer.Why
	}
	return text
}

// withShortfalls extends the remarks about a finished stop with the WAL that only the primary's host has.
func withShortfalls(ctx context.Context, admin *ha.Admin, answer ha.Answer) string {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	var remarks []string
	if answer.Why != "" {
		remarks = append(remarks, answer.Why)
	}
	status, err := admin.Status(ctx)
	if err != nil {
		remarks = append(remarks, fmt.Sprintf("cannot check that the standbys and the archive have the last WAL: %v", err))
	}
	if status.Source == nil {
		streams := status.Settings.Arbitration == ha.ArbitrationGrant // otherwise a majority or the storage has all commits
		remarks = append(remarks, stopShortfalls(status.Members, status.Reign.Holder, streams)...)
	}
	return strings.Join(remarks, "; ")
}

// stopShortfalls describes the copies of a stopped cluster that lack the end of the primary's WAL.
func stopShortfalls(members []ha.MemberReport, primary ha.MemberID, streams bool) (remarks []string) {
	i := slices.IndexFunc(members, func(m ha.MemberReport) bool { return m.Name == primary && m.Alive })
	if i < 0 {
		return nil // the answer says that its server may still be running
	}
	last := &members[i].Status
	var behind []string
	for i := range members {
		if m := &members[i]; streams && m.Alive && m.Status.LSN < last.LSN {
			behind = append(behind, fmt.Sprintf("%s (%v)", m.Name, ha.Bytes(last.LSN-m.Status.LSN)))
		}
	}
	if len(behind) > 0 {
		remarks = append(remarks, fmt.Sprintf("these standbys have not replayed the last WAL of %s, so keep its data: %s", primary, strings.Join(behind, ", ")))
	}
	if n := last.Backlog.ArchiveFiles; n > 0 {
		remarks = append(remarks, fmt.Sprintf("%s has not archived its last WAL (files waiting: %d), so a restore would lack the last changes", primary, n))
	}
	return remarks
}
