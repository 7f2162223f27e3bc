// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// Term is the term of the openGauss primary that archives a file.
//
// openGauss has no timelines. A primary that has been replaced can still archive its last segment, as it does in a
// clean shutdown, and its successor completes a different segment of that name. The later term belongs in the archive.
type Term int64

// NoTerm stands for PostgreSQL, for a standby, and for a file that an earlier release has archived.
// Such a file neither replaces another, nor is replaced.
const NoTerm Term = -1

// ReadTerm returns the term in a data directory of openGauss.
func ReadTerm(dataDir string) (Term, error) {
	content, err := os.ReadFile(filepath.Join(dataDir, "term_file"))
	switch {
	case errors.Is(err, fs.ErrNotExist): // the server has never been promoted
		return 0, nil
	case err != nil:
		return NoTerm, fmt.Errorf("cannot read the server's term: %w", err)
	case len(content) < 4:
		return NoTerm, nil
	}
	return Term(binary.NativeEndian.Uint32(content)), nil
}

// String returns the decimal number.
func (t Term) String() string { return strconv.FormatInt(int64(t), 10) }

// supersedes reports whether the primary of this term replaces a different file from the stored term, in an archive
// whose latest recorded term is given.
//
// For example, term 5 replaces the file of term 4, and term 4 then fails. If term 7 has continued the WAL of term 5,
// then term 6 fails too, although the file is from term 5.
func (t Term) supersedes(stored, latest Term) bool {
	return stored != NoTerm && stored < t && latest <= t
}

const stampPrefix = "term "

// stamp returns the comment in the gzip header of an archived file.
func (t Term) stamp() string {
	if t == NoTerm {
		return ""
	}
	return stampPrefix + t.String()
}

func parseStamp(comment string) Term {
	if number, found := strings.CutPrefix(comment, stampPrefix); found {
		return parseTerm(number)
	}
	return NoTerm
}

func parseTerm(text string) Term {
	n, err := strconv.ParseUint(text, 10, 32)
	if err != nil {
		return NoTerm
	}
	return Term(n)
}

func (d Database) termsDir() string { return filepath.Join(string(d), "terms") }

func (d Database) recordTerm(t Term) error {
	if t == NoTerm {
		return nil
	}
	return createDir(filepath.Join(d.termsDir(), t.String()))
}

func (d Database) latestTerm() (Term, error) {
	entries, err := entriesOf(d.termsDir())
	latest := NoTerm
	for _, e := range entries {
		latest = max(latest, parseTerm(e.Name()))
	}
	return latest, err
}
