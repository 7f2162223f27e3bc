// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/data/tablespace"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/host/command"
)

// tarFile returns the tar file with the given base name in the data directory, or "".
func (j *Job) tarFile(base string) string {
	for _, suffix := range []string{".tar", ".tar.gz", ".tar.zst", ".tar.lz4"} {
		path := filepath.Join(j.DataDir, base+suffix)
		if _, err := os.Stat(path); err == nil {
			return path
		}
	}
	return ""
}

// unpack extracts the files of pg_basebackup or gs_basebackup with --format=tar, if the tool has copied such
// files. Only that format can back up tablespaces on the server's own host without a mapping for each of them.
func (j *Job) unpack(ctx context.Context) error {
	base := j.tarFile("base")
	if _, err := os.Stat(filepath.Join(j.DataDir, "global")); base == "" || err == nil {
		return nil
	}
	j.begin("unpacking the backup")
	if err := j.extract(ctx, base, j.DataDir); err != nil {
		return err
	}
	if wal := j.tarFile("pg_wal"); wal != "" {
		if err := j.extract(ctx, wal, j.walDir()); err != nil {
			return err
		}
	}
	mapped, err := j.mappedTablespaces()
	if err != nil {
		return err
	}
	for id, dir := range mapped {
		if own := j.relativeLocation(dir); own != "" {
			dir = own
		} else if j.scratch != "" {
			dir = filepath.Join(j.scratch.tablespaces(), id)
		}
		if err := j.unpackTablespace(ctx, id, dir); err != nil {
			return fmt.Errorf("cannot unpack tablespace %s: %w", id, err)
		}
	}
	if j.Format == walfile.OpenGauss {
		return j.finishGaussUnpack()
	}
	return nil
}

func (j *Job) unpackTablespace(ctx context.Context, id, dir string) error {
	file := j.tarFile(id)
	if file == "" {
		return fmt.Errorf("the backup has no file %s.tar", id)
	}
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	inUse := func(e os.DirEntry) bool {
		return e.Name() != engine.LostFound && !strings.HasPrefix(e.Name(), tablespace.AsidePrefix)
	}
	if slices.ContainsFunc(entries, inUse) {
		return fmt.Errorf("%s is not empty; if no server uses its contents, move them away on every host", dir)
	}
	link := filepath.Join(j.DataDir, "pg_tblspc", id)
	if err := j.makeDir(dir); err != nil {
		return err
	}
	if err := os.RemoveAll(link); err != nil {
		return err
	}
	if err := j.noteTablespaces(dir); err != nil {
		return err
	}
	if err := os.Symlink(dir, link); err != nil {
		return err
	}
	return j.extract(ctx, file, dir)
}

// makeDir creates a directory for the server's user, who also gets its parents inside the data directory.
func (j *Job) makeDir(dir string) error {
	if parent := filepath.Dir(dir); parent != dir && engine.Within(j.DataDir, parent) {
		if err := j.makeDir(parent); err != nil {
			return err
		}
	}
	return engine.MakeDir(dir, j.Account.Owner)
}

// extract unpacks a tar file as the server's user, and removes it.
func (j *Job) extract(ctx context.Context, file, dir string) error {
	if j.Format == walfile.OpenGauss {
		if err := j.extractGauss(ctx, file, dir); err != nil {
			return fmt.Errorf("cannot unpack %s: %w", filepath.Base(file), err)
		}
		return os.Remove(file)
	}
	tar, err := exec.LookPath("tar")
	if err != nil {
		return err
	}
	if err := checkTarEnd(file); err != nil {
		return err
	}
	args := []string{"-x", "-f", file, "-C", dir}
	switch filepath.Ext(file) { // GNU tar recognizes the other formats
	case ".lz4":
		args = append(args, "--use-compress-program=lz4")
	case ".gz": // which the tar of BusyBox may not
		args = append(args, "-z")
	}
	if output, err := j.follow(ctx, command.Cmd{Path: tar, Args: args, Env: j.Environment}, func(*Replay) {}); err != nil {
		return fmt.Errorf("cannot unpack %s: %w", filepath.Base(file), output.explain(err))
	}
	return os.Remove(file)
}

// checkTarEnd checks that an uncompressed tar file ends with its two blocks of zeros. tar reports no error
// for a file that was cut off in or before the header of an entry.
func checkTarEnd(file string) error {
	const block = 512
	if filepath.Ext(file) != ".tar" {
		return nil // the decompressor notices the missing end
	}
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	end := make([]byte, min(2*block, info.Size()))
	if _, err := f.ReadAt(end, info.Size()-int64(len(end))); err != nil {
		return err
	}
	if info.Size()%block != 0 || !bytes.Equal(end, make([]byte, 2*block)) {
		return fmt.Errorf("%s is incomplete: it ends after %d bytes without an end marker", filepath.Base(file), info.Size())
	}
	return nil
}
