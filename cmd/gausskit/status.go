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
)

func (p *program) statusCommand() *cobra.Command {
	check := false
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show the primary, the members, alarms and operations in progress",
		Args:  noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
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
					p.writeHeading(p.out, &status)
					p.writeDetails(p.out, &status)
					p.writeMembers(p.out, &status)
					p.writeAlarms(p.out, &status)
				}
				alarms := status.ActiveAlarms()
				if len(alarms) > 0 && p.screen.out && err == nil {
					fmt.Fprintln(p.errOut, p.paint(faint, "Run gausskit explain for advice."))
				}
				// Ignore the alarms that put no data at risk and do not clear by themselves soon.
				alarms = slices.DeleteFunc(alarms, func(a ha.Alarm) bool { return a.Code == ha.AlarmSyncRestored || a.Code == ha.AlarmChecksumsDiffer })
				if check && len(alarms) > 0 && err == nil {
					err = &codedError{exitFound, fmt.Errorf("%s: alarms: %d, worst: %s", status.Cluster, len(alarms), alarms[0].Code)}
				}
				return err
			})
		},
	}
	cmd.Flags().BoolVar(&check, "check", false, "exit with code 7 if there are alarms")
	return cmd
}

// statusJSON is a cluster's status with its alarms, under the same names as in the HTTP API.
type statusJSON struct {
	ha.ClusterStatus
	WritesBlocked bool       `json:"writesBlocked"`
	Alarms        []string   `json:"alarms"`
	ActiveAlarms  []ha.Alarm `json:"activeAlarms"`
}

func withAlarms(s ha.ClusterStatus) statusJSON {
	_, blocked := s.WritesBlocked()
	return statusJSON{s, blocked, append([]string{}, s.Alarms()...), append([]ha.Alarm{}, s.ActiveAlarms()...)}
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
