// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"testing"

	"github.com/gausskit/gausskit/ha"
)

func TestCheckBySeverityAndAccept(t *testing.T) {
	l := newLab(t, "m1", "m2", "m3")
	warn := func(code ha.AlarmCode, active int) {
		l.nodes["m2"].Warn(code, "a condition")
		l.eventually(func(s *ha.ClusterStatus) bool {
			alarms := s.ActiveAlarms()
			return len(alarms) == active && alarms[0].Code == code
		})
	}
	warn(ha.AlarmRecordsNotSaved, 1)
	l.run("status", "--check").wants(t, exitFound, "(warning)")
	l.run("status", "--check", "--severity", "critical").wants(t, exitDone)
	l.run("status", "--check", "--severity", "high").wants(t, exitUsage)
	l.run("status", "--severity", "critical").wants(t, exitUsage)
	warn(ha.AlarmDiskFull, 2)
	l.run("status", "--check", "--severity", "critical").wants(t, exitFound, "(critical)")
	l.run("explain").wants(t, exitDone, "Probably a consequence of disk-full on m2")

	l.run("accept", "disk-full").wants(t, exitRefused)
	l.run("accept", "disk-full", "m2", "--reason", "test host").wants(t, exitDone, "accepted: disk-full on m2")
	l.run("accept", "records-not-saved", "--reason", "test host").wants(t, exitDone)
	l.run("status", "--check").wants(t, exitDone, "accepted: records-not-saved on m2 (by ", ": test host)")
	l.run("status", "-o", "json").wants(t, exitDone, `"activeAlarms": []`, `"acceptedAlarms": [`)
	l.run("accept", "disk-full", "--revoke").wants(t, exitDone, "revoked: disk-full on m2")
	l.run("accept", "disk-full", "--revoke").wants(t, exitRefused)
	l.run("status", "--check").wants(t, exitFound)
}

func TestStatusSaysWhetherAnAcceptanceApplies(t *testing.T) {
	l := newLab(t, "m1", "m2", "m3")
	warn := func(text string, active int) {
		l.nodes["m2"].Warn(ha.AlarmRecordsNotSaved, text)
		l.eventually(func(s *ha.ClusterStatus) bool { return len(s.ActiveAlarms()) == active && len(s.AcceptedAlarms()) == 0 })
	}
	warn("a condition", 1)
	l.run("accept", "records-not-saved", "--reason", "test").wants(t, exitDone)
	warn("", 0)
	l.run("status", "--check").wants(t, exitDone, "not raised now")
	warn("another condition", 1)
	l.run("status", "--check").wants(t, exitFound, "another condition", "an earlier")
}
