// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss_test

import (
	"errors"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
)

// TestMainStandbyMayNotBeChanged verifies that the engine neither promotes a main standby nor
// changes its upstream. Only the disaster recovery tool may do that.
func TestMainStandbyMayNotBeChanged(t *testing.T) {
	q, err := opengauss.ParseQuery(read(t, "article/gs_ctl_query_dual_standby_cluster_main_standby.txt") + "\n\n")
	if err != nil {
		t.Fatal(err)
	}
	if err := opengauss.MayChange(q.HA); q.HA.Role != ha.RoleMainStandby || !errors.Is(err, opengauss.ErrStandbyCluster) || !errors.Is(err, ha.ErrWrongMode) {
		t.Errorf("MayChange in role %v = %v, want a main standby, ErrStandbyCluster and ErrWrongMode", q.HA.Role, err)
	}
	for role, want := range map[ha.Role]error{ha.RoleStandby: nil, ha.RoleCascade: nil, ha.RolePending: ha.ErrWrongMode, ha.RoleUnknown: ha.ErrWrongMode} {
		if err := opengauss.MayChange(opengauss.HAState{Role: role}); !errors.Is(err, want) {
			t.Errorf("MayChange in role %v = %v, want %v", role, err, want)
		}
	}
}
