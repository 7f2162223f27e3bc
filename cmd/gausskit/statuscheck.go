// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/message/readiness"
)

// alarmCheck implements "status --check".
type alarmCheck struct {
	on       bool
	severity string
	least    ha.Severity
}

// notices are the alarms that put no data at risk and report no work in progress. They never fail the check.
var notices = []ha.AlarmCode{ha.AlarmSyncRestored, ha.AlarmChecksumsDiffer, readiness.UntestedVersion, readiness.UpgradeUnfinished} // read-only

func (c *alarmCheck) addFlags(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&c.on, "check", false, "exit with code 7 if there are alarms")
	cmd.Flags().StringVar(&c.severity, "severity", "info", "with --check, ignore alarms below this `level`: info, warning or critical")
}

func (c *alarmCheck) parse(cmd *cobra.Command) error {
	if cmd.Flags().Changed("severity") && !c.on {
		return usage(errors.New("--severity requires --check"))
	}
	if c.least.UnmarshalText([]byte(c.severity)) != nil || c.least == 0 {
		return usage(fmt.Errorf("--severity is %q, want info, warning or critical", c.severity))
	}
	return nil
}

// result returns the error with which the command exits, or nil.
func (c *alarmCheck) result(cluster string, alarms []ha.Alarm) error {
	alarms = slices.DeleteFunc(alarms, func(a ha.Alarm) bool { return a.Severity < c.least || slices.Contains(notices, a.Code) })
	if !c.on || len(alarms) == 0 {
		return nil
	}
	return &codedError{exitFound, fmt.Errorf("%s: alarms: %d, worst: %s", cluster, len(alarms), alarms[0].Code)}
}
