// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

func (p *program) statusCommand() *cobra.Command {
	var check alarmCheck
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show the primary, the members, alarms and operations in progress",
		Args:  noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := check.parse(cmd); err != nil {
				return err
			}
			if err := p.find(cmd); err != nil {
				return err
			}
			return p.withStore(cmd.Context(), func(ctx context.Context, store dcs.Store) error {
				status, err := p.readStatus(ctx, store)
				if err != nil {
					return err
				}
				if p.options.output == outputJSON {
					err = p.writeJSON(withAlarms(status))
				} else {
					status.Reign.Why = p.whyTermBegan(ctx, store, status.Reign)
					p.writeHeading(p.out, &status)
					p.writeDetails(p.out, &status)
					p.writeMembers(p.out, &status)
					p.writeAlarms(p.out, &status)
					p.writeAdvice(p.out, status.Advice)
				}
				return cmp.Or(err, check.result(status.Cluster, status.ActiveAlarms()))
			})
		},
	}
	check.addFlags(cmd)
	return cmd
}

// statusJSON is a cluster's status with its alarms, under the same names as in the HTTP API.
type statusJSON struct {
	ha.ClusterStatus
	WritesBlocked  bool       `json:"writesBlocked"`
	Alarms         []string   `json:"alarms"`
	ActiveAlarms   []ha.Alarm `json:"activeAlarms"`
	AcceptedAlarms []ha.Alarm `json:"acceptedAlarms,omitempty"`
}

func withAlarms(s ha.ClusterStatus) statusJSON {
	_, blocked := s.WritesBlocked()
	return statusJSON{s, blocked, append([]string{}, s.Alarms()...), append([]ha.Alarm{}, s.ActiveAlarms()...), s.AcceptedAlarms()}
}

func (p *program) readStatus(ctx context.Context, store dcs.Store) (ha.ClusterStatus, error) {
	admin, err := p.admin(store)
	if err != nil {
		return ha.ClusterStatus{}, err
	}
	return p.statusOf(ctx, admin)
}

func (p *program) statusOf(ctx context.Context, admin *ha.Admin) (ha.ClusterStatus, error) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	return admin.Status(ctx)
}

// noArguments rejects positional arguments, for commands that take only flags.
func noArguments(cmd *cobra.Command, args []string) error {
	if len(args) > 0 {
		return usage(fmt.Errorf("%s takes no arguments, but got %q", cmd.CommandPath(), args[0]))
	}
	return nil
}
