// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package hasite_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/sdr"
)

// abandon stops a member's manager immediately and leaves its server running.
func (l *lab) abandon(c *cluster, name ha.MemberID) {
	ended, cancel := context.WithCancel(context.Background())
	cancel()
	_ = c.nodes[slices.Index(c.names, name)].Close(ended) // Close returns an error because the shutdown is not graceful
}

// TestFailoverOfHalfASite verifies that the reachable members of the old site are fenced. The task
// must list the unreachable members before it changes anything, and those members must be rejected
// when they come back.
func TestFailoverOfHalfASite(t *testing.T) {
	t.Run("the primary's machine is lost", func(t *testing.T) {
		t.Parallel()
		l, primary := related(t)
		l.abandon(l.north, primary)
		l.servers.Server(primary).Kill()
		asked := l.run(sdr.Failover(l.south, l.north))
		if len(asked) != 1 || !strings.Contains(asked[0], "south lacked") {
			t.Errorf("asked %q; want len(asked) = 1 and the text \"south lacked\"", asked)
		}
		if l.writable(l.north) || !l.writable(l.south) {
			t.Error("the wrong site accepts writes")
		}
		l.again(l.north, primary)
		l.returns(l.north, l.south)
	})
	t.Run("only the primary is left", func(t *testing.T) {
		t.Parallel()
		l, primary := related(t)
		for _, name := range l.north.names {
			if name != primary {
				l.abandon(l.north, name)
				l.servers.Server(name).Kill()
			}
		}
		l.run(sdr.Failover(l.south, l.north))
		if l.writable(l.north) || !l.writable(l.south) {
			t.Error("the wrong site accepts writes")
		}
		for _, name := range l.north.names {
			if name != primary {
				l.again(l.north, name)
			}
		}
		l.returns(l.north, l.south)
	})
	t.Run("the primary's server runs without its manager", func(t *testing.T) {
		t.Parallel()
		l, primary := related(t)
		l.abandon(l.north, primary)
		if err := l.servers.Server(primary).Twin().Start(t.Context(), ha.StartSpec{Mode: ha.StartPrimary}); err != nil {
			t.Fatal(err) // this start simulates an operator, or a service unit that was not disabled
		}
		task, err := sdr.Failover(l.south, l.north)
		if err != nil {
			t.Fatal(err)
		}
		r := task.Runner()
		r.Poll = 20 * time.Millisecond
		asked := ""
		r.Confirm = func(_ context.Context, q string) (bool, error) { asked += q; return true, nil }
		for l.seen(l.north, primary) { // the member's failure is not detected until its session expires
			<-time.After(10 * time.Millisecond)
		}
		if err := r.Run(t.Context()); err == nil || !strings.Contains(err.Error(), "was not fenced; stop it manually") {
			t.Errorf("with a server that writes on: %v", err)
		}
		if !strings.Contains(asked, "the state of "+string(primary)) {
			t.Errorf("asked %q; want a question about the state of the primary", asked)
		}
		if l.writable(l.south) {
			t.Error("there are two databases")
		}
		l.servers.Server(primary).Kill()
		l.run(sdr.Failover(l.south, l.north))
		l.again(l.north, primary)
		l.returns(l.north, l.south)
	})
	t.Run("the primary is not seen, and believes in itself", func(t *testing.T) {
		t.Parallel()
		l, primary := related(t)
		asked := l.run(sdr.Failover(l.south, sdr.Lost("north")))
		if len(asked) != 1 || !strings.Contains(asked[0], "two databases") {
			t.Errorf("asked %q; want len(asked) = 1 and the text \"two databases\"", asked)
		}
		l.returns(l.north, l.south)
		if l.servers.Server(primary).Writable() {
			t.Error("the old primary accepts writes")
		}
	})
}

func (l *lab) seen(c *cluster, name ha.MemberID) bool {
	st, err := c.admin.Status(l.Context())
	return err == nil && slices.ContainsFunc(st.Members, func(m ha.MemberReport) bool { return m.Name == name && m.Alive })
}
