// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package route

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Path is the HTTP path at which a manager serves its [Report].
const Path = "/route"

// MaxWait is the long-polling timeout. If a request's If-None-Match header matches the current
// report, the manager waits up to this long for a change before it responds.
const MaxWait = 2 * time.Second

// Report is a manager's view of where clients should connect.
type Report struct {
	Cluster string `json:"cluster"`
	Member  string `json:"member"`
	// SystemID identifies the database. The terms of different databases are unrelated.
	SystemID string `json:"systemId,omitempty"`
	// Term is the latest term that the manager knows, or 0 until it has read the store.
	Term uint64 `json:"term"`
	// Holder is the member that was elected for the term in Report.Term.
	Holder string `json:"holder,omitempty"`
	// Promoted is true if the elected member (Holder) has been promoted and has not yet handed over
	// to another member.
	Promoted bool `json:"promoted,omitempty"`
	// Primary is true if this member accepts writes. A report with a higher term overrides it.
	Primary bool `json:"primary,omitempty"`
	// Replica is true if this member passes the /replica check with the request's parameters.
	Replica bool `json:"replica,omitempty"`
	// Change is set while this member announces a planned change.
	Change Change `json:"change,omitzero"`
}

// peer is what a router knows about one member.
type peer struct {
	Member
	report  Report
	problem string // why the last request failed; the report is then out of date
	claim   uint64 // sequence number assigned when the member was first seen as primary
	asked   bool   // the first request has finished
}

func (p peer) live() bool { return p.asked && p.problem == "" }

// none is the index value that means "no member".
const none = -1

// choice is the routing decision derived from the reports of all managers.
type choice struct {
	term     uint64
	holder   int   // the member to which existing write connections may stay open
	ready    bool  // the holder accepts new connections for writes
	standbys []int // the members that serve reads
	problem  string
}

// choose decides where connections go. It is a pure function.
func choose(peers []peer) choice {
	if problem := mixed(peers); problem != "" {
		return choice{holder: none, problem: problem}
	}
	c := choice{holder: none}
	var latest Report
	for i, p := range peers {
		r := p.report
		if r.Term > c.term || (r.Term == c.term && p.live() && r.Promoted) {
			c.term, latest = r.Term, r
		}
		if r.Replica && p.live() {
			c.standbys = append(c.standbys, i)
		}
	}
	// A DCF group elects its leader without the store, so two members can claim the same term.
	for i, p := range peers {
		if p.report.Primary && p.report.Term == c.term && (c.holder == none || p.claim > peers[c.holder].claim) {
			c.holder, c.ready = i, true
		}
	}
	if c.ready {
		return c
	}
	c.holder = indexOf(peers, latest.Holder)
	switch {
	case c.holder == none:
	case peers[c.holder].live():
		c.ready = peers[c.holder].report.Primary
	default: // the manager is unreachable, but may only be restarting while its server keeps running
		c.ready = latest.Promoted && peers[c.holder].asked
	}
	if !c.ready {
		c.problem = describe(peers, latest, c.holder)
	}
	return c
}

// unrelated reports whether two reports are known to be about different databases.
func unrelated(a, b Report) bool {
	differ := func(a, b string) bool { return a != "" && b != "" && a != b }
	return differ(a.Cluster, b.Cluster) || differ(a.SystemID, b.SystemID)
}

// mixed checks that all members belong to the same cluster. It returns a message naming two that do
// not, or "" if there is no mismatch.
func mixed(peers []peer) string {
	for i, a := range peers {
		for _, b := range peers[i+1:] {
			if unrelated(a.report, b.report) {
				return fmt.Sprintf("%s and %s belong to different clusters (%q with system ID %q, and %q with %q)",
					a.Address, b.Address, a.report.Cluster, a.report.SystemID, b.report.Cluster, b.report.SystemID)
			}
		}
	}
	return ""
}

// indexOf finds a member by name. Names are learned from the managers' reports. If the name is
// unknown and exactly one manager has not responded yet, that manager is assumed to be the match.
func indexOf(peers []peer, name string) int {
	if name == "" {
		return none
	}
	var unnamed []int
	for i, p := range peers {
		switch p.report.Member {
		case name:
			return i
		case "":
			unnamed = append(unnamed, i)
		}
	}
	if len(unnamed) == 1 {
		return unnamed[0]
	}
	return none
}

// describe explains why there is no primary.
func describe(peers []peer, latest Report, holder int) string {
	var reasons []string
	switch {
	case holder != none:
		reasons = append(reasons, fmt.Sprintf("%q, the primary of term %d, does not accept writes", latest.Holder, latest.Term))
	case latest.Holder != "":
		reasons = append(reasons, fmt.Sprintf("%q, the primary of term %d, is not among the configured members that responded", latest.Holder, latest.Term))
	case slices.ContainsFunc(peers, peer.live):
		reasons = append(reasons, "no manager reports a primary")
	}
	return strings.Join(append(reasons, unreachable(peers)...), "; ")
}

// unreachable describes the managers that do not respond.
func unreachable(peers []peer) (reasons []string) {
	for _, p := range peers {
		switch {
		case !p.asked:
			reasons = append(reasons, fmt.Sprintf("manager %s has not responded yet", p.Manager))
		case p.problem != "":
			reasons = append(reasons, fmt.Sprintf("manager %s: %s", p.Manager, p.problem))
		}
	}
	return reasons
}
