// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsdata

import (
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// paxosFiles hold the index of a DCF group. gs_initdb creates them. gs_ctl writes to them at the
// end of a build, and fails if they are missing (backup.cpp: UpdatePaxosIndexFile).
var paxosFiles = [...]string{"paxosindex", "paxosindex.backup"} // read-only

// PrepareBuild creates the files besides postgresql.conf that gs_ctl build needs, and removes the
// marker of an interrupted build.
func (d *Dir) PrepareBuild(dcf bool) error {
	if err := d.createWALTarget(); err != nil {
		return err
	}
	for _, name := range paxosFiles {
		if found, err := engine.Exists(d.Path(name)); err != nil {
			return err
		} else if dcf && !found {
			if err := d.Write(d.Path(name), nil); err != nil {
				return err
			}
		}
	}
	// gs_ctl replaces the file with the primary's, unless the build fails midway.
	if found, err := engine.Exists(d.Path(HBAFile)); err != nil {
		return err
	} else if !found {
		if err := d.Write(d.Path(HBAFile), []byte("local all all trust\n")); err != nil {
			return err
		}
	}
	// gs_ctl's markers from an interrupted build prevent package conf from editing.
	return atomicfile.Remove(d.Path(BuildMarker))
}
