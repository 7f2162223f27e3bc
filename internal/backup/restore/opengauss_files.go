// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// The files of "gs_basebackup --format=tar" are not tar files. Each entry has a header with these fields, and
// its content is padded to a multiple of 512 bytes (basebackup.cpp: _tarWriteHeader). There is no end marker.
//
// gs_tar is not used, because it would recreate a linked WAL directory as a link, and then write the backup's
// WAL into the directory of the server that was backed up.
const (
	gaussHeaderSize = 2560
	gaussNameEnd    = 1024
	gaussSizeAt     = 1048 // 11 octal digits
	gaussTypeAt     = 1080
	gaussPadding    = 512
)

// extractGauss unpacks a file of gs_basebackup. It creates no links, and writes nothing outside dir.
func (j *Job) extractGauss(ctx context.Context, file, dir string) error {
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()
	var in io.Reader = bufio.NewReaderSize(f, 1<<20)
	switch filepath.Ext(file) {
	case ".tar":
	case ".gz":
		if in, err = gzip.NewReader(in); err != nil {
			return err
		}
	default:
		return errors.New("only gzip is supported for openGauss; decompress the file in the command that copies it")
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	header := make([]byte, gaussHeaderSize)
	for ctx.Err() == nil {
		if _, err := io.ReadFull(in, header); err == io.EOF {
			return nil
		} else if err != nil {
			return fmt.Errorf("the file is incomplete: %w", err)
		}
		if err := j.extractEntry(root, header, in); err != nil {
			return err
		}
	}
	return context.Cause(ctx)
}

func (j *Job) extractEntry(root *os.Root, header []byte, in io.Reader) error {
	text, _, _ := bytes.Cut(header[:gaussNameEnd], []byte{0})
	name := filepath.Clean(string(text))
	size, err := strconv.ParseUint(string(header[gaussSizeAt:gaussSizeAt+11]), 8, 63)
	switch kind := header[gaussTypeAt]; {
	case err != nil:
		return errors.New("the file is damaged, or was not written by gs_basebackup")
	case kind == '5', name == "pg_xlog":
		err = root.MkdirAll(name, 0o700)
	case kind == '0':
		err = j.extractContent(root, name, int64(size), in)
	default:
		return fmt.Errorf("%s is a link", name)
	}
	if owner := j.Account.Owner; err == nil && owner.Set {
		err = root.Lchown(name, owner.UID, owner.GID)
	}
	return err
}

func (j *Job) extractContent(root *os.Root, name string, size int64, in io.Reader) error {
	out, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	if _, err = io.CopyN(out, in, size); err == nil {
		_, err = io.CopyN(io.Discard, in, -size&(gaussPadding-1))
	}
	if errors.Is(err, io.EOF) {
		err = fmt.Errorf("the file is incomplete: it ends in %s", name)
	}
	if err == nil && j.scratch == "" { // openGauss does not sync the data directory when it starts
		err = out.Sync()
	}
	return errors.Join(err, out.Close())
}

// finishGaussUnpack does what gs_basebackup does for a plain backup. The server must create new double-write
// files. It must not read the tablespace map, which has the source's paths for relative locations.
func (j *Job) finishGaussUnpack() error {
	const pageSize = 8192
	if err := atomicfile.Remove(filepath.Join(j.DataDir, tablespaceMap)); err != nil {
		return err
	}
	if err := atomicfile.Remove(filepath.Join(j.DataDir, "global", "pg_dw")); err != nil {
		return err
	}
	return atomicfile.Write(filepath.Join(j.DataDir, "global", "pg_dw.build"), make([]byte, pageSize), 0o600, j.Account.Owner)
}

// relativeLocation returns the directory in the restored data that corresponds to a tablespace's directory in
// another data directory, or "" if the tablespace was not created with RELATIVE LOCATION.
func (j *Job) relativeLocation(dir string) string {
	const parent = "/pg_location/"
	at := strings.LastIndex(dir, parent)
	if j.Format != walfile.OpenGauss || at < 0 || !filepath.IsLocal(dir[at+len(parent):]) {
		return ""
	}
	return filepath.Join(j.DataDir, dir[at:])
}

// relinkRelative points the links of tablespaces with a relative location to the restored files. The links
// are absolute, so a copy of a backup has links into the backup.
func (j *Job) relinkRelative() error {
	for _, link := range linksIn(j.DataDir) {
		dir, _ := os.Readlink(link) // "" if it is not a link
		own := j.relativeLocation(dir)
		if info, err := os.Lstat(own); err == nil && info.IsDir() && own != dir {
			if err := os.Remove(link); err != nil {
				return err
			}
			if err := os.Symlink(own, link); err != nil {
				return err
			}
		}
	}
	return nil
}

// emptyTablespaces returns the links to tablespaces for which the tool has restored nothing. gs_probackup creates
// such a link for an absolute location that was not among its external directories.
func (j *Job) emptyTablespaces() (links []string) {
	if j.Format != walfile.OpenGauss {
		return nil
	}
	for _, link := range linksIn(j.DataDir) {
		_, err := os.Readlink(link)
		if err != nil || filepath.Base(filepath.Dir(link)) != "pg_tblspc" {
			continue
		}
		if dirs, _ := fs.Glob(os.DirFS(link), "PG_*"); len(dirs) == 0 { // the pattern is valid
			links = append(links, link)
		}
	}
	return links
}

// checkDropped returns an error unless the replay has dropped the result of emptyTablespaces.
func checkDropped(links []string) error {
	for _, link := range links {
		if _, err := os.Lstat(link); err == nil {
			return fmt.Errorf("the backup has no files of the tablespace with OID %s; gs_probackup copies an absolute location only with --external-dirs, "+
				"see docs/opengauss/opengauss-backup.md#incomplete-backups", filepath.Base(link))
		}
	}
	return nil
}
