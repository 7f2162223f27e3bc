// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"os"
	"slices"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

// TestEmptyMembersCreateOneGroup verifies that the managers of three empty members create a single
// DCF group and a single database, without manual steps. A client starts writing as soon as the
// table exists.
func TestEmptyMembersCreateOneGroup(t *testing.T) {
	c := configureGroup(t, 3)
	for _, m := range c {
		if err := os.RemoveAll(m.cfg.DataDir); err != nil {
			t.Fatal(err)
		}
		if o, err := m.engine.Observe(t.Context()); err != nil || o.Data != ha.DataNone || o.Group == nil || o.Group.Node == 0 || o.Group.Alone != 1 {
			t.Fatalf("without data: %+v, %v, %v", o, o.Group, err)
		}
	}
	g := manage(t, c)
	s, first := g.led("a leader")
	if s.Reign.Cause != "first primary" || s.Reign.Loss.Kind != ha.LossSafe {
		t.Errorf("reign = %+v, want cause \"first primary\" and LossSafe", s.Reign)
	}
	conn, err := g.cluster[first].connect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := conn.Exec(t.Context(), "CREATE TABLE rows (key text PRIMARY KEY)"); err != nil {
		t.Fatal(err)
	}
	if err := conn.Close(t.Context()); err != nil {
		t.Error(err)
	}
	w := g.write()
	s = g.status("one group", func(s ha.ClusterStatus) bool {
		return s.Group.Minority == nil && s.Writable && len(s.Alarms()) == 0
	})
	if slices.ContainsFunc(s.Members, func(m ha.MemberReport) bool { return m.Status.SystemID != s.Members[first].Status.SystemID }) {
		t.Errorf("more than one database: %+v", s.Members)
	}
	awaitRows(t, w, "writes by the majority")
	w.Stop()
	g.everyRow(w)
}
