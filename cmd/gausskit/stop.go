// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha"
)

// Commands that stop and start a whole cluster.

// stopTimeout leaves time for a long shutdown checkpoint.
const stopTimeout = 15 * time.Minute

func (p *program) stopCommand() *cobra.Command {
	return p.requestCommand(&cobra.Command{
		Use:   "stop",
		Short: "Stop all servers of the cluster, without a failover",
		Long: "Shut down the primary's server, and then the standbys'. The managers and the embedded store keep running. The\n" +
			"servers stay stopped until gausskit start, so the hosts can be shut down and rebooted in any order.",
		Example: "  gausskit stop --reason \"power maintenance\"",
		Args:    noArguments,
	}, stopTimeout, func(_ []string, reason string) (ha.Order, error) {
		return ha.Order{Kind: ha.OrderStop, Reason: reason}, nil
	})
}

func (p *program) startCommand() *cobra.Command {
	return p.requestCommand(&cobra.Command{
		Use:   "start",
		Short: "Start a stopped cluster with the same primary",
		Long: "Start the servers after gausskit stop, and wait until the cluster accepts writes. The managers must be running.\n" +
			"To run a member's manager, use gausskit member.",
		Args: noArguments,
	}, changeTimeout, func(_ []string, reason string) (ha.Order, error) {
		return ha.Order{Kind: ha.OrderStart, Reason: reason}, nil
	})
}

// stoppedText is the result of a stop.
func stoppedText(answer ha.Answer) string {
	text := fmt.Sprintf("the cluster is stopped; gausskit start starts it with %s as the primary", answer.Primary)
	if answer.Why != "" {
		text += "; " + answer.Why
	}
	return text
}
