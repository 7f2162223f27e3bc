// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package sites_test

import (
	"fmt"
	"testing"

	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/hasite"
)

// TestSwitchoversCauseNoElection swaps two sites in quorum mode. The standbys of a promoted site restart before they
// can connect, which they must not take for a failure of their primary.
func TestSwitchoversCauseNoElection(t *testing.T) {
	l := newLab(t, 6)
	if l == nil {
		return
	}
	from, to := newSites(l, l.OpenGauss())
	for name := range from.machines {
		from.machines[name].Quorum, to.machines[name].Quorum = true, true
	}
	from.start("m-1", "m-2", "m-3")
	if _, err := from.machines[from.leads(3)].node.Query("CREATE TABLE rows (key text PRIMARY KEY)"); err != nil {
		t.Fatal(err)
	}
	to.start("m-1", "m-2", "m-3")
	to.follows()
	open := func(s *site) sdr.Site { return hasite.New(s.store, s.name, "test") }
	perform(l)(sdr.Start(open(from), open(to)))
	var rows []string
	for i := range 4 {
		perform(l)(sdr.Switchover(open(from), open(to)))
		rows = append(rows, fmt.Sprint("row ", i))
		to.write(to.leads(3), rows[i])
		from.has(rows...)
		st, err := to.admin.Status(t.Context())
		l.Must(err)
		if st.Reign.Cause != "cluster promoted" {
			t.Errorf("after switchover %d, the term of %s began with %q, want the promotion of the cluster", i+1, to.name, st.Reign.Cause)
		}
		from, to = to, from
	}
}
