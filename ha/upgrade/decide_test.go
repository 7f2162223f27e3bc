// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upgrade

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

func TestHeldMemberBlocksAMajorUpgradeAlsoInDowntime(t *testing.T) {
	held := ha.Member{Name: "m2", DowntimeRev: 1}
	held.Status.Warnings = held.Status.Warnings.With(ha.AlarmRejoinHeld, "does not rejoin")
	if got := majorObstacle(&ha.Cluster{Members: []ha.Member{held}}); !strings.Contains(got, string(ha.AlarmRejoinHeld)) {
		t.Errorf("majorObstacle = %q, want it to name the alarm %s", got, ha.AlarmRejoinHeld)
	}
}
