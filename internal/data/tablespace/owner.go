// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package tablespace

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// AsidePrefix begins the name of the subdirectory of a tablespace that receives the files of [SetAside].
const AsidePrefix = "replaced-"

// Relations is the set of relations that an instance's catalog lists. The zero value owns nothing.
type Relations map[[3]string]bool

// Add adds a relation by the OIDs of its tablespace and database, and its file node. An empty node stands
// for the files that a database has in its default tablespace besides its relations.
func (r Relations) Add(tablespace, database, node string) {
	r[[3]string{tablespace, database, node}] = true
}

// owns reports whether a file of a database's directory is a fork or segment of one of the relations.
func (r Relations) owns(tablespace, database, file string) bool {
	node := file[:len(file)-len(strings.TrimLeft(file, "0123456789"))]
	return r[[3]string{tablespace, database, node}]
}

// temporary reports whether a server deletes or rebuilds a file when it starts.
func temporary(database, file string) bool {
	relation := len(file) > 1 && file[0] == 't' && '0' <= file[1] && file[1] <= '9'
	return relation || database == "pgsql_tmp" || strings.HasPrefix(file, "pg_internal.init")
}

// Lister is [Others] or [Doubtful].
type Lister func(space *os.Root, version, oid string, own Relations) ([]string, error)

// Others lists the files in a version directory, such as PG_15_202209061, that do not belong to the given
// relations. The OID is that of the tablespace. The list is empty if none of those files has any content,
// as with the remains of dropped relations.
func Others(space *os.Root, version, oid string, own Relations) (files []string, err error) {
	content := false
	err = fs.WalkDir(space.FS(), version, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		database, file, _ := strings.Cut(strings.TrimPrefix(name, version+"/"), "/")
		if temporary(database, file) || own.owns(oid, database, file) {
			return nil
		}
		info, err := entry.Info()
		if errors.Is(err, fs.ErrNotExist) {
			return nil // a running server has deleted it
		}
		files, content = append(files, name), content || err != nil || info.Size() > 0
		return nil
	})
	if err != nil || !content {
		return nil, err
	}
	return files, nil
}

// Doubtful is like [Others], for a copy that replaces all files. If there are others, a second instance may also
// write to a file that has the name of one of the relations, so the list includes those. It omits them if the file
// system lacks ample room for them beside the copy, since the others may be just the remains of a transaction.
func Doubtful(space *os.Root, version, oid string, own Relations) ([]string, error) {
	others, err := Others(space, version, oid, own)
	if len(others) == 0 {
		return nil, err
	}
	all, err := Others(space, version, oid, nil)
	if err != nil {
		return nil, err
	}
	var size uint64
	for _, name := range all {
		if info, err := space.Lstat(name); err == nil {
			size += uint64(info.Size())
		}
	}
	if lacksRoom(space.Name(), 2*size) {
		return others, nil
	}
	return all, nil
}

// SetAside moves the result of [Others] into a new subdirectory of the tablespace, which can then serve as the
// tablespace of the files' instance.
func SetAside(space *os.Root, files []string, owner atomicfile.Owner, log *zap.Logger) error {
	if len(files) == 0 {
		return nil
	}
	aside := AsidePrefix + time.Now().UTC().Format("20060102T150405Z-") + rand.Text()[:4]
	log.Warn("moving tablespace files aside that are not known to belong to this member; delete them unless another instance or a kept copy of the data directory needs them",
		zap.Int("files", len(files)), zap.String("to", filepath.Join(space.Name(), aside)))
	var made []string
	for _, name := range files {
		to := path.Join(aside, name)
		for i, c := range to {
			if c != '/' || slices.Contains(made, to[:i]) {
				continue
			}
			made = append(made, to[:i])
			err := space.Mkdir(to[:i], 0o700)
			if err == nil && owner.Set {
				err = space.Lchown(to[:i], owner.UID, owner.GID)
			}
			if err != nil {
				return fmt.Errorf("cannot move files aside in %s: %w", space.Name(), err)
			}
		}
		if err := space.Rename(name, to); err != nil {
			return fmt.Errorf("cannot move files aside in %s: %w", space.Name(), err)
		}
	}
	var err error
	for _, dir := range append(made, ".") {
		err = errors.Join(err, atomicfile.SyncDir(filepath.Join(space.Name(), dir)))
	}
	return err
}

// Asides returns the directories that [SetAside] has created in the given tablespace directories.
func Asides(spaces []string) (dirs []string) {
	for _, space := range spaces {
		entries, _ := os.ReadDir(space) // a missing directory has none
		for _, entry := range entries {
			if strings.HasPrefix(entry.Name(), AsidePrefix) {
				dirs = append(dirs, filepath.Join(space, entry.Name()))
			}
		}
	}
	return dirs
}

// AddSpaceAdvice adds the result of [Asides] to the error of a copy that may have run out of space.
func AddSpaceAdvice(err error, spaces []string) error {
	if dirs := Asides(spaces); len(dirs) > 0 {
		return fmt.Errorf("%w; to free space, move %s to another volume; those files can belong to another instance, or to a database that was moved aside",
			err, strings.Join(dirs, " and "))
	}
	return err
}
