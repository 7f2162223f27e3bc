// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package roles

import "testing"

func TestOnlyListedMembershipsAreRevoked(t *testing.T) {
	app := &storedRole{has: map[string]bool{"login": true, "inherit": true}, memberOf: []string{"readers", "by hand"}}
	c := catalog{roles: map[string]*storedRole{"app": app}}
	got := c.changes([]Role{{Name: "app", NotMemberOf: []string{"readers", "absent"}}})
	if want := `REVOKE "readers" FROM "app"`; len(got) != 1 || got[0].text != want {
		t.Errorf("the changes are %v, want only %s", got, want)
	}
}
