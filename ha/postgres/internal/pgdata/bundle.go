// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata

import (
	"archive/tar"
	"bufio"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/posix"
)

// A bundle lets a standby repeat the primary's "pg_upgrade --link" on its own table files, as the
// rsync procedure in pg_upgrade's manual does. It is a gzip-compressed tar archive of the new
// database, taken before that database first served clients:
//
//   - The gzip comment is the ha.Conversion as JSON.
//   - Catalogs, the control file and the WAL are regular entries.
//   - A table file is a hard link entry that names the file's path in the old database.
//   - A tablespace is a symbolic link entry that names the old database's link in pg_tblspc, because
//     its location can differ between hosts.

// fileID identifies a file regardless of its path.
type fileID struct{ device, inode uint64 }

func idOf(info fs.FileInfo) fileID {
	st, _ := posix.StatOf(info)
	return fileID{st.Device, st.Inode}
}

// walkDatabase visits everything below root/dir, parents first, and follows symbolic links. In a
// tablespace it visits only the files of the given major version.
func walkDatabase(root, dir string, major int, visit func(name string, link bool, info fs.FileInfo) error) error {
	entries, err := os.ReadDir(filepath.Join(root, dir))
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if path.Dir(dir) == "pg_tblspc" && !strings.HasPrefix(entry.Name(), fmt.Sprintf("PG_%d_", major)) {
			continue
		}
		name := path.Join(dir, entry.Name())
		info, err := os.Stat(filepath.Join(root, name))
		if err == nil {
			err = visit(name, entry.Type() == fs.ModeSymlink, info)
		}
		if err == nil && info.IsDir() {
			err = walkDatabase(root, name, major, visit)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// WriteBundle writes the database in NewDir to BundleFile.
func (d *Dir) WriteBundle(v ha.Conversion) (err error) {
	old, err := d.oldNames(v.FromMajor)
	if err != nil {
		return err
	}
	file, err := os.OpenFile(d.Path(BundleFile), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	buffer := bufio.NewWriter(file)
	zip, zerr := gzip.NewWriterLevel(buffer, gzip.BestSpeed)
	comment, jerr := json.Marshal(v)
	if err := errors.Join(zerr, jerr, d.setOwner(file)); err != nil {
		return err
	}
	zip.Comment = string(comment)
	archive := tar.NewWriter(zip)
	err = walkDatabase(d.Path(NewDir), "", v.ToMajor, func(name string, link bool, info fs.FileInfo) error {
		h := &tar.Header{Name: name, Mode: int64(info.Mode().Perm()), Linkname: old[idOf(info)]}
		switch {
		case link && h.Linkname == "":
			return fmt.Errorf("%s is a symbolic link, but not to a tablespace of the old database", name)
		case link:
			h.Typeflag = tar.TypeSymlink
		case info.IsDir():
			h.Typeflag = tar.TypeDir
		case h.Linkname != "":
			h.Typeflag = tar.TypeLink
		default:
			h.Typeflag, h.Size = tar.TypeReg, info.Size()
		}
		if err := archive.WriteHeader(h); err != nil || h.Size == 0 {
			return err
		}
		content, err := os.Open(d.Path(NewDir + "/" + name))
		if err != nil {
			return err
		}
		_, err = io.Copy(archive, content)
		return errors.Join(err, content.Close())
	})
	if err != nil {
		return err
	}
	if err := archive.Close(); err != nil {
		return err
	}
	if err := zip.Close(); err != nil {
		return err
	}
	if err := buffer.Flush(); err != nil {
		return err
	}
	return file.Sync()
}

// Bundle is a bundle whose header has been read.
type Bundle struct {
	ha.Conversion
	content io.Reader
}

// OpenBundle reads the header of a bundle.
func OpenBundle(r io.Reader) (*Bundle, error) {
	zip, err := gzip.NewReader(r)
	if err != nil {
		return nil, err
	}
	b := &Bundle{content: zip}
	return b, json.Unmarshal([]byte(zip.Comment), &b.Conversion)
}

// Unpack builds the bundle's database in NewDir, and leaves the old database unchanged. The control
// data must show that this standby stopped exactly where the old primary did. The files are not
// flushed to disk.
func (d *Dir) Unpack(b *Bundle, c Control) error {
	samePosition := c.SystemID == b.From && c.Timeline == b.Timeline && c.Checkpoint == b.Checkpoint
	if !samePosition || c.State != stateShutInRecovery {
		return fmt.Errorf("this member did not stop at the old primary's last checkpoint %v: it is %s at checkpoint %v", b.Checkpoint, c.State, c.Checkpoint)
	}
	if err := d.MakeDir(d.Path(UpgradeDir)); err != nil {
		return err
	}
	if err := d.MakeDir(d.Path(NewDir)); err != nil {
		return err
	}
	for archive := tar.NewReader(b.content); ; {
		h, err := archive.Next()
		if err == io.EOF {
			_, err = io.Copy(io.Discard, b.content) // gzip verifies its checksum at the end
			return err
		}
		if err != nil {
			return err
		}
		if err := d.unpackEntry(h, archive); err != nil {
			return fmt.Errorf("%s: %w", h.Name, err)
		}
	}
}

func (d *Dir) unpackEntry(h *tar.Header, content io.Reader) error {
	if !filepath.IsLocal(h.Name) || (h.Linkname != "" && !filepath.IsLocal(h.Linkname)) {
		return errors.New("the path leads outside the data directory")
	}
	to := d.Path(NewDir + "/" + h.Name)
	switch h.Typeflag {
	case tar.TypeDir:
		if err := d.MakeDir(to); err != nil {
			return err
		}
		return os.Chmod(to, 0o700|fs.FileMode(h.Mode)&0o050)
	case tar.TypeSymlink:
		location, err := os.Readlink(d.Path(h.Linkname))
		if err != nil {
			return err
		}
		return os.Symlink(location, to)
	case tar.TypeLink:
		err := os.Link(d.Path(h.Linkname), to)
		if errors.Is(err, fs.ErrNotExist) && d.standbyMayLack(h.Linkname) {
			return nil
		}
		return err
	}
	file, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(file, content)
	return errors.Join(err, d.setOwner(file), file.Close())
}

// standbyMayLack reports whether a healthy standby can lack one of the primary's table files. The WAL
// does not record the contents of unlogged tables, nor the creation of free space maps, visibility
// maps and additional segments that contain no data yet.
func (d *Dir) standbyMayLack(name string) bool {
	unlogged, _ := engine.Exists(d.Path(name + "_init"))
	return unlogged || strings.ContainsAny(path.Base(name), "_.")
}
