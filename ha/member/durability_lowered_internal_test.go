// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"testing"

	"github.com/gausskit/gausskit/ha"
)

func TestLowerDurabilityCountsOnlyWithoutAnOperatorsChange(t *testing.T) {
	former := formerDurability{Cluster: "c", K: 1, Settings: 50}
	for name, c := range map[string]struct {
		now  ha.Cluster
		lost bool
	}{
		"changed by an operator":       {ha.Cluster{SettingsRev: 60}, false},
		"restored from a snapshot":     {ha.Cluster{SettingsRev: 40}, true},
		"recovered from another copy":  {ha.Cluster{SettingsRev: 60, RecoveryRev: 60}, true},
		"changed after a recovery":     {ha.Cluster{SettingsRev: 20, RecoveryRev: 10}, false},
		"created again":                {ha.Cluster{SettingsRev: 60, Forgotten: []string{"1"}}, true},
		"restored with the same value": {ha.Cluster{SettingsRev: 40, Settings: ha.Settings{Durability: ha.Durability{K: 1}}}, false},
	} {
		if lost := former.isLostIn("c", &c.now); lost != c.lost {
			t.Errorf("%s: isLostIn = %t, want %t", name, lost, c.lost)
		}
	}
}

func TestDurabilityOfAnOldSnapshotIsNotRemembered(t *testing.T) {
	with := func(k int) *ha.Cluster {
		return &ha.Cluster{SettingsRev: 1, Settings: ha.Settings{Durability: ha.Durability{K: k}}}
	}
	if !isUnconfirmedRise(with(0), with(1)) {
		t.Error("a higher value than in the saved records is remembered")
	}
	if isUnconfirmedRise(with(1), with(1)) || isUnconfirmedRise(with(1), with(0)) || isUnconfirmedRise(&ha.Cluster{}, with(1)) {
		t.Error("a value is ignored although the saved records do not contradict it")
	}
}
