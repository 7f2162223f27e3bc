// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package walreview_test

import (
	"testing"

	"github.com/gausskit/gausskit/ha/internal/walreview"
)

func TestChoiceCountsOnlyAfterItsPromotion(t *testing.T) {
	type history = []walreview.Term
	for name, c := range map[string]struct {
		history         history
		protected, held bool
	}{
		"promoted":            {history{{Term: 2}, {Term: 102, LossAccepted: true}, {Term: 103}}, true, false},
		"another was elected": {history{{Term: 2}, {Term: 103}}, true, true},
		"chosen again":        {history{{Term: 2}, {Term: 103}, {Term: 104, LossAccepted: true}}, true, false},
		"a reinit":            {history{{Term: 2}, {Term: 103}}, false, false},
		"long ago":            {history{{Term: 300}}, true, false},
	} {
		if why := walreview.AfterChoice(c.history, 102, true, c.protected, "a fork"); (why != "") != c.held {
			t.Errorf("%s: the reason for a hold is %q, want a hold: %t", name, why, c.held)
		}
	}
	if why := walreview.AfterChoice(nil, 0, false, false, "a fork"); why != "a fork" {
		t.Errorf("without a choice, the reason is %q, want it unchanged", why)
	}
}
