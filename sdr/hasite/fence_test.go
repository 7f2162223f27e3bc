// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hasite_test

import (
	"errors"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
)

// TestFenceSetsNoSource verifies that the old site gets a replication source only after the
// operator has confirmed the return task. A cluster that has a source rewinds itself to match that
// source.
func TestFenceSetsNoSource(t *testing.T) {
	for name, before := range map[string]func(*lab){
		"a running site": func(*lab) {},
		"a site that has yielded": func(l *lab) {
			if _, err := l.north.admin.FollowCluster(l.Context(), ha.FollowSpec{Source: *l.addresses(l.south)}); err != nil {
				l.Fatal(err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "a running site" {
				longtest.Skip(t, "runs a switchover between two clusters")
			}
			t.Parallel()
			l, _ := related(t)
			before(l)
			l.run(sdr.Failover(l.south, l.north))
			st, err := l.north.Look(t.Context())
			if err != nil || st.Role != sdr.RoleOld || len(st.Known) > 0 {
				t.Fatalf("north is %q and follows %v: %v", st.Role, st.Known, err)
			}
			task, err := sdr.Return(l.south, l.north)
			if err != nil {
				t.Fatal(err)
			}
			if err := task.Runner().Run(t.Context()); !errors.Is(err, plan.ErrRefused) {
				t.Fatalf("a return without confirmation: %v; want ErrRefused", err)
			}
			l.returns(l.north, l.south)

			l.run(sdr.Failover(l.south, l.north)) // simulate an operator who repeats the failover by mistake
			l.wants("south", "north")
		})
	}
}
