// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcf

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Votes describes the voting nodes and the quorum of a group. Votes are weighted, so the quorum
// depends on the sum of the weights and not on the number of nodes (elc_stream_get_quorum in
// elc_stream.c).
type Votes struct {
	Voters []Node // the nodes that vote, in the order of the configuration
	Total  int    // the sum of all weights
	Quorum int    // the weight that a decision needs: more than half of Total
}

// Votes returns the voting nodes and the quorum of a stream. openGauss uses [ServerStream].
func (c Config) Votes(stream int) Votes {
	var v Votes
	for _, n := range c.Nodes {
		if n.normal().Stream == stream && n.Role.IsVoter() {
			v.Voters = append(v.Voters, n)
			v.Total += n.Votes()
		}
	}
	v.Quorum = v.Total/2 + 1
	return v
}

// Sum returns the total weight of the voters among the given nodes. A repeated ID counts once.
func (v Votes) Sum(ids ...int) int {
	sum := 0
	for _, n := range v.Voters {
		if slices.Contains(ids, n.ID) {
			sum += n.Votes()
		}
	}
	return sum
}

// IsMajority reports whether these nodes can elect and keep a leader on their own. They need enough
// weight and at least one electable node.
func (v Votes) IsMajority(ids ...int) bool {
	return v.Sum(ids...) >= v.Quorum && slices.ContainsFunc(v.Voters, func(n Node) bool {
		return n.Role.IsElectable() && slices.Contains(ids, n.ID)
	})
}

// CanCommit reports whether a write stored on these nodes is acknowledged. The nodes must reach the
// quorum and include a voter of every majority group (rep_cal_commit_index in rep_leader.c). Groups
// without voters are ignored. The library also ignores such groups and logs a message.
func (v Votes) CanCommit(groups Groups, ids ...int) bool {
	if v.Sum(ids...) < v.Quorum {
		return false
	}
	for _, g := range groups {
		exists, holds := false, false
		for _, n := range v.Voters {
			if n.Group == g {
				exists = true
				holds = holds || slices.Contains(ids, n.ID)
			}
		}
		if exists && !holds {
			return false
		}
	}
	return true
}

// MaxFailures returns how many arbitrary nodes may fail while the rest can still elect a leader. It
// is 1 for three voters of equal weight and 2 for five. The result is lower if one node has a large
// weight, or if loggers take the place of followers. It is -1 if even all nodes together cannot
// elect a leader.
func (v Votes) MaxFailures() int {
	weights := make([]int, 0, len(v.Voters))
	electable := 0
	for _, n := range v.Voters {
		weights = append(weights, n.Votes())
		if n.Role.IsElectable() {
			electable++
		}
	}
	if v.Total < v.Quorum || electable == 0 {
		return -1
	}
	// There are two worst cases: the nodes with the largest weights fail first, so the quorum is
	// lost, or the electable nodes fail first, so no candidate remains.
	slices.Sort(weights)
	slices.Reverse(weights)
	failures, left := 0, v.Total
	for _, w := range weights {
		left -= w
		if left < v.Quorum || failures+1 >= electable {
			break
		}
		failures++
	}
	return failures
}

// Essential returns the IDs of the nodes that are single points of failure for elections. Either
// the other nodes cannot reach the quorum without such a node, or it is the only electable node.
func (v Votes) Essential() []int {
	var ids []int
	for _, n := range v.Voters {
		if !v.IsMajority(v.others(n.ID)...) {
			ids = append(ids, n.ID)
		}
	}
	return ids
}

func (v Votes) others(id int) []int {
	var ids []int
	for _, n := range v.Voters {
		if n.ID != id {
			ids = append(ids, n.ID)
		}
	}
	return ids
}

