// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
)

// storeVoters returns the voters that a store node knows, and those that are down. A voter that has only just failed
// counts as down if its manager is gone too, so that one slow response does not change the forecast. A node that is not
// healthy knows nothing, and the store does not depend on it.
func storeVoters(node control.Node, lasting bool, members []ha.MemberReport) (all, down []ha.MemberID) {
	if !node.Healthy {
		return nil, nil
	}
	for _, voter := range node.Members {
		if voter.Learner {
			continue
		}
		name := ha.MemberID(voter.Name)
		all = append(all, name)
		gone := slices.ContainsFunc(members, func(m ha.MemberReport) bool { return m.Name == name && !m.Alive })
		if slices.Contains(node.Failing, voter.Name) && (lasting || gone) {
			down = append(down, name)
		}
	}
	if lasting {
		down = append(down, droppedVoters(node, members)...)
	}
	return all, down
}

// droppedVoters returns the peers that have not regained their vote after a recovery, in a store that needs it. An absent
// peer with a database is omitted, because its own record shows that it is down.
func droppedVoters(node control.Node, members []ha.MemberReport) (names []ha.MemberID) {
	const enough = 3 // with fewer voters, the store survives no loss of a host
	voters := slices.DeleteFunc(slices.Clone(node.Members), func(m control.Member) bool { return m.Learner })
	if node.Epoch == 0 || len(voters) >= enough || len(members) == 0 {
		return nil
	}
	for _, peer := range node.Peers {
		name := ha.MemberID(peer.Name)
		i := slices.IndexFunc(node.Members, func(m control.Member) bool { return m.Name == peer.Name })
		learns := i >= 0 && node.Members[i].Learner
		absentWitness := i < 0 && !slices.ContainsFunc(members, func(m ha.MemberReport) bool { return m.Name == name })
		if learns || absentWitness {
			names = append(names, name)
		}
	}
	return names
}

// storeWarning returns the problems of the store, or "" if it has none or the node is not healthy.
func storeWarning(node control.Node, members []ha.MemberReport) string {
	if !node.Healthy {
		return ""
	}
	problems := slices.Clone(node.Warnings)
	for _, name := range droppedVoters(node, members) {
		problems = append(problems, fmt.Sprintf("store node %s has not regained its vote since the store was recovered, although store.embedded.peers lists it", name))
	}
	return strings.Join(problems, "; ")
}
