// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package members

import (
	"context"
	"testing"
	"time"
)

// TestRealDCFLeaderReturnsWithUncommittedEntries requires that a former leader discards a write that no follower has received,
// and confirms commits again. If its libdcf deadlocks then, as that of 6.0.2 does, its manager must replace the data.
func TestRealDCFLeaderReturnsWithUncommittedEntries(t *testing.T) {
	g := &lossyGroup{site: newGroup(t)}
	if g.site == nil {
		return
	}
	former := g.wholeGroup()
	g.Table(g.config(former), "t").Close()
	g.Must(g.Tables.Create(g.SQL(former)))
	g.awaitSameRows(former)
	followers := g.Others(former)
	table := g.table(former)
	g.commit(table, 5)

	for _, h := range followers {
		h.Unplug(g.T)
	}
	ctx, cancel := context.WithTimeout(g.Context(), 700*time.Millisecond)
	defer cancel()
	g.lastRow++
	if _, err := table.Insert(ctx, g.lastRow); err == nil {
		g.Fatal("the leader acknowledged a write without its followers, want a timeout")
	}
	g.PowerOff(former)
	table.Close()
	for _, h := range followers {
		h.Plug(g.T)
	}
	g.openAdmin(followers[0])
	next := g.primary(former, 1)
	table = g.table(next)
	defer table.Close()
	g.commit(table, 20)
	g.changes++
	g.Must(g.Tables.Change(g.SQL(next), g.changes))

	g.Boot(former)
	g.awaitSameRows(g.wholeGroup())
	for _, h := range followers {
		if h != next {
			g.PowerOff(h)
		}
	}
	g.commit(table, 5) // the majority now needs the former leader
}
