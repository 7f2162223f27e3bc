// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsdata

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// sourceFiles are the entries of a backup that describe the server from which it was taken. A build omits them too.
var sourceFiles = [...]string{ // read-only
	ConfFile, "postgresql.conf.bak", "postgresql.conf.guc.bak", "postgresql.conf.lock", PIDFile, "postmaster.opts", "pg_ctl.lock", "gaussdb.state",
	"disable_conn_file", "delay_xlog_recycle", "delay_ddl_recycle", "gs_build.pid",
}

const slotDir = "pg_replslot"

// RemoveSourceFiles removes the configuration, the state and the slots of another member from its backup.
func (d *Dir) RemoveSourceFiles() error {
	for _, name := range sourceFiles {
		if err := os.RemoveAll(d.Path(name)); err != nil {
			return err
		}
	}
	if err := d.Unmark(NodeMarker); err != nil {
		return err
	}
	return d.RemoveSlots()
}

// RemoveSlots removes all replication slots of a stopped server.
func (d *Dir) RemoveSlots() error {
	if err := os.RemoveAll(d.Path(slotDir)); err != nil {
		return err
	}
	return d.MakeDir(d.Path(slotDir))
}

// ClearSpaces creates the tablespaces, and removes the nodes' directories from them, as a full build does. Call
// SetOthersAside first.
func (d *Dir) ClearSpaces(s Spaces) error {
	for _, dir := range s.Dirs {
		if err := d.MakeDir(dir); err != nil {
			return err
		}
		err := eachNodeDir(dir, s.Nodes, func(space *os.Root, name string) error { return space.RemoveAll(name) })
		if err != nil {
			return err
		}
	}
	return nil
}

// RenameTablespaces gives the directories that one node has in the tablespaces the name of another.
func (d *Dir) RenameTablespaces(from, to string) error {
	links, err := os.ReadDir(d.Path(TablespaceLinks))
	if errors.Is(err, fs.ErrNotExist) || from == to {
		return nil
	}
	for _, link := range links {
		err = errors.Join(err, eachNodeDir(filepath.Join(d.Path(TablespaceLinks), link.Name()), []string{from}, func(space *os.Root, name string) error {
			return space.Rename(name, strings.TrimSuffix(name, from)+to)
		}))
	}
	return err
}

// eachNodeDir calls visit for the directories of the nodes in a tablespace.
func eachNodeDir(dir string, nodes []string, visit func(space *os.Root, name string) error) error {
	space, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer space.Close()
	names, err := fs.Glob(space.FS(), "PG_9.2_*")
	for _, name := range names {
		if slices.ContainsFunc(nodes, func(node string) bool { return isDirOfNode(name, node) }) {
			err = errors.Join(err, visit(space, name))
		}
	}
	return err
}
