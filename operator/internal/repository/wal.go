// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// ErrNotArchived means that the archive does not have a file.
var ErrNotArchived = errors.New("not in the archive")

func (d Database) walFile(name string) string {
	return filepath.Join(d.walDir(), filepath.Base(name)+".gz")
}

// Archive stores a WAL file. It succeeds if the archive already has the same contents under that name,
// as after a failover. It replaces different contents only if they are from an earlier [Term].
func (d Database) Archive(path, name string, term Term) error {
	if err := d.archive(path, name, term); err != nil {
		return fmt.Errorf("archive %s: %w", name, err)
	}
	return nil
}

func (d Database) archive(path, name string, term Term) error {
	if err := createDir(d.walDir()); err != nil {
		return err
	}
	if err := d.recordTerm(term); err != nil {
		return err
	}
	source, err := os.Open(path)
	if err != nil {
		return err
	}
	defer source.Close()
	temporary, err := os.CreateTemp(d.walDir(), ".partial-")
	if err != nil {
		return err
	}
	defer os.Remove(temporary.Name())
	sum := newDigest()
	packed, _ := gzip.NewWriterLevel(temporary, gzip.BestSpeed) // the level is valid
	packed.Comment = term.stamp()
	_, err = io.Copy(io.MultiWriter(packed, sum), source)
	if err = errors.Join(err, packed.Close(), temporary.Chmod(0o660), temporary.Sync(), temporary.Close()); err != nil {
		return err
	}
	// Unlike a rename, a link fails if the file exists.
	err = os.Link(temporary.Name(), d.walFile(name))
	if errors.Is(err, fs.ErrExist) {
		err = d.reconcile(name, temporary.Name(), sum.sum(), term)
	}
	if err != nil {
		return err
	}
	return flush(d.walDir())
}

// reconcile decides between an archived file and a packed one of the same name, whose contents have the given digest.
func (d Database) reconcile(name, packed string, sum []byte, term Term) error {
	stored := newDigest()
	storedTerm, err := d.unpack(name, stored)
	if err != nil || bytes.Equal(stored.sum(), sum) {
		return err
	}
	latest, err := d.latestTerm() // after the file was read: its writer has recorded its term by then
	if err != nil {
		return err
	}
	if !term.supersedes(storedTerm, latest) {
		return fmt.Errorf("%s exists with other contents, and this member is not known to be a later primary than its writer", d.walFile(name))
	}
	kept := d.walFile(name + ".replaced-" + storedTerm.String())
	if err := os.Link(d.walFile(name), kept); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	if err := flush(d.walDir()); err != nil {
		return err
	}
	return os.Rename(packed, d.walFile(name))
}

// digest hashes a WAL file without its unused pages. After a switch of the segment, openGauss writes
// their headers on the primary, and may leave them zero on a standby.
type digest struct {
	hash hash.Hash
	page []byte // the incomplete last page
}

func newDigest() *digest { return &digest{hash: sha256.New()} }

func (d *digest) Write(data []byte) (int, error) {
	const size, header, continuesRecord = 8192, 24, 1
	rest := append(d.page, data...)
	for ; len(rest) >= size; rest = rest[size:] {
		page := rest[:size]
		if binary.NativeEndian.Uint16(page[2:])&continuesRecord == 0 && len(bytes.TrimLeft(page[header:], "\x00")) == 0 {
			page = []byte{0}
		}
		d.hash.Write(page)
	}
	d.page = append(d.page[:0], rest...)
	return len(data), nil
}

func (d *digest) sum() []byte {
	d.hash.Write(d.page)
	return d.hash.Sum(nil)
}

// Fetch writes an archived WAL file to path. The error matches [ErrNotArchived] if there is none.
func (d Database) Fetch(name, path string) error {
	if _, err := os.Stat(d.walFile(name)); errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("fetch %s: %w", name, ErrNotArchived)
	}
	target, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return fmt.Errorf("fetch %s: %w", name, err)
	}
	_, err = d.unpack(name, target)
	if err := errors.Join(err, target.Close()); err != nil {
		return fmt.Errorf("fetch %s: %w", name, errors.Join(err, os.Remove(path)))
	}
	return nil
}

// unpack returns the term in which a file was archived. It fails for a damaged file, because gzip has a checksum.
func (d Database) unpack(name string, to io.Writer) (Term, error) {
	stored, err := os.Open(d.walFile(name))
	if err != nil {
		return NoTerm, err
	}
	defer stored.Close()
	contents, err := gzip.NewReader(stored)
	if err == nil {
		_, err = io.Copy(to, contents)
	}
	if err != nil {
		return NoTerm, fmt.Errorf("unpack %s: %w", stored.Name(), err)
	}
	return parseStamp(contents.Comment), nil
}
