// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"slices"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/pair"
)

// pairJudge checks the rules T1 to T4.
type pairJudge struct {
	faults   int       // all but those of the devices
	broken   bool      // the link has failed
	late     bool      // a device has been able to act after its timeout
	flawed   bool      // a device has had a fault other than slowness
	slow     bool      // a device has been too slow to pass its check
	first    *pairHost // the primary when the link failed, if both hosts agreed on that and were armed
	switched [2]bool
}

func (j *pairJudge) noteLink(p *twoHosts) {
	if j.broken != p.linked() {
		return
	}
	j.broken = !j.broken
	if !j.broken {
		return
	}
	j.faults++
	for i := range p.hosts {
		h := &p.hosts[i]
		agreed := h.rank() == pair.RankFirst && h.other.rank() != pair.RankFirst
		if agreed && h.voter.Armed && h.m.machine.State == ha.StatePrimary {
			j.first = h
		}
	}
}

func (j *pairJudge) poweredOff(p *twoHosts, h *pairHost) {
	j.switched[h.m.i] = true
	// In quorum mode, a standby that has lost its stream can win an election as soon as the link is back.
	onlyLinkFailed := j.faults == 1 && j.first != nil && !p.c.judge.byQuorum()
	// A host that is cut off keeps running. It spares its peer only if its own device answers in time.
	if p.kind == devicesCutNetwork && (j.slow || j.flawed) && j.switched[h.other.m.i] {
		return
	}
	switch {
	case j.faults == 0:
		p.c.judge.fail("T3: %s is powered off, although nothing has failed", h.m.name)
	case onlyLinkFailed && !j.late && j.switched[h.other.m.i]:
		p.c.judge.fail("T2: both hosts are powered off after a failure of their link")
	case onlyLinkFailed && !j.flawed && j.first == h:
		p.c.judge.fail("T2: the primary %s is powered off after a failure of the link", h.m.name)
	}
}

// noteFault counts a fault of a manager or a server.
func (p *twoHosts) noteFault() {
	if p != nil {
		p.judge.faults++
	}
}

// checkStores fails if a node that was the only voter runs its own store beside the one that an operator has recovered.
func (p *twoHosts) checkStores() {
	for i := range p.hosts {
		h := &p.hosts[i]
		if !h.superseded() || !h.serves() || h.forked {
			continue
		}
		switch {
		case h.other.serves() && !p.linked():
			p.c.judge.fail("T1: the store node of %s runs alone, although the store was recovered on %s", h.m.name, h.other.m.name)
		case !h.other.serves():
			h.forked = true
		}
	}
}

// noteOutlived is called when a host's "off" has been relied on.
func (h *pairHost) noteOutlived() {
	if db := h.m.db; db.running && db.role == ha.RolePrimary {
		h.outlived = db.term
	}
}

// hasOutlived reports whether a server is still the primary that was only suspended or cut off. Rule T4 applies to it instead of L1.
func (p *twoHosts) hasOutlived(m *member) bool { return p != nil && p.hosts[m.i].outlived == m.db.term }

// acknowledges checks rule T4.
func (p *twoHosts) acknowledges(m *member, row int32) {
	if p == nil {
		return
	}
	j, other := &p.c.judge, p.hosts[m.i].other.m
	replaced := j.top == other && m.db.term < j.topTerm
	if replaced && !slices.ContainsFunc(other.db.log, func(r record) bool { return r.row == row }) {
		j.fail("T4: the server of %s acknowledges a write that %s lacks, which became primary in term %d", m.name, other.name, j.topTerm)
	}
}
