// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package archiver

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
)

// request is one run of the archive command, in the data directory.
type request struct {
	path, name, idFile string
	// onPrimary is true if the manager of a primary passes a copy. A standby's term_file can be from a failed promotion.
	onPrimary bool
}

// segment is a file on its way to an archive.
type segment struct {
	archive, name string
	term          uint32
	content       []byte
}

// place stores one segment in a directory or a bucket.
type place interface {
	// prepare fails if the archive cannot take segments yet.
	prepare() error
	recordTerm() error
	// add stores the segment, unless the archive has one of that name. It reports whether that one differs.
	add() (differs bool, err error)
	// terms returns the recorded terms, and where an operator finds them.
	terms() (names []string, location string, err error)
	// replace and setAside carry out a [Verdict], after add.
	replace() error
	setAside() error
}

func (s Settings) store(q request) error {
	seg, err := s.read(q)
	if err != nil {
		return err
	}
	var to place = &directory{segment: seg, home: s.Home}
	if s.Rclone != "" {
		to = &bucket{segment: seg, Settings: s}
	}
	if err := to.prepare(); err != nil {
		return err
	}
	if permit, _ := os.ReadFile(filepath.Join(s.RunDir, PermitFile)); string(permit) != s.Permit+seg.archive+"\n" { // an unreadable one permits nothing
		return notReadyError{fmt.Errorf("the manager has not confirmed that the archive %s exists, and that this member owns it", seg.archive)}
	}
	byServer := isSameFile(q.path, filepath.Join("pg_xlog", q.name))
	if byServer || q.onPrimary {
		if err := to.recordTerm(); err != nil {
			return err
		}
	}
	if differs, err := to.add(); err != nil || !differs {
		return err
	}
	recorded, location, err := to.terms()
	if err != nil {
		return err
	}
	switch verdict, later := Judge(seg.term, recorded, byServer); verdict {
	case Replace:
		return to.replace()
	case SetAside:
		return to.setAside()
	default:
		return fmt.Errorf("a later primary (term %s) uses the archive, which has a different %s; if this member is the current primary, delete %s",
			later, q.name, location)
	}
}

// read collects what a request is about.
func (s Settings) read(q request) (seg segment, err error) {
	seg.name = q.name
	if seg.archive, err = archiveName(s.ControlFile, q.idFile); err != nil {
		return seg, err
	}
	if !s.Termless {
		if seg.term, err = ReadTerm("."); err != nil {
			return seg, err
		}
	}
	seg.content, err = os.ReadFile(q.path)
	return seg, err
}

// archiveName returns the system identifier, followed by the restore ID if the database has one.
func archiveName(controlFile, idFile string) (string, error) {
	control, err := os.ReadFile(controlFile)
	if err != nil {
		return "", err
	}
	if len(control) < 8 {
		return "", fmt.Errorf("%s is too short to have a system identifier", controlFile)
	}
	name := strconv.FormatUint(binary.NativeEndian.Uint64(control), 10)
	id, err := os.ReadFile(idFile)
	if errors.Is(err, fs.ErrNotExist) {
		return name, nil
	}
	id = slices.DeleteFunc(id, func(c byte) bool { return c != '-' && (c < '0' || c > '9') })
	return name + "-" + string(id), err
}

// ReadTerm returns the term in a data directory, or 0 if it has none.
func ReadTerm(dataDir string) (uint32, error) {
	content, err := os.ReadFile(filepath.Join(dataDir, "term_file"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return 0, err
	}
	return binary.NativeEndian.Uint32(append(content, 0, 0, 0, 0)), nil
}

func isSameFile(a, b string) bool {
	first, aerr := os.Stat(a)
	second, berr := os.Stat(b)
	return aerr == nil && berr == nil && os.SameFile(first, second)
}

// packed returns the content in the format of gzip.
func (s segment) packed() []byte {
	var out bytes.Buffer
	w, _ := gzip.NewWriterLevel(&out, gzip.BestSpeed) // the level is valid, and the buffer does not fail
	_, _ = w.Write(s.content)
	_ = w.Close()
	return out.Bytes()
}
