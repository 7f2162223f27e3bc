// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"strings"
	"testing"
)

func TestOnlyOverridesThatDoNotWaitAreNamed(t *testing.T) {
	override := func(role, database, level string) Row {
		return Row{{"rolname", role}, {"datname", database}, {"setting", level}}
	}
	var waiting []Row
	for _, level := range []string{"on", "TRUE", "yes", "1", "Remote_Apply", "2"} {
		waiting = append(waiting, override("app", "", level))
	}
	weak := []Row{override("a", "", "LOCAL"), override("b", "d", "remote_write"), override("", "e", "no"), override("c", "", "remote_receive")}
	for _, tc := range []struct {
		rows []Row
		dcf  bool
		want string
	}{
		{rows: waiting},
		{rows: waiting, dcf: true},
		{rows: weak, want: "role a, role b in database d, database e, role c"},
		{rows: weak, dcf: true, want: "database e"},
	} {
		got := describeOverrides(tc.rows, tc.dcf)
		if _, owners, _ := strings.Cut(got, "standbys for "); owners != tc.want || (got == "") != (tc.want == "") {
			t.Errorf("describeOverrides(%v, %t) = %q, want the owners %q", tc.rows, tc.dcf, got, tc.want)
		}
	}
}
