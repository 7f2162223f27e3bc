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

// MaxWait is how long a manager holds a request whose If-None-Match header matches its report.
const MaxWait = 2 * time.Second

// Report is a manager's view of where clients should connect.
type Report struct {
	Cluster string `json:"cluster"`
	Member  string `json:"member"`
	// SystemID identifies the database. The terms of different databases are unrelated.
	SystemID string `json:"systemId,omitempty"`
	// Term is the latest term that the manager knows, or 0 until it has read the store.
	Term uint64 `json:"term"`
	// Holder is the member that was elected for that term.
	Holder string `json:"holder,omitempty"`
	// Promoted is true from the holder's promotion until it hands over.
	Promoted bool `json:"promoted,omitempty"`
	// Primary is true if this member accepts writes. A report with a higher term overrides it.
	Primary bool `json:"primary,omitempty"`
	// Replica is true if this member passes the /replica check with the request's parameters.
	Replica bool `json:"replica,omitempty"`
}

// peer is what a router knows about one member.
type peer struct {
	Member
	report  Report
	problem string // why the last request failed; the report is then out of date
	claim   uint64 // increases with the time at which the member was first seen as primary
	asked   bool   // the first request has finished
}

func (p peer) live() bool { return p.asked && p.problem == "" }

// none is the index of no member.
const none = -1

// choice is the outcome of all reports.
type choice struct {
	term     uint64
	holder   int   // the member whose connections for writes stay open
	ready    bool  // the holder accepts new connections for writes
	standbys []int // the members that serve reads
	problem  string
}

// choose decides where connections go. It is a pure function.
func choose(peers []peer, before choice) choice {
	reports, err := related(peers)
	if err != nil {
		return choice{term: before.term, holder: before.holder, problem: err.Error()}
	}
	c := choice{holder: none}
	var latest Report
	for i, r := range reports {
		if r.Term > c.term || (r.Term == c.term && peers[i].live() && r.Promoted) {
			c.term, latest = r.Term, r
		}
		if r.Replica && peers[i].live() {
			c.standbys = append(c.standbys, i)
		}
	}
	// A DCF group elects its leader without the store, so two members can claim the same term.
	for i, r := range reports {
		if r.Primary && r.Term == c.term && (c.holder == none || peers[i].claim > peers[c.holder].claim) {
			c.holder, c.ready = i, true
		}
	}
	if c.ready {
		return c
	}
	switch c.holder = indexOf(peers, latest.Holder); {
	case c.holder == none:
	case peers[c.holder].live():
		c.ready = reports[c.holder].Primary
	default: // a server keeps running while its manager is replaced
		c.ready = latest.Promoted && peers[c.holder].asked
	}
	if !c.ready {
		c.problem = describe(peers, latest, c.holder)
	}
	return c
}

// related returns the reports of all peers, with those cleared that are left over from a database
// that no longer runs. It fails if the reachable members belong to different clusters.
func related(peers []peer) ([]Report, error) {
	var first peer
	if i := slices.IndexFunc(peers, func(p peer) bool { return p.live() && p.report.SystemID != "" }); i != none {
		first = peers[i]
	}
	differ := func(a, b string) bool { return a != "" && b != "" && a != b }
	reports := make([]Report, len(peers))
	for i, p := range peers {
		switch a, b := first.report, p.report; {
		case !differ(a.Cluster, b.Cluster) && !differ(a.SystemID, b.SystemID):
			reports[i] = b
		case p.live():
			return nil, fmt.Errorf("%s and %s belong to different clusters (%q with system ID %q, and %q with %q)",
				first.Address, p.Address, a.Cluster, a.SystemID, b.Cluster, b.SystemID)
		}
	}
	return reports, nil
}

// indexOf finds a member by name. If only one manager has never responded, the name must be its.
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
