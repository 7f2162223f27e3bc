// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gausscatalog

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Archive is the file of a release's package that contains the scripts.
const Archive = "upgrade_sql.tar.gz"

const maxScriptBytes = 256 << 20 // all scripts of 6.0 have about 20 MB

// The kinds of script. The old programs run the first two, and the new programs the others.
const (
	upgradeBefore  = "upgrade"
	rollbackBefore = "rollback"
	upgradeAfter   = "upgrade-post"
	rollbackAfter  = "rollback-post"
)

// mainDatabase has its own scripts, which also change the shared catalogs.
const mainDatabase = "postgres"

type script struct {
	name, kind, text string
	main             bool
	number           int
}

// Scripts are the scripts of one upgrade, in the order of their numbers.
type Scripts struct {
	Span
	list []script
}

// Load reads [Archive] in an installation directory, or the directory upgrade_sql that results from unpacking it.
func Load(home string, span Span) (*Scripts, error) {
	s, source := &Scripts{Span: span}, filepath.Join(home, Archive)
	file, err := os.Open(source)
	if errors.Is(err, fs.ErrNotExist) {
		source = filepath.Join(home, "upgrade_sql")
		if _, err = os.Stat(source); errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("the upgrade scripts are missing; copy %s from that release's openGauss-All or lite package to %s, "+
				"readable by the manager's user", Archive, home)
		}
		err = s.readDir(os.DirFS(source))
	} else if err == nil {
		defer file.Close()
		err = s.readArchive(file)
	}
	if err = cmp.Or(err, s.complete()); err != nil {
		return nil, fmt.Errorf("cannot use the upgrade scripts in %s: %w", source, err)
	}
	return s, nil
}

func (s *Scripts) readArchive(r io.Reader) error {
	unzipped, err := gzip.NewReader(r)
	if err != nil {
		return err
	}
	limited := &io.LimitedReader{R: unzipped, N: maxScriptBytes}
	for entries := tar.NewReader(limited); err == nil; {
		var h *tar.Header
		if h, err = entries.Next(); err == nil {
			err = s.add(h.Name, func() ([]byte, error) { return io.ReadAll(io.LimitReader(entries, maxScriptBytes)) })
		}
	}
	if errors.Is(err, io.EOF) {
		_, err = io.Copy(io.Discard, limited) // the checksum is at the end
	}
	if limited.N == 0 {
		return fmt.Errorf("the archive contains more than %d MiB", maxScriptBytes>>20)
	}
	return err
}

func (s *Scripts) readDir(dir fs.FS) error {
	return fs.WalkDir(dir, ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return s.add(name, func() ([]byte, error) { return fs.ReadFile(dir, name) })
	})
}

// Like gs_upgradectl, this ignores a script that is in another kind's directory.
var scriptName = regexp.MustCompile(`(?:^|/)(\w+)/(upgrade|rollback)(-post)?(_catalog_(main|other)db)_(\d\d)_(\d\d\d)\.sql$`) // read-only

func (s *Scripts) add(name string, read func() ([]byte, error)) error {
	m := scriptName.FindStringSubmatch(name)
	if m == nil || m[1] != m[2]+m[4] {
		return nil
	}
	number, _ := strconv.Atoi(m[6] + m[7]) // five digits
	if number <= s.From || number > s.To { // a release can contain scripts of later ones
		return nil
	}
	text, err := read()
	text = bytes.TrimPrefix(text, []byte("\ufeff"))
	s.list = append(s.list, script{name: path.Base(name), kind: m[2] + m[3], text: string(text), main: m[5] == "main", number: number})
	return err
}

// complete sorts the scripts, and checks that they belong to the release.
func (s *Scripts) complete() error {
	slices.SortFunc(s.list, func(a, b script) int { return cmp.Or(a.number-b.number, cmp.Compare(a.name, b.name)) })
	for i := 1; i < len(s.list); i++ {
		if s.list[i].name == s.list[i-1].name {
			return fmt.Errorf("%s occurs twice", s.list[i].name)
		}
	}
	lacks := func(l Landmark) bool {
		return l.Script > s.From && !slices.ContainsFunc(s.list, func(c script) bool { return c.number == l.Script })
	}
	if len(s.list) == 0 || !s.reachesEnd() || slices.ContainsFunc(Landmarks(s.To), lacks) {
		return fmt.Errorf("they do not lead from catalog version %d to %d, so they belong to another release", s.From, s.To)
	}
	return nil
}

// Digest identifies the content of the scripts.
func (s *Scripts) Digest() string {
	h := sha256.New()
	for _, c := range s.list {
		fmt.Fprintln(h, c.name, len(c.text), c.text)
	}
	return fmt.Sprintf("%x", h.Sum(nil))
}

// of returns one kind of script for a database, in the order of execution.
func (s *Scripts) of(database, kind string) []script {
	list := slices.DeleteFunc(slices.Clone(s.list), func(c script) bool { return c.kind != kind || c.main != (database == mainDatabase) })
	if kind == rollbackBefore || kind == rollbackAfter {
		slices.Reverse(list)
	}
	return list
}

var dropStatement = regexp.MustCompile(`(?im)^\s*DROP\s+(VIEW|TABLE|SCHEMA)\s+(?:IF\s+EXISTS\s+)?([\w.]+)`) // read-only

var dolphinStatement = regexp.MustCompile(`(?i)\b(ALTER|DROP)\s+EXTENSION\s+(IF\s+EXISTS\s+)?dolphin\b`) // read-only

// changesDolphin reports whether the scripts update the extension for compatibility B.
func (s *Scripts) changesDolphin() bool {
	return slices.ContainsFunc(s.list, func(c script) bool { return dolphinStatement.MatchString(c.text) })
}

// dropped returns the schemas and the qualified relations that the scripts drop in a database, usually to create them again.
func (s *Scripts) dropped(database string) map[string]bool {
	names := map[string]bool{}
	for _, c := range s.list {
		if c.main != (database == mainDatabase) {
			continue
		}
		for _, m := range dropStatement.FindAllStringSubmatch(c.text, -1) {
			name := strings.ToLower(m[2])
			if !strings.EqualFold(m[1], "schema") && !strings.Contains(name, ".") {
				name = "pg_catalog." + name
			}
			names[name] = true
		}
	}
	return names
}
