// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package decide

import (
	"errors"
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
)

// RecoveryNode returns the node on which to rebuild a store that has no leader since members got new addresses.
// nodes are the answers at those addresses. The store is rebuilt only if all of its members are among them,
// because any other could still belong to a majority.
func RecoveryNode(nodes []control.Node, moved int) (*control.Node, error) {
	report := control.Assess(nodes)
	newest := report.Newest()
	for _, n := range nodes {
		switch {
		case n.Role == control.RoleUnreachable:
			return nil, fmt.Errorf("%s does not answer", n.Name)
		case slices.ContainsFunc(nodes, func(other control.Node) bool { return !slices.Contains(n.Peers, other.Peer) }):
			return nil, fmt.Errorf("%s does not have the new addresses yet", n.Name)
		case n.HasData && n.Epoch != newest.Epoch:
			return nil, fmt.Errorf("%s has yet to join the rebuilt store", n.Name)
		}
	}
	if newest == nil || report.Leader != "" || 2*moved < len(nodes) {
		return nil, errors.New("the members can form the store by themselves")
	}
	for _, m := range newest.Members {
		if report.Node(m.Name) == nil {
			return nil, fmt.Errorf("the volume claim of %s is missing", m.Name)
		}
	}
	return newest, nil
}
