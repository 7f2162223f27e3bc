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

// The advice for missing data is to start over, which is wrong while a waiting manager may have the database.
func TestDataIsNotMissingWhileASecondManagerWaits(t *testing.T) {
	c := records(2)
	c.Members = c.Members[1:]
	s := &c.Members[0].Status
	s.Data, s.SystemID, s.Running = ha.DataNone, "", false
	if ha.StatusOf("c", c).Missing == nil {
		t.Fatal("the data is not reported as missing, although the only member has none")
	}
	c.Members[0].DuplicateRev = 30
	if missing := ha.StatusOf("c", c).Missing; missing != nil {
		t.Errorf("with a second manager, the status says %q, want no missing data", missing)
	}
}
