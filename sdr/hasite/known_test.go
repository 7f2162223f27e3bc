// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hasite_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/sdr"
)

// replace replaces all members of a cluster with new ones, one at a time, as happens over the
// years.
func (l *lab) replace(c *cluster) {
	l.Helper()
	old := slices.Clone(c.names)
	for i, name := range old {
		next := ha.MemberID(fmt.Sprintf("%s-new-%d", c.Name(), i+1))
		c.names, c.nodes = append(c.names, next), append(c.nodes, nil)
		l.again(c, next)
		testkit.Await(l, time.Minute, "a copy on "+string(next), func() bool {
			st, err := c.admin.Status(l.Context())
			return err == nil && slices.ContainsFunc(st.Members, func(m ha.MemberReport) bool { return m.Name == next && m.Status.Streaming })
		})
		if st, err := c.admin.Status(l.Context()); err != nil {
			l.Fatal(err)
		} else if st.Primary == name {
			if _, err := c.admin.Switchover(l.Context(), next); err != nil {
				l.Fatal(err)
			}
		}
		ctx, cancel := context.WithTimeout(l.Context(), 20*time.Second)
		err := c.nodes[0].Close(ctx)
		cancel()
		if err != nil {
			l.Fatal(err)
		}
		l.servers.Server(name).Kill()
		c.names, c.nodes = c.names[1:], c.nodes[1:]
		if err := c.admin.Remove(l.Context(), name, true); err != nil {
			l.Fatal(err)
		}
	}
}

// learns makes each site record the other's server addresses, as running members would.
func (l *lab) learns(want bool) {
	l.Helper()
	for _, pair := range [][2]*cluster{{l.north, l.south}, {l.south, l.north}} {
		if got, err := pair[0].Learn(l.Context(), pair[1].Site); err != nil || got != want {
			l.Errorf("%s learns: %v, %v, want %v", pair[0].Name(), got, err, want)
		}
	}
}

// TestServersAreReplaced verifies that the sites still find each other after all of their original
// servers have been replaced.
func TestServersAreReplaced(t *testing.T) {
	t.Run("by their members", func(t *testing.T) {
		t.Parallel()
		l, _ := related(t)
		l.learns(false)
		l.replace(l.north)
		l.replace(l.south)
		l.learns(true)
		l.learns(false)
		if st := l.wants("north", "south"); len(st.Sites[0].Known) != 3 || len(st.Sites[0].Unknown(st.Sites[1].State)) != 0 {
			t.Errorf("status = %+v, want the first site to know all 3 servers of the second", st)
		}
		asked := l.run(sdr.Failover(l.south, sdr.Lost("north")))
		if len(asked) != 1 {
			t.Errorf("asked %q; want len(asked) = 1", asked)
		}
		l.returns(l.north, l.south)
	})
	t.Run("by a start once more", func(t *testing.T) {
		t.Parallel()
		l, _ := related(t)
		l.replace(l.north)
		l.replace(l.south)
		if st := sdr.Query(t.Context(), l.north, l.south); !slices.ContainsFunc(st.Alarms, func(a string) bool { return strings.HasPrefix(a, "north does not know the servers of south at ") }) {
			t.Errorf("status = %+v, want an alarm that north does not know the servers of south", st)
		}
		if asked := l.run(sdr.Start(l.north, l.south)); len(asked) != 0 {
			t.Errorf("nothing is replaced, and it asked %q", asked)
		}
		l.learns(false)
		stopWriting := l.write()
		l.run(sdr.Switchover(l.north, l.south))
		l.wants("south", "north")
		l.has(l.south, stopWriting())
		l.learns(false)
	})
}
