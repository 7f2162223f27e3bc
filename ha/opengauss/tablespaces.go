// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsconf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsproc"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// A server stores a tablespace in a directory named PG_9.2_<catalog version>_<pgxc_node_name>. If
// the source and target of a build have different node names, an incremental build deletes the
// target's tablespace files (pg_rewind: filemap.cpp). A full build renames the directory, but only
// if the build uses a connection string or copies from another cluster (backup.cpp:
// replace_node_name, RenameTblspcDir).

// compareNodeNames returns an error unless the upstream is known to have the same pgxc_node_name as
// this member.
func (rl *relationList) compareNodeNames(ctx context.Context, up ha.Upstream) error {
	f, err := rl.conf.Open()
	if err != nil {
		return err
	}
	own, _ := f.Get(gsconf.NodeParameter)
	name := own.Value
	stored, err := rl.dir.TablespaceNodeName()
	if err != nil {
		return err
	}
	if stored != "" && stored != name {
		return fmt.Errorf("its %s changes from %s to %s", gsconf.NodeParameter, stored, name)
	}
	if configured, ok := rl.managed.parameters()[gsconf.NodeParameter]; ok && configured != name {
		return fmt.Errorf("its %s changes from %s to %s", gsconf.NodeParameter, name, configured)
	}
	rows, err := rl.peers.queryUpstream(ctx, up, "SHOW "+gsconf.NodeParameter)
	switch {
	case err != nil:
		return fmt.Errorf("the upstream's %s is unknown: %w", gsconf.NodeParameter, err)
	case rows[0][0].Value != name:
		return fmt.Errorf("its %s is %s, but the upstream's is %s", gsconf.NodeParameter, name, rows[0][0].Value)
	}
	return nil
}

// checkRewindable returns an error if an incremental build could lose the files of tablespaces.
func (rl *relationList) checkRewindable(ctx context.Context, up ha.Upstream) error {
	if !rl.dir.HasTablespaces() {
		// This member may have dropped a tablespace after its WAL diverged. If the query fails, the
		// check for missing files covers that case.
		const builtIn = 2
		if rows, _ := rl.peers.queryUpstream(ctx, up, "SELECT oid FROM pg_tablespace"); len(rows) <= builtIn {
			return nil
		}
	}
	if err := rl.compareNodeNames(ctx, up); err != nil {
		return fmt.Errorf("a rewind could empty its tablespaces: %w", err)
	}
	return nil
}

// fileCheck periodically looks for relations whose tablespace files are missing.
type fileCheck struct {
	dir        *gsdata.Dir
	own        *logins
	log        *zap.Logger
	background context.Context
	workers    *sync.WaitGroup

	mu      sync.Mutex
	pid     int // PID of the server for which the check is scheduled
	next    time.Time
	running bool
}

// observe reports missing files, and starts a check in the background if one is due.
func (fc *fileCheck) observe(pid int, o *ha.Observation) {
	const interval, retry, timeout = 10 * time.Minute, 10 * time.Second, 5 * time.Minute
	text, marked, err := fc.dir.ReadMarker(gsdata.MissingMarker)
	if err != nil { // the next check replaces or removes the marker
		text = "tablespace files may be missing: " + err.Error()
	}
	if marked {
		o.Warnings = o.Warnings.With(ha.AlarmFilesMissing, text)
		if !o.Writable && o.Unfit == "" {
			o.Unfit = "files of its tablespaces are missing"
		}
	}
	fc.mu.Lock()
	defer fc.mu.Unlock()
	if due := fc.pid != pid || time.Now().After(fc.next); !due || fc.running || fc.background.Err() != nil {
		return
	}
	fc.pid, fc.next = pid, time.Now().Add(retry)
	if !marked && !fc.dir.HasTablespaces() {
		return
	}
	fc.running = true
	fc.workers.Go(func() {
		ctx, cancel := context.WithTimeout(fc.background, timeout)
		defer cancel()
		complete, err := fc.run(ctx, pid)
		if err != nil {
			fc.log.Info("cannot check the files of the tablespaces; will retry", zap.Error(err))
		}
		fc.mu.Lock()
		defer fc.mu.Unlock()
		fc.running, fc.next = false, time.Now().Add(retry)
		if complete {
			fc.next = time.Now().Add(interval)
		}
	})
}

