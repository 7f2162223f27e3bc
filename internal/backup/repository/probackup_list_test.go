// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"errors"
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"
)

// failingFS fails to open one file.
type failingFS struct {
	fs.FS
	file string
	err  error
}

func (f failingFS) Open(name string) (fs.File, error) {
	if name == f.file {
		return nil, f.err
	}
	return f.FS.Open(name)
}

func catalogFiles(control, tablespaces string) fstest.MapFS {
	files := fstest.MapFS{}
	for name, text := range map[string]string{
		"owners/1": "a:1\nb:1\n", "owners/1.new": "c:1\n", "owners/2": "d:1", "backups/stray": "x",
		"backups/1/pg_probackup.conf": "x = y\n", "backups/1/A/backup.control": control, "backups/1/A/database/tablespace_map": tablespaces,
		"backups/1/A/database/pg_location/near/PG": "", "backups/1/B/backup.control": "\x00\x00\x00", "backups/2/pg_probackup.conf": "",
	} {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}
	return files
}

// TestCatalogLinesKeepTheirStoredForm has the lines that release 0.6.0 stores in a bucket.
func TestCatalogLinesKeepTheirStoredForm(t *testing.T) {
	files := catalogFiles("status = OK\nnote = 'a: b'\n", "5 /far away\n6 /d/pg_location/near\n7 /d/pg_location/lost\n8 +data/t\n")
	const want = `owners:1 a:1
owners:1 b:1
owners:2 d:1
./1/pg_probackup.conf:x = y
./1/A/backup.control:status = OK
./1/A/backup.control:note = 'a: b'
./1/A/tablespace_map:outer-tablespace-5 = /far away
./1/A/tablespace_map:outer-tablespace-7 = /d/pg_location/lost
`
	if got, err := catalogLines(files); got != want || err != nil {
		t.Errorf("catalogLines() = %v, with the lines\n%s\nwant\n%s", err, got, want)
	}
	for _, c := range []struct {
		file      string
		err, want error
		has       string
	}{
		{"owners/2", fs.ErrNotExist, nil, "status = OK"},
		{"backups/1/A", fs.ErrNotExist, nil, "x = y"},
		{"owners/1.new", fs.ErrPermission, nil, "status = OK"},
		{"backups/1/A/database/tablespace_map", fs.ErrPermission, nil, "-0 = (unreadable tablespace_map)"},
		{"backups/1/A/backup.control", fs.ErrPermission, fs.ErrPermission, ""},
		{"backups/1", fs.ErrPermission, fs.ErrPermission, ""},
		{"owners/1", fs.ErrPermission, fs.ErrPermission, ""},
	} {
		if got, err := catalogLines(failingFS{files, c.file, c.err}); !errors.Is(err, c.want) || !strings.Contains(got, c.has) {
			t.Errorf("if %s gives %v, catalogLines() = %q, %v; want %q, %v", c.file, c.err, got, err, c.has, c.want)
		}
	}
}

// FuzzCatalogLines checks that the content of a backup's files cannot describe another backup or archive.
func FuzzCatalogLines(f *testing.F) {
	f.Add("status = OK\r\n./2/C/backup.control:status = OK", "5 /a\n\n6 /pg_location/../..\nowners:1 z")
	f.Fuzz(func(t *testing.T, control, tablespaces string) {
		text, err := catalogLines(catalogFiles(control, tablespaces))
		all := parseControls(text)
		if err != nil || len(all) != 1 || len(all[0].Backups) > 1 || len(all[0].Owners) > 2 {
			t.Errorf("the catalog is %+v, %v, want one archive with at most one backup and two owners", all, err)
		}
	})
}
