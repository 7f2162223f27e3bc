// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package archive verifies and unpacks the archives in which openGauss is distributed.
package archive

import (
	"archive/tar"
	"bufio"
	"bytes"
	"compress/bzip2"
	"compress/gzip"
	"debug/elf"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/internal/deploy/agent"
)

// Server is the path of the server's program in an installation.
const Server = "bin/gaussdb"

// PoolFiles lists what an installation needs for shared storage.
func PoolFiles() []string {
	return []string{"bin/dssserver", "bin/perctrl", "lib/libdms.so", "lib/libclient.so"}
}

// Archive is a verified installation, as a plain tar file.
type Archive struct {
	Machine   string   // as GOARCH
	Build     string   // see BuildOf
	Libraries []string // that the server needs from the host
	PoolLacks []string // those of PoolFiles that are missing
	Size      int64

	file   *os.File
	prefix string // of the installation in the tar file
}

// BuildOf identifies a build by the size of its server, which is known without reading the file.
func BuildOf(size int64) string { return strconv.FormatInt(size, 10) }

// Open reads a tar file, plain or compressed with gzip or bzip2, or the package that contains such a file. It
// decompresses the file once, into a temporary file without a name.
func Open(name string) (*Archive, error) {
	source, err := os.Open(name)
	if err != nil {
		return nil, fmt.Errorf("cannot read the archive: %w", err)
	}
	defer source.Close()
	a := &Archive{}
	if a.file, err = os.CreateTemp(tempDir(), "gausskit-"); err == nil {
		err = os.Remove(a.file.Name())
	}
	if err != nil {
		return nil, fmt.Errorf("cannot decompress %s: %w", name, err)
	}
	if err = a.read(source, 1); err != nil {
		a.Close()
		if failed, ok := errors.AsType[*fs.PathError](err); ok && failed.Op == "write" {
			return nil, fmt.Errorf("cannot decompress %s: %w; set TMPDIR to a directory with more space", name, err)
		}
		return nil, fmt.Errorf("%s is damaged, or is no archive of the openGauss server: %w", name, err)
	}
	return a, nil
}

// tempDir avoids /tmp, which is often in memory.
func tempDir() string {
	if _, err := os.Stat("/var/tmp"); err != nil || os.Getenv("TMPDIR") != "" {
		return os.TempDir()
	}
	return "/var/tmp"
}

func decompressed(source io.Reader) (io.Reader, error) {
	buffered := bufio.NewReaderSize(source, 1<<20)
	magic, _ := buffered.Peek(3) // the tar reader reports a short file
	switch {
	case bytes.HasPrefix(magic, []byte{0x1f, 0x8b}):
		return gzip.NewReader(buffered)
	case string(magic) == "BZh":
		return bzip2.NewReader(buffered), nil
	}
	return buffered, nil
}

// isInner reports whether a file is the server's archive inside the package "All" or "Lite".
func isInner(name string) bool {
	name = strings.ToLower(path.Clean(name))
	isArchive := strings.HasSuffix(name, ".tar.bz2") || strings.HasSuffix(name, ".bin")
	return isArchive && strings.HasPrefix(name, "opengauss-") && !strings.Contains(name, "/")
}

// read replaces the temporary file with the content of source, or of an archive in it up to the given depth.
func (a *Archive) read(source io.Reader, depth int) error {
	plain, err := decompressed(source)
	if err != nil {
		return err
	}
	copied := io.NewOffsetWriter(a.file, 0)
	buffered := bufio.NewWriterSize(copied, 1<<20)
	var server [2]int64 // its offset and size
	var bundled []string
	for entries := tar.NewReader(io.TeeReader(plain, buffered)); ; {
		h, err := entries.Next()
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return err
		}
		name := path.Clean(h.Name)
		bundled = append(bundled, path.Base(name))
		switch prefix, isServer := strings.CutSuffix("/"+name, "/"+Server); {
		case !fs.ValidPath(name):
			return fmt.Errorf("the path %q leaves its directory", h.Name)
		case depth > 0 && isInner(name):
			return a.readInner(entries, buffered, plain)
		case isServer && h.Typeflag == tar.TypeReg:
			flushed, _ := copied.Seek(0, io.SeekCurrent) // this cannot fail
			server, a.prefix = [2]int64{flushed + int64(buffered.Buffered()), h.Size}, strings.TrimPrefix(prefix, "/")
		}
	}
	if _, err := io.Copy(io.Discard, plain); err != nil { // the checksum is at the end
		return err
	}
	if err := buffered.Flush(); err != nil {
		return err
	}
	a.Size, _ = copied.Seek(0, io.SeekCurrent) // this cannot fail
	return a.describe(io.NewSectionReader(a.file, server[0], server[1]), bundled)
}

func (a *Archive) readInner(inner io.Reader, outerCopy *bufio.Writer, outer io.Reader) error {
	outerCopy.Reset(io.Discard)
	if err := a.read(inner, 0); err != nil {
		return err
	}
	_, err := io.Copy(io.Discard, outer) // the checksum is at the end
	return err
}

func (a *Archive) describe(server *io.SectionReader, bundled []string) error {
	if server.Size() == 0 {
		return errors.New("it lacks " + Server)
	}
	program, err := elf.NewFile(server)
	if err != nil {
		return fmt.Errorf("%s: %w", Server, err)
	}
	needed, err := program.ImportedLibraries()
	a.Machine, a.Build = agent.Machine(program.Machine), BuildOf(server.Size())
	a.Libraries = slices.DeleteFunc(needed, func(name string) bool { return slices.Contains(bundled, name) })
	a.PoolLacks = slices.DeleteFunc(PoolFiles(), func(name string) bool { return slices.Contains(bundled, path.Base(name)) })
	return err
}

// Content returns the plain tar file, and the directory of the installation in it. The readers are independent.
func (a *Archive) Content() (content io.Reader, prefix string) {
	return io.NewSectionReader(a.file, 0, a.Size), a.prefix
}

// Close deletes the temporary file.
func (a *Archive) Close() { _ = a.file.Close() } // its content is not needed any more

// Unpack writes the files below prefix in a plain tar file to a directory, readable by all users. It writes nothing elsewhere.
func Unpack(content io.Reader, prefix, dir string) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	below := func(name string) (string, bool) {
		return strings.CutPrefix(path.Join("/", name), strings.TrimSuffix("/"+prefix, "/")+"/")
	}
	for entries := tar.NewReader(content); ; {
		h, err := entries.Next()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		name, ok := below(h.Name)
		if !ok || name == "" {
			continue
		}
		if h.Typeflag == tar.TypeLink {
			h.Linkname, _ = below(h.Linkname) // a link to a file elsewhere fails
		}
		if err := create(root, name, h, entries); err != nil {
			return err
		}
	}
}

func create(root *os.Root, name string, h *tar.Header, content io.Reader) error {
	if h.Typeflag == tar.TypeDir {
		return root.MkdirAll(name, 0o755)
	}
	if err := root.MkdirAll(path.Dir(name), 0o755); err != nil {
		return err
	}
	if err := root.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) { // after an interrupted run
		return err
	}
	switch h.Typeflag {
	case tar.TypeSymlink:
		return root.Symlink(h.Linkname, name)
	case tar.TypeLink:
		return root.Link(h.Linkname, name)
	case tar.TypeReg:
		mode := fs.FileMode(0o644)
		if h.Mode&0o100 != 0 {
			mode = 0o755
		}
		f, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
		if err != nil {
			return err
		}
		_, err = io.Copy(f, content)
		return errors.Join(err, f.Close())
	}
	return nil
}
