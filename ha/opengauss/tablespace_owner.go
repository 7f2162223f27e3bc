// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsconf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/internal/data/tablespace"
	"github.com/gausskit/gausskit/internal/engine"
)

// upstreamTablespaces also returns the built-in tablespaces, whose location is empty.
const upstreamTablespaces = "SELECT pg_tablespace_location(oid) AS dir, current_setting('" +
	gsconf.NodeParameter + "') AS node FROM pg_tablespace WHERE NOT relative"

// inspectTablespaces finds the tablespaces that a build would change, before the server is stopped. It returns
// ErrForeignData if another instance is known to have files there.
func (rl *relationList) inspectTablespaces(ctx context.Context, up ha.Upstream) (gsdata.Spaces, error) {
	s := gsdata.Spaces{Dirs: slices.Sorted(maps.Keys(rl.dir.OuterTablespaces()))}
	if len(s.Dirs) > 0 {
		rl.listRelations(ctx)
	}
	s.Own, s.Nodes = rl.listed, []string{gsconf.NodeNameIn(rl.conf.Path()), rl.managed.parameters()[gsconf.NodeParameter]}
	rows, err := rl.peers.queryUpstream(ctx, up, upstreamTablespaces)
	switch {
	case errors.Is(err, errNoPassword), refusesSession(err), isStatementError(err): // a build needs no session
		s.Unlisted = err
	case err != nil:
		return s, fmt.Errorf("cannot list the tablespaces of upstream %s: %w", up.Member, err)
	}
	for _, row := range rows {
		if dir := filepath.Clean(row.Field("dir")); filepath.IsAbs(dir) && !engine.Within(rl.cfg.DataDir, dir) && !slices.Contains(s.Dirs, dir) {
			s.Dirs = append(s.Dirs, dir)
		}
		s.Nodes = append(s.Nodes, row.Field("node"))
	}
	s.Nodes = slices.DeleteFunc(s.Nodes, func(node string) bool { return node == "" })
	for _, dir := range s.Dirs {
		for _, user := range tablespace.Sharers(dir, rl.cfg.DataDir, rl.cfg.RunDir) {
			if slices.Contains(s.Nodes, gsconf.NodeNameIn(filepath.Join(user.Path, gsdata.ConfFile))) {
				return s, fmt.Errorf("%w: a build would replace the tablespace in %s, but on this host that directory is in use by the server in %s",
					ErrForeignData, dir, user.DataDir)
			}
		}
	}
	return s, nil
}

// sharedTablespace returns the text of the alarm about a tablespace that another instance uses, or "". Each node name
// has its own subdirectory.
func (mo *monitor) sharedTablespace() string {
	return mo.sharing.Check(tablespace.Instance{
		DataDir: mo.cfg.DataDir, RunDir: mo.cfg.RunDir, Owner: mo.dir.Owner, Spaces: slices.Sorted(maps.Keys(mo.dir.OuterTablespaces())),
		Collides: func(s tablespace.Server) bool {
			name := gsconf.NodeNameIn(filepath.Join(s.Path, gsdata.ConfFile))
			return name != "" && name == gsconf.NodeNameIn(mo.conf.Path())
		},
	})
}

// checkListed returns an error if a full build would empty directories that are unknown, because the upstream
// has refused the login. The build proceeds if it was requested, or if a working login would not list them either.
func (rl *relationList) checkListed(spec ha.RejoinSpec, s gsdata.Spaces) error {
	if s.Unlisted == nil {
		return nil
	}
	if spec.Copy || !refusesSession(s.Unlisted) {
		rl.log.Warn("cannot list the upstream's tablespaces, so the build does not check their directories for the files of other instances", zap.Error(s.Unlisted))
		return nil
	}
	return fmt.Errorf("cannot list the tablespaces of upstream %s, whose directories a full build would empty on this host: %w", spec.Upstream.Member, s.Unlisted)
}

// ownRelations returns the tablespace and file node of the current database's relations; see tablespace.Relations.
// Relations in segment storage (relbucket) share the files 1 to 5.
const ownRelations = `SELECT CASE space WHEN 0 THEN dattablespace ELSE space END AS space, node FROM (
	SELECT reltablespace AS space, pg_relation_filenode(oid)::bigint AS node FROM pg_class
	UNION ALL SELECT reltablespace, relfilenode::bigint FROM pg_partition
	UNION ALL SELECT space, n FROM generate_series(1, 5) n, (
		SELECT reltablespace AS space FROM pg_class WHERE coalesce(relbucket, 0) <> 0
		UNION SELECT p.reltablespace FROM pg_partition p LEFT JOIN pg_partition parent ON parent.oid = p.parentid
		JOIN pg_class c ON c.oid = coalesce(parent.parentid, p.parentid) WHERE coalesce(c.relbucket, 0) <> 0) segments
) files, pg_database WHERE datname = current_database() AND node <> 0 AND CASE space WHEN 0 THEN dattablespace ELSE space END NOT IN (1663, 1664)`

// listRelations records which files in the tablespaces belong to this member. If the server cannot be queried, the list
// of an earlier attempt remains. Files that are not listed are moved aside instead of deleted.
func (rl *relationList) listRelations(ctx context.Context) {
	query := func(database, sql string) ([]Row, error) {
		ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
		defer cancel()
		all, err := rl.own.askDatabase(ctx, database, sql)
		return slices.Concat(all...), err
	}
	databases, err := query("postgres", "SELECT oid, datname, dattablespace FROM pg_database WHERE datallowconn")
	if err == nil {
		rl.listed = tablespace.Relations{}
	}
	for _, db := range databases {
		relations, failure := query(db.Field("datname"), ownRelations)
		rl.listed.Add(db.Field("dattablespace"), db.Field("oid"), "")
		for _, r := range relations {
			rl.listed.Add(r.Field("space"), db.Field("oid"), r.Field("node"))
		}
		err = errors.Join(err, failure)
	}
	if err != nil {
		rl.log.Info("cannot list all relations of this member", zap.Error(err))
	}
}

// forget is called when the data has been replaced.
func (rl *relationList) forget() { rl.listed = nil }
