// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"errors"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/memory"
)

// TestRefusalMatchesErrOtherWrites checks that callers can detect when a request is refused because of the other
// cluster's writes. This must also work with a first-release manager, which gives that reason only
// in the message text.
func TestRefusalMatchesErrOtherWrites(t *testing.T) {
	for answers, want := range map[string]bool{
		`[{"id":"x","code":"refused","why":"no","otherWrites":true}]`:                                       true,
		`[{"id":"x","code":"refused","why":"far at s1:5432 accepts writes: stop that cluster, or let it"}]`: true,
		`[{"id":"x","code":"refused","why":"there is no main standby"}]`:                                    false,
		`[{"id":"x","code":"failed","why":"far at s1:5432 accepts writes"}]`:                                false,
	} {
		store := memory.New()
		key := ha.KeysOf("c").State() + "answers"
		if _, err := store.Commit(t.Context(), dcs.Txn{Then: []dcs.Op{{Key: key, Value: []byte(answers)}}}); err != nil {
			t.Fatal(err)
		}
		_, err := ha.NewAdmin(store, "c", "test").AwaitAnswer(t.Context(), "x")
		if errors.Is(err, ha.ErrOtherWrites) != want || errors.Is(err, ha.ErrRefused) == errors.Is(err, ha.ErrFailed) {
			t.Errorf("%s: error = %v, want a match with ErrOtherWrites: %v", answers, err, want)
		}
	}
}