// run updates gsdata.MissingMarker. A file counts as missing only if two passes agree,
// because a relation can be dropped or rewritten during a pass.
func (fc *fileCheck) run(ctx context.Context, pid int) (complete bool, err error) {
	const between, maxNamed = 2 * time.Second, 3
	missing, err := fc.missingFiles(ctx)
	if len(missing) > 0 && wait.For(ctx, between) {
		first := missing
		missing, err = fc.missingFiles(ctx)
		missing = slices.DeleteFunc(missing, func(name string) bool { return !slices.Contains(first, name) })
	}
	if srv, ferr := gsproc.Find(fc.dir.DataDir); ferr != nil || srv.PID != pid || ctx.Err() != nil {
		return false, ferr // the data may have been replaced meanwhile
	}
	switch {
	case len(missing) > maxNamed:
		missing = append(missing[:maxNamed:maxNamed], fmt.Sprintf("and %d more", len(missing)-maxNamed))
	case len(missing) == 0 && err != nil:
		return false, err
	case len(missing) == 0:
		return true, fc.dir.Unmark(gsdata.MissingMarker)
	}
	text := "tablespace files are missing: " + strings.Join(missing, ", ")
	if fc.dir.IsMarkedWith(gsdata.MissingMarker, text) {
		return false, nil
	}
	return false, fc.dir.Mark(gsdata.MissingMarker, text)
}

// relationFiles lists the permanent relations and partitions that have a file of their own
// outside the built-in tablespaces. %[1]s is the database's default tablespace. Relations in
// segment storage (relbucket) share files.
const relationFiles = `SELECT * FROM (
	SELECT relname, CASE reltablespace WHEN 0 THEN %[1]s::oid ELSE reltablespace END AS space, relfilenode FROM pg_class
	WHERE relkind IN ('r', 'i', 'I', 't', 'm') AND relpersistence = 'p' AND parttype = 'n' AND coalesce(relbucket, 0) = 0
	UNION ALL
	SELECT p.relname, CASE p.reltablespace WHEN 0 THEN %[1]s::oid ELSE p.reltablespace END, p.relfilenode
	FROM pg_partition p LEFT JOIN pg_partition parent ON parent.oid = p.parentid
	JOIN pg_class c ON c.oid = coalesce(parent.parentid, p.parentid)
	WHERE p.parttype IN ('p', 's') AND c.relpersistence = 'p' AND coalesce(c.relbucket, 0) = 0
) files WHERE space NOT IN (1663, 1664) AND relfilenode <> 0`

// missingFiles lists the relations whose files are missing from their tablespaces. If it returns an
// error, the list covers only some of the databases.
func (fc *fileCheck) missingFiles(ctx context.Context) (missing []string, err error) {
	all, err := fc.own.askDatabase(ctx, "postgres", "SHOW "+gsconf.NodeParameter+"; SELECT oid, datname, dattablespace FROM pg_database WHERE datallowconn")
	if err != nil {
		return nil, err
	}
	if len(all) != 2 || len(all[0]) != 1 {
		return nil, fmt.Errorf("%w: want the node name and the databases", ErrFormat)
	}
	var errs []error
	node := all[0][0][0].Value
	if !fc.dir.IsMarkedWith(gsdata.NodeMarker, node) {
		errs = append(errs, fc.dir.Mark(gsdata.NodeMarker, node))
	}
	for _, db := range all[1] {
		files := fc.dir.DatabaseFiles(node, db.Field("oid"))
		name, home := db.Field("datname"), db.Field("dattablespace")
		if home != "1663" && !files.Has(home, "PG_VERSION") { // the server rejects connections to such a database
			missing = append(missing, "database "+name)
			continue
		}
		relations, err := fc.own.askDatabase(ctx, name, fmt.Sprintf(relationFiles, home))
		files.Refresh() // list the files after the query, to include those of new relations
		for _, r := range slices.Concat(relations...) {
			if !files.Has(r.Field("space"), r.Field("relfilenode")) {
				missing = append(missing, fmt.Sprintf("%s in database %s (file %s)", r.Field("relname"), name, r.Field("relfilenode")))
			}
		}
		errs = append(errs, err, files.Err())
	}
	return missing, errors.Join(errs...)
}
