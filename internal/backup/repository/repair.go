// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// infoFiles returns the files that describe a stanza. pgBackRest needs each of them, or its copy.
func infoFiles(archive string) []string {
	return []string{"archive/" + archive + "/archive.info", "backup/" + archive + "/backup.info"}
}

const copySuffix = ".copy"

func (p pgBackRest) LostFiles(ctx context.Context, a Archive) (lost []string, err error) {
	if a.Err == nil && len(a.Backups) > 0 {
		return nil, nil
	}
	used := false
	for _, file := range infoFiles(a.Name) {
		names, err := p.names(ctx, path.Dir(file))
		if err != nil {
			return nil, err
		}
		if !slices.Contains(names, path.Base(file)) && !slices.Contains(names, path.Base(file)+copySuffix) {
			lost = append(lost, file)
		}
		used = len(names) > 0 // an interrupted creation has written nothing to the last directory
	}
	if !used {
		return nil, nil
	}
	return lost, nil
}

// withScratch calls do with a repository in the run directory, and with a new archive in it.
func (s Setup) withScratch(ctx context.Context, archive string, do func(home string) error) error {
	scratch := s
	scratch.Location = Location{Path: filepath.Join(s.RunDir, "repository-repair")}
	remove := func() error {
		_, err := s.shell(context.WithoutCancel(ctx), shortTimeout, `rm -rf "$1"`, scratch.Location.Path)
		return err
	}
	err := remove()
	if err == nil {
		err = scratch.Tool().Create(ctx, archive)
	}
	if err == nil {
		err = do(scratch.Home().Path)
	}
	return cmp.Or(err, remove())
}

// Repair takes the files from a new stanza. A stanza has only one database, so they equal the lost ones, except that
// backup.info lists no backups. The tool adds those from their manifests when it takes the next one.
func (p pgBackRest) Repair(ctx context.Context, archive string, lost []string) error {
	if p.userSets("REPO1_CIPHER_PASS") {
		return errors.New("the lost files had the keys of the encrypted archive; recover them, or choose another location")
	}
	return p.withScratch(ctx, archive, func(home string) error {
		for _, file := range lost {
			text, err := p.shell(ctx, shortTimeout, `cat "$1"`, filepath.Join(home, file))
			if err != nil {
				return err
			}
			for _, name := range []string{file, file + copySuffix} {
				put := p.command(briefIO, "repo-put", name) // no other command writes to a bucket
				put.Stdin = text
				if _, err := p.run(ctx, shortTimeout, put); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

func instanceFile(archive string) string { return "backups/" + archive + "/pg_probackup.conf" }

func (p probackup) LostFiles(ctx context.Context, a Archive) ([]string, error) {
	if len(a.Backups) == 0 {
		return nil, nil
	}
	out, err := p.shell(ctx, shortTimeout, `cd "$1"; [ -s "$2" ] || echo "$2"; [ -d "$3" ] || echo "$3"`, p.path(), instanceFile(a.Name), "wal/"+a.Name)
	return strings.Fields(string(out)), err
}

func (p probackup) Repair(ctx context.Context, archive string, _ []string) error {
	return p.withScratch(ctx, archive, func(home string) error {
		const script = `umask 077; cd "$1"; mkdir -p "wal/$2"; [ -s "$3" ] || { cp "$4/$3" "$3.new"; sync "$3.new"; mv -f "$3.new" "$3"; }`
		_, err := p.shell(ctx, shortTimeout, script, p.path(), archive, instanceFile(archive), home)
		return err
	})
}

// mayBeRemnant reports whether a directory has the name of an archive, and the catalog has no backup for it.
func (c Catalog) mayBeRemnant(name string) bool {
	a, _ := c.Find(name)
	return archiveName.MatchString(name) && len(a.Backups) == 0
}

func (p pgBackRest) Remnants(ctx context.Context, c Catalog) (list Catalog, err error) {
	wal, werr := p.names(ctx, "archive")
	backups, berr := p.names(ctx, "backup")
	if err := cmp.Or(werr, berr); err != nil {
		return nil, err
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(wal, backups)))) {
		if !c.mayBeRemnant(name) {
			continue
		}
		files, werr := p.files(ctx, "archive/"+name)
		more, berr := p.files(ctx, "backup/"+name)
		if err := cmp.Or(werr, berr); err != nil {
			return nil, err
		}
		first := infoFiles(name)[0] // the deletion begins with this file
		if !files[first].IsZero() || !files[first+copySuffix].IsZero() {
			continue
		}
		maps.Copy(files, more)
		a := Archive{Name: name}
		for _, at := range files {
			a.Written = later(a.Written, at)
		}
		list = append(list, a)
	}
	return list, nil
}

func (p probackup) Remnants(ctx context.Context, c Catalog) (list Catalog, err error) {
	out, err := p.shell(ctx, shortTimeout, `cd "$1"; ls backups; ls wal`, p.path())
	if err != nil {
		return nil, err
	}
	for _, name := range slices.Compact(slices.Sorted(strings.FieldsSeq(string(out)))) {
		if a, _ := c.Find(name); !c.mayBeRemnant(name) || a.Err != nil {
			continue
		}
		const script = `for dir; do [ ! -e "$dir" ] || find "$dir" -type f -ignore_readdir_race -printf '%Ts\n'; done`
		times, err := p.shell(ctx, longTimeout, script, p.path("backups", name), p.path("wal", name))
		if err != nil {
			return nil, err
		}
		a := Archive{Name: name}
		for text := range strings.FieldsSeq(string(times)) {
			seconds, _ := strconv.ParseInt(text, 10, 64) // find has printed a number
			a.Written = later(a.Written, time.Unix(seconds, 0))
		}
		list = append(list, a)
	}
	return list, nil
}
