// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsdata

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/data/tablespace"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/posix"
)

// A full build deletes a node's directory in each of the member's tablespaces (pg_build.cpp: delete_datadir)
// and in each of the upstream's (backup.cpp: verify_dir_is_empty_or_create). An incremental build deletes
// whatever the upstream lacks, except the directories of other nodes (filemap.cpp: process_target_file).

// sweptMarker is a file in the run directory that lists the tablespaces in which an unfinished build has
// already moved other files aside. What they hold now is the work of that build.
const sweptMarker = "tablespaces"

// Spaces describes the tablespaces outside the data directory that a build would change.
type Spaces struct {
	Dirs  []string
	Nodes []string             // the node names whose directories it changes
	Own   tablespace.Relations // the member's relations
	// Unlisted is why the upstream has not listed its tablespaces, which Dirs then lacks.
	Unlisted error
}

// OuterTablespaces returns the OIDs of the tablespaces outside the data directory, by their directories.
func (d *Dir) OuterTablespaces() map[string]string {
	oids := map[string]string{}
	links, _ := os.ReadDir(d.Path(TablespaceLinks)) // gs_ctl does not find the tablespaces either
	for _, link := range links {
		if dir, _ := os.Readlink(d.Path(TablespaceLinks + "/" + link.Name())); filepath.IsAbs(dir) && !engine.Within(d.DataDir, dir) {
			oids[filepath.Clean(dir)] = link.Name()
		}
	}
	return oids
}

// eachOther calls visit for each existing tablespace, with the files in the nodes' directories that list
// returns, and the entries that are not the directory of any node.
func (d *Dir) eachOther(s Spaces, list tablespace.Lister, visit func(space *os.Root, files, strays []string) error) error {
	oids := d.OuterTablespaces()
	inspect := func(space *os.Root) error {
		entries, err := fs.ReadDir(space.FS(), ".")
		var files, strays []string
		for _, entry := range entries {
			name := entry.Name()
			switch {
			case err != nil, name == engine.LostFound:
			case !strings.HasPrefix(name, "PG_9.2_"):
				strays = append(strays, name)
			case slices.ContainsFunc(s.Nodes, func(node string) bool { return isDirOfNode(name, node) }):
				var others []string
				others, err = list(space, name, oids[space.Name()], s.Own)
				files = append(files, others...)
			case slices.ContainsFunc(s.Nodes, func(node string) bool { return strings.Contains(name, node) }):
				strays = append(strays, name) // an incremental build matches a part of the name
			}
		}
		if err != nil {
			return fmt.Errorf("cannot read the tablespace in %s: %w", space.Name(), err)
		}
		return visit(space, files, strays)
	}
	for _, dir := range s.Dirs {
		space, err := os.OpenRoot(dir)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err == nil {
			err = errors.Join(inspect(space), space.Close())
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// CheckOnlyOwn returns an error if an incremental build could delete files that are not known to belong to the member.
func (d *Dir) CheckOnlyOwn(s Spaces) error {
	return d.eachOther(s, tablespace.Others, func(space *os.Root, files, strays []string) error {
		if all := append(strays, files...); len(all) > 0 {
			return fmt.Errorf("an incremental build could delete %s, which is not known to belong to this member", filepath.Join(space.Name(), all[0]))
		}
		return nil
	})
}

// SetOthersAside moves the files that are not known to belong to the member out of the reach of a full build.
// The data must be marked as incomplete.
func (d *Dir) SetOthersAside(s Spaces) error {
	swept, _, err := d.ReadMarker(sweptMarker)
	if err != nil {
		return err
	}
	return d.eachOther(s, tablespace.Doubtful, func(space *os.Root, files, _ []string) error {
		info, err := space.Stat(".")
		if err != nil {
			return err
		}
		st, _ := posix.StatOf(info)
		line := fmt.Sprintf("%d %q", st.Inode, space.Name())
		if slices.Contains(strings.Split(swept, "\n"), line) {
			return nil
		}
		if err := tablespace.SetAside(space, files, d.Owner, d.Log); err != nil {
			return err
		}
		swept += "\n" + line
		return d.Mark(sweptMarker, swept)
	})
}
