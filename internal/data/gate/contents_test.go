// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gate_test

import (
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/data/gate"
)

func inspect(t *testing.T, q *gate.Inquiry, c gate.Contents) bool {
	t.Helper()
	expendable, err := q.Inspected(c)
	if err != nil {
		t.Fatal(err)
	}
	return expendable
}

func TestGateDerivesWhatIsExpendable(t *testing.T) {
	permit := func(act custody.Act) custody.Permit { return custody.Judge(act, custody.Facts{Empty: true}).Permit }
	for name, c := range map[string]struct {
		gate.Contents
		marked, want bool
	}{
		"no data":                       {Contents: gate.Contents{State: ha.DataNone}, want: true},
		"an unused database":            {Contents: gate.Contents{State: ha.DataPresent, Unserved: true}, want: true},
		"the member's interrupted copy": {Contents: gate.Contents{State: ha.DataBroken}, marked: true, want: true},
		"a permitted copy":              {Contents: gate.Contents{State: ha.DataBroken, Earlier: permit(custody.Copy)}, want: true},
		"a permitted rewind":            {Contents: gate.Contents{State: ha.DataPresent, Earlier: permit(custody.Rewind)}},
		"another program's copy":        {Contents: gate.Contents{State: ha.DataBroken}},
		"a database":                    {Contents: gate.Contents{State: ha.DataPresent}},
	} {
		files := custody.Memory{}
		if c.marked {
			files[custody.IncompleteMarker] = "copy"
		}
		q := gateOf(files).Inquire(ha.RejoinSpec{})
		got := inspect(t, q, c.Contents)
		if _, err := q.Permit(t.Context(), custody.Copy); got != c.want || (err == nil) != c.want {
			t.Errorf("%s: Inspected = %t, and Permit = %v; want a permit without evidence: %t", name, got, err, c.want)
		}
	}
}
