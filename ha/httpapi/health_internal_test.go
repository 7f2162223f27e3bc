// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi

import (
	"testing"

	"github.com/gausskit/gausskit/ha"
)

// An openGauss member starts its server as a standby to learn whether its WAL has diverged.
func TestStandbyWithDoubtfulDataServesNoReads(t *testing.T) {
	for state, want := range map[ha.State]string{ha.StateStandby: "", ha.StateElecting: "", ha.StateRebuilding: "is rebuilding", ha.StateFenced: "is fenced"} {
		s := &member{LocalStatus: ha.LocalStatus{State: state, Role: ha.RoleStandby, Answers: true}}
		if got := evaluateReplica(s, &limits{}, nil); got != want {
			t.Errorf("evaluateReplica() = %q in the state %v, want %q", got, state, want)
		}
	}
}
