// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/format/guc"
	"github.com/gausskit/gausskit/sdr"
)

// A primary waits for its synchronous list even if it is the only server of its site, and the other site never counts
// toward that list. It also sends the other site only the WAL that the list has confirmed, and none if the list is empty
// (SyncRepGetSyncRecPtr in syncrep.cpp, and its call in XLogSendPhysical).

// syncSettings are the parameters that determine which standbys a primary needs.
type syncSettings struct {
	commit        string // synchronous_commit
	mostAvailable bool   // most_available_sync
	names         string // synchronous_standby_names
}

// lacks says why so many standbys are too few, or returns "".
func (y *syncSettings) lacks(standbys int) string {
	if needed := guc.AwaitedStandbys(y.names); !y.mostAvailable && standbys < needed {
		return fmt.Sprintf("%s = '%s' needs %d of the site's own standbys, %d can confirm, and most_available_sync is off", syncNames, y.names, needed, standbys)
	}
	return ""
}

// blocks is like lacks, but only if commits wait for standbys.
func (y *syncSettings) blocks(standbys int) string {
	if y.commit == "off" || y.commit == "local" {
		return ""
	}
	return y.lacks(standbys)
}

// withholds says why a primary with so many standbys sends no WAL to another site, or returns "".
func (y *syncSettings) withholds(standbys int) string {
	if y.names == "" {
		return syncNames + " is empty"
	}
	return y.lacks(standbys)
}

// matching counts the standbys that the list names. A standby whose name is unknown ("") counts.
func (y *syncSettings) matching(standbys []string) (n int) {
	groups, _ := guc.StandbyGroups(y.names) // the server has accepted the value
	for _, g := range groups {
		listed := 0
		for _, name := range standbys {
			if name == "" || slices.ContainsFunc(g.Names, func(entry string) bool { return entry == "*" || strings.EqualFold(entry, name) }) {
				listed++
			}
		}
		n += min(listed, g.Needed)
	}
	return n
}

// noteCommits adds why the site's primary cannot commit or send WAL, or why its main standby could not commit as a primary.
func noteCommits(st *sdr.State, all []server) {
	for _, v := range all {
		switch {
		case v.sync == nil:
		case v.role == roleMain:
			if why := v.sync.blocks(len(futureStandbys(all, v.node))); why != "" {
				st.Blocked = fmt.Sprintf("after a promotion, commits on %s would be blocked: %s", v.node.Name, why)
			}
		case v.role == rolePrimary && v.sync.blocks(v.confirming) != "": // a server in the role Normal waits for no standby
			st.Blocked = fmt.Sprintf("commits on %s are blocked: %s", v.node.Name, v.sync.blocks(v.confirming))
		case v.isWritable() && st.Role == sdr.RolePrimary && v.sync.withholds(v.confirming) != "":
			st.Open = append(st.Open, fmt.Sprintf("%s sends no WAL to %s: %s", v.node.Name, st.Partner, v.sync.withholds(v.confirming)))
		}
	}
	if st.Blocked != "" {
		st.Open = append(st.Open, st.Blocked)
	}
}

// futureStandbys returns the nodes that would stream from a primary; see followerMode. A promotion starts stopped servers.
func futureStandbys(all []server, primary *Node) []*Node {
	var direct, cascades []*Node
	for _, v := range all {
		switch {
		case v.node == primary, v.err != nil:
		case v.node.Cascade:
			cascades = append(cascades, v.node)
		default:
			direct = append(direct, v.node)
		}
	}
	if direct == nil {
		return cascades
	}
	return direct
}

// canLead says why the site's primary, or its main standby as a primary, could not commit or send WAL to the other site.
func (s streaming) canLead(ctx context.Context) (string, error) {
	all := s.servers(ctx)
	i := slices.IndexFunc(all, func(v server) bool { return v.isWritable() || v.role == roleMain })
	if i < 0 || all[i].sync == nil {
		return "", nil // other checks report a site without such a server
	}
	leader, standbys := all[i], all[i].confirming
	if leader.role == roleMain {
		var names []string
		for _, n := range futureStandbys(all, leader.node) {
			text, err := s.configuration(ctx, n)
			if err != nil {
				return "", err
			}
			name := ""
			if set := settingIn(text, "application_name"); set != nil {
				name = *set
			}
			names = append(names, name)
		}
		standbys = leader.sync.matching(names)
	}
	why := leader.sync.withholds(standbys)
	if why == "" {
		return "", nil
	}
	return fmt.Sprintf("as the primary, %s needs a synchronous list that it can satisfy, in order to commit and to send WAL to the other site: %s; "+
		"without a standby, use %s = '*' and most_available_sync = on", leader.node.Name, why, syncNames), nil
}
