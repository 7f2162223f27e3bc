// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"testing"

	"github.com/gausskit/gausskit/ha"
)

func TestMemberLacksWhatAnotherServerConfirmedUnderItsName(t *testing.T) {
	in := quiet("m2", ha.StateStandby, led(3))
	in.View.Obs.Streaming, in.View.Obs.ConfirmedByOther = false, in.View.Obs.LSN+8
	if st := ha.Decide(in).Machine.Publishing; st.Short != in.View.Obs.ConfirmedByOther {
		t.Errorf("the status has Short %v, want %v", st.Short, in.View.Obs.ConfirmedByOther)
	}
}
