// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

func TestStatusDuringARestoreDoesNotDescribeANewCluster(t *testing.T) {
	m := ha.MemberReport{Name: "m1", Alive: true}
	m.Status.Warnings = m.Status.Warnings.With(ha.AlarmRestoring, "restoring a backup: choosing the backup")
	a, blocked := ha.ClusterStatus{Cluster: "orders", Members: []ha.MemberReport{m}}.WritesBlocked()
	if !blocked || a.Code != ha.AlarmStarting || !strings.Contains(a.Text, "being restored") {
		t.Errorf("WritesBlocked() = %+v, %t, want %s with the restore", a, blocked, ha.AlarmStarting)
	}
}
