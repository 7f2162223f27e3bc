// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/omsite/internal/scripts"
)

// A server keeps a tablespace in the directory PG_9.2_<catalog version>_<pgxc_node_name>, and OM derives
// that name from the size of the cluster. If the source of a build has another name, a full build
// leaves relative tablespaces in a directory that the server does not use, and an incremental build
// deletes the target's files. Both report success.

const nodeNameParameter = "pgxc_node_name"

// takeNodeName gives a server the node name of the other site's primary, if there are tablespaces. The
// name belongs to the copied data, so it is not restored when the relation ends.
func (s streaming) takeNodeName(ctx context.Context, n *Node, other sdr.Site) error {
	source, ok := other.(*Site)
	if !ok {
		return nil // see checkTablespaces
	}
	primary, err := source.primary(ctx)
	if err != nil {
		return err
	}
	r, err := source.shell(ctx, primary, nil, scripts.AnyTablespace, primary.Dir)
	if err != nil || len(r.Stdout) == 0 {
		return err
	}
	want, err := source.queryValue(ctx, primary, "select 'gk', current_setting('"+nodeNameParameter+"');")
	if err != nil {
		return err
	}
	text, err := s.configuration(ctx, n)
	own := settingIn(text, nodeNameParameter)
	if err != nil || same(own, &want) {
		return err
	}
	changes := map[string]*string{nodeNameParameter: &want}
	if name := settingIn(text, "application_name"); own != nil && (name == nil || *name == "") {
		changes["application_name"] = own // otherwise the node name would name the slots of all servers
	}
	return s.set(ctx, n, nil, changes)
}

// CheckAccess returns an error if this site could not receive a copy of the other site's primary, because a node cannot
// create the directory of a tablespace. A build would notice that only after it has deleted the data. CheckAccess
// changes nothing, and checks nothing unless the other site is a [Site] with a primary and local storage.
func (s *Site) CheckAccess(ctx context.Context, other sdr.Site) error {
	source, ok := other.(*Site)
	if !ok || s.c.Storage != "" {
		return nil
	}
	all := source.servers(ctx)
	i := slices.IndexFunc(all, server.isWritable)
	if i < 0 {
		return nil
	}
	r, err := source.shell(ctx, all[i].node, nil, scripts.ListLocations, all[i].node.Dir)
	if err != nil || len(r.Stdout) == 0 {
		return err
	}
	dirs := outputLines(r.Stdout)
	return s.onEach(ctx, func(ctx context.Context, n *Node) error {
		r, err := s.shell(ctx, n, nil, scripts.ListUnwritable, dirs...)
		if err != nil || len(r.Stdout) == 0 {
			return err
		}
		return fmt.Errorf("%s of %s cannot create or write to the directory of a tablespace of %s: %s; create it for the cluster's user",
			n.Name, s.c.Name, source.c.Name, strings.Join(outputLines(r.Stdout), ", "))
	})
}

func outputLines(out []byte) []string {
	return strings.Split(strings.TrimSuffix(string(out), "\n"), "\n")
}

// checkTablespaces returns an error if a build has left a tablespace under another node name.
func (s streaming) checkTablespaces(ctx context.Context, n *Node) error {
	r, err := s.shell(ctx, n, nil, scripts.ListTablespaces, n.Dir)
	if err != nil || len(r.Stdout) == 0 {
		return err
	}
	text, err := s.configuration(ctx, n)
	if err != nil {
		return err
	}
	own := settingIn(text, nodeNameParameter)
	for dir := range strings.Lines(string(r.Stdout)) {
		const before = 3 // PG, the version and the catalog version
		dir = strings.TrimSuffix(dir, "\n")
		if parts := strings.SplitN(path.Base(dir), "_", before+1); len(parts) > before && !same(own, &parts[before]) {
			return fmt.Errorf("%s: the server would not find the tablespace in %s: set %s = '%s' on all servers of %s",
				n.Name, dir, nodeNameParameter, parts[before], s.c.Name)
		}
	}
	return nil
}