// MinorityVotes returns the number of votes to use when these survivors are set to [RunMinority].
// It is their total weight, so that all of them together can decide but a subset cannot. It returns
// an error if minority mode does not apply: the survivors are still a majority, none of them can
// lead, or none has a vote.
//
// This number does not prevent the other nodes from electing their own leader, so fence them first.
func (v Votes) MinorityVotes(survivors ...int) (int, error) {
	sum := v.Sum(survivors...)
	names := idList(survivors)
	switch {
	case sum == 0:
		return 0, fmt.Errorf("dcf: cannot use minority mode: none of the surviving nodes %s has a vote", names)
	case v.IsMajority(survivors...):
		return 0, fmt.Errorf("dcf: minority mode is not needed: the surviving nodes %s have %d of %d votes, which is a majority; leave the group in normal mode",
			names, sum, v.Total)
	case !slices.ContainsFunc(v.Voters, func(n Node) bool { return n.Role.IsElectable() && slices.Contains(survivors, n.ID) }):
		return 0, fmt.Errorf("dcf: cannot use minority mode: none of the surviving nodes %s can become leader", names)
	}
	return sum, nil
}

// CheckMinorityVotes validates a vote count for [RunMinority]. The library accepts values from 1 to
// the sum of all weights (elc_stream_set_work_mode in elc_stream.c).
func (v Votes) CheckMinorityVotes(votes int) error {
	if votes < 1 || votes > v.Total {
		return fmt.Errorf("dcf: invalid number of votes for minority mode: %d is not between 1 and %d (the sum of all weights)", votes, v.Total)
	}
	return nil
}

// CanSplit reports whether two disjoint sets of nodes could each reach the given number of votes
// and have a leader at the same time. That can happen if the number is at most half of the votes
// and the other nodes are not fenced.
//
// For example, with three nodes of weight 1, one vote can split the group, and two cannot.
func (v Votes) CanSplit(votes int) bool {
	// Compute every vote total that a subset of the nodes can have. The other nodes hold the
	// remaining votes.
	reach := make([]bool, v.Total+1)
	reach[0] = true
	for _, n := range v.Voters {
		for s := v.Total; s >= n.Votes(); s-- {
			reach[s] = reach[s] || reach[s-n.Votes()]
		}
	}
	for s := votes; s <= v.Total-votes; s++ {
		if s >= 0 && reach[s] {
			return true
		}
	}
	return false
}

// CanBecomePassive returns an error if a node cannot change from FOLLOWER to PASSIVE in a running
// group. The library requires the total weight of the voters to exceed three
// (leader_change_member_nowait in dcf_interface.c).
func (v Votes) CanBecomePassive(id int) error {
	i := slices.IndexFunc(v.Voters, func(n Node) bool { return n.ID == id })
	if i < 0 {
		return fmt.Errorf("dcf: cannot make node %d passive: it is not a voting node", id)
	}
	if v.Voters[i].Role == RoleLogger {
		return fmt.Errorf("dcf: cannot make node %d passive: it is a LOGGER, and only a FOLLOWER can become passive", id)
	}
	if v.Total <= MinVoters {
		return fmt.Errorf("dcf: cannot make node %d passive: the group has only %d votes, but needs more than %d", id, v.Total, MinVoters)
	}
	return nil
}

// Groups lists the groups that must each store a write before it is acknowledged (parameter
// dcf_majority_groups, for example "1,2"). If it is empty, groups are ignored.
type Groups []int

var errListedTwice = errors.New("listed twice")

// ParseGroups parses a comma-separated list of group numbers. Like the library, it rejects spaces,
// empty entries and duplicates.
func ParseGroups(s string) (Groups, error) {
	if s == "" {
		return nil, nil
	}
	var groups Groups
	for word := range strings.SplitSeq(s, ",") {
		n, err := strconv.Atoi(word)
		if err != nil || n < 0 || n > MaxNumber || word[0] == '+' {
			return nil, fmt.Errorf("dcf: parse groups %q: %q is not a number between 0 and %d", s, word, MaxNumber)
		}
		if slices.Contains(groups, n) {
			return nil, fmt.Errorf("dcf: parse groups %q: group %d is %w", s, n, errListedTwice)
		}
		groups = append(groups, n)
	}
	return groups, nil
}

// String returns the list in the parameter's format: "1,2".
func (g Groups) String() string { return join(g, ",") }

func idList(ids []int) string { return "[" + join(ids, " ") + "]" }

func join(ns []int, sep string) string {
	words := make([]string, len(ns))
	for i, n := range ns {
		words[i] = strconv.Itoa(n)
	}
	return strings.Join(words, sep)
}
