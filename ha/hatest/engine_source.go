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
	p := found[at[0]]
	l.expect("the Peer of the primary", fieldIs("Writable", p.Writable, true), fieldIs("SystemID", p.SystemID, seen.SystemID),
		fieldIs("Timeline", p.Timeline, seen.Timeline), fieldAtLeast("LSN", p.LSN, seen.LSN))
	s := found[at[1]]
	l.expect("the Peer of the standby", fieldIsNot("Address", s.Address, ""), fieldIs("Writable", s.Writable, false),
		fieldIs("SystemID", s.SystemID, seen.SystemID), fieldIs("Upstream", s.Upstream, at[0]))
	l.must("freeze", primary.Freeze())
	if found = find(); found[at[0]].Address != "" || found[at[1]].Address == "" {
		l.Errorf("FindSource while the primary is frozen = %+v, want only the standby", found)
	}
	l.must("thaw", primary.Thaw())
	l.must("stop", primary.Engine().Stop(l.ctx, ha.StopFast))
	if found = find(); found[at[0]].Address != "" {
		l.Errorf("FindSource returned %+v for a stopped server, want no Peer", found[at[0]])
	}
}
