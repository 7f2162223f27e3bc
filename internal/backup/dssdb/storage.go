// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dssdb

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/dms"
	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/dss/volume"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/message/unsupported"
)

// SegmentSize is the size of a WAL segment on shared storage (miscinit.cpp: initDSSConf).
const SegmentSize = 1 << 30

// The directories that gausskit adds to the data volume group.
const (
	filesDir      = "gausskit"           // has the files that every instance needs in its data directory
	restoringMark = "gausskit.restoring" // exists until a restore has finished
)

// Storage is the shared storage as one instance sees it.
type Storage struct {
	Home string // DSS_HOME
	// Data and WAL are the names of the volume groups, such as +data. They can be equal.
	Data, WAL string
	settings  map[string]string // of the instance's gaussdb
}

// Open reads the configuration of the instance in a data directory.
func Open(dataDir, home string) (*Storage, error) {
	file := filepath.Join(dataDir, "postgresql.conf")
	c, err := conf.Load(file)
	if c == nil { // a file with an invalid line is still of use
		return nil, err
	}
	s := &Storage{Home: filepath.Clean(home), settings: c.Effective()}
	s.Data = s.settings[dms.ParamDataVG]
	s.WAL = cmp.Or(s.settings[dms.ParamXLogVG], s.Data)
	if s.Data == "" {
		return nil, fmt.Errorf("%s does not set %s; %s", file, dms.ParamDataVG, needsOneWAL)
	}
	separate := false
	_ = s.read(s.WAL, func(files *volume.FS) error { // each later access reports unreadable volumes
		separate = hasInstanceWAL(files)
		return nil
	})
	if separate {
		return nil, fmt.Errorf("%s/%s exists; %s", s.WAL, firstInstanceWAL, needsOneWAL)
	}
	return s, nil
}

const (
	firstInstanceWAL = "pg_xlog0"
	needsOneWAL      = "backups and a second site on shared storage need openGauss 6.0.2 or later, because in earlier releases " + unsupported.PoolWAL
)

// hasInstanceWAL reports whether the WAL's volume group has the layout of 6.0.0 and 6.0.1.
func hasInstanceWAL(files fs.FS) bool {
	entries, _ := fs.ReadDir(files, ".") // an unreadable group has neither directory
	has := func(name string) bool {
		return slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == name })
	}
	return has(firstInstanceWAL) && !has("pg_xlog")
}

// read calls a function with the files of a volume group.
func (s *Storage) read(group string, f func(*volume.FS) error) error {
	groups, err := dss.OpenVGs(dss.VGsPath(s.Home))
	if err != nil {
		return err
	}
	entry, found := groups.Get(strings.TrimPrefix(group, "+"))
	if !found {
		return fmt.Errorf("%s has no volume group %s", dss.VGsPath(s.Home), group)
	}
	g, err := volume.OpenGroup(entry.Path)
	if err != nil {
		return err
	}
	defer g.Close()
	if err := f(g.FS()); err != nil {
		return fmt.Errorf("volume group %s: %w", group, err)
	}
	return nil
}

// State describes the database on the storage.
type State struct {
	Control []byte // the first page of pg_control; nil if there is no database
	// Served is true if a gaussdb has run on the database since gs_initdb created it, or gs_probackup restored it.
	Served bool
	// Restoring is true from the end of a restore's tool until the end of its replay.
	Restoring bool
	Files     map[string][]byte // see [Server.Finish]
}

// Replaceable reports whether a restore may delete the database.
func (s State) Replaceable() bool { return !s.Served || s.Restoring }

// State reads the state of the database.
func (s *Storage) State() (state State, err error) {
	err = s.read(s.Data, func(files *volume.FS) error {
		entries, err := files.ReadDir(".")
		if err != nil {
			return err
		}
		for _, entry := range entries {
			switch entry.Name() {
			case restoringMark:
				state.Restoring = true
			case filesDir:
				state.Files, err = readFiles(files)
			case "pg_control":
				state.Control, state.Served, err = readControl(files)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
	return state, err
}

func readFiles(files *volume.FS) (map[string][]byte, error) {
	entries, err := files.ReadDir(filesDir)
	if err != nil {
		return nil, err
	}
	all := map[string][]byte{}
	for _, entry := range entries {
		text, err := fs.ReadFile(files, path.Join(filesDir, entry.Name()))
		if err != nil {
			return nil, err
		}
		all[entry.Name()] = append(bytes.TrimRight(text, "\n"), '\n')
	}
	return all, nil
}

// readControl returns the first page of pg_control, and whether it lists the instances of a reform. gs_initdb and
// gs_probackup clear that list (ss_dms_recovery.cpp: SSInitReformerControlPages; util.cpp: copy_pgcontrol_file).
func readControl(files fs.FS) (first []byte, served bool, err error) {
	const page, reformAt, listAt, checksumAt = 8192, 64 * 8192, 8, 32
	control, err := fs.ReadFile(files, "pg_control")
	if err != nil {
		return nil, false, err
	}
	if len(control) < reformAt+checksumAt+4 {
		return nil, false, fmt.Errorf("pg_control: %w", io.ErrUnexpectedEOF)
	}
	reform := control[reformAt:]
	if crc32.Checksum(reform[:checksumAt], crc32.MakeTable(crc32.Castagnoli)) != binary.NativeEndian.Uint32(reform[checksumAt:]) {
		return nil, false, errors.New("pg_control: the page of the last reform has a wrong checksum")
	}
	return control[:page], binary.NativeEndian.Uint64(reform[listAt:]) != 0, nil
}

// Tablespace returns the directory with the databases of a tablespace, relative to the data volume group.
func (s *Storage) Tablespace(oid string) (dir string, err error) {
	err = s.read(s.Data, func(files *volume.FS) error {
		link := path.Join("pg_tblspc", oid)
		location, err := files.ReadLink(link)
		if err != nil {
			return err
		}
		_, name, _ := strings.Cut(location, "pg_location/") // the server refuses an absolute location
		versions, err := fs.Glob(files, link+"/PG_*")
		if len(versions) == 0 {
			return cmp.Or(err, fmt.Errorf("%s has no directory of the server", location))
		}
		dir = path.Join("pg_location", name, path.Base(versions[len(versions)-1]))
		return nil
	})
	return dir, err
}

// WALFiles lists the directory pg_xlog.
func (s *Storage) WALFiles() (names []string, err error) {
	err = s.read(s.WAL, func(files *volume.FS) error {
		entries, err := files.ReadDir("pg_xlog")
		for _, entry := range entries {
			names = append(names, entry.Name())
		}
		return err
	})
	return names, err
}

// ReadWAL reads from a WAL segment. The error matches [os.ErrNotExist] if the server has removed or recycled it.
func (s *Storage) ReadWAL(segment string, offset int64, p []byte) error {
	name := path.Join("pg_xlog", segment)
	err := s.read(s.WAL, func(files *volume.FS) error {
		f, err := files.Open(name)
		if err != nil {
			return err
		}
		defer f.Close()
		file, ok := f.(io.ReaderAt)
		if !ok {
			return fmt.Errorf("%s: %w", name, os.ErrInvalid)
		}
		_, err = file.ReadAt(p, offset)
		return err
	})
	if err != nil {
		return err
	}
	return s.read(s.WAL, func(files *volume.FS) error { // the server renames a segment before it overwrites it
		_, err := files.Stat(name)
		return err
	})
}
