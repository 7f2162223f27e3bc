// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"slices"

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
	return all, down
}
