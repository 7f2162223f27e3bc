// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"context"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// sourceIsFound checks that querying another cluster returns the role and WAL position of each
// server that responds, and omits the others.
func sourceIsFound(l *lab) {
	primary, standby := l.pair()
	finder, ok := standby.Engine().(ha.SourceFinder)
	if !ok {
		l.Skip("the engine does not implement ha.SourceFinder")
	}
	at := []string{primary.Upstream().Address, standby.Upstream().Address}
	find := func() map[string]ha.Peer {
		ctx, cancel := context.WithTimeout(l.ctx, 4*time.Second)
		defer cancel()
		peers, err := finder.FindSource(ctx, at)
		l.must("find source", err)
		found := map[string]ha.Peer{}
		for _, p := range peers {
			found[p.Address] = p
		}
		return found
	}
	l.write(primary, "before the look")
	seen := l.observe(primary)
	found := find()
	if p := found[at[0]]; !p.Writable || p.SystemID != seen.SystemID || p.Timeline != seen.Timeline || p.LSN < seen.LSN {
		l.Errorf("the primary was reported as %+v, but its actual state is %+v", p, seen)
	}
	if s := found[at[1]]; s.Address == "" || s.Writable || s.SystemID != seen.SystemID || s.Upstream != at[0] {
		l.Errorf("unexpected state reported for the standby: %+v", s)
	}
	l.must("freeze", primary.Freeze())
	if found = find(); found[at[0]].Address != "" || found[at[1]].Address == "" {
		l.Errorf("unexpected result while the primary is frozen: %+v", found)
	}
	l.must("thaw", primary.Thaw())
	l.must("stop", primary.Engine().Stop(l.ctx, ha.StopFast))
	if found = find(); found[at[0]].Address != "" {
		l.Errorf("unexpected state reported for a stopped server: %+v", found[at[0]])
	}
}
