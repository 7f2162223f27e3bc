// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"
)

// Conditions for [session.checkGaussFiles].
const (
	ownFiles   = "c.oid = $1"
	indexFiles = `c.oid IN (SELECT indexrelid FROM pg_index WHERE indrelid = $1 AND indisvalid AND indisusable)
AND c.relam IN (SELECT oid FROM pg_am WHERE amname IN ('btree', 'ubtree'))`
)

// gaussFilesQuery lists the first file of each relation or partition, with the options of the relation and of its table.
// No function returns the path of an index partition, so a partition has another file of its directory, and its own name.
const gaussFilesQuery = `SELECT c.oid::regclass, CASE WHEN c.parttype = 'n' THEN pg_relation_filepath(c.oid) WHEN p.reltablespace = '0'::oid THEN pg_relation_filepath('pg_class'::regclass)
  ELSE (SELECT pg_partition_filepath(q.oid) FROM pg_partition q WHERE q.reltablespace = p.reltablespace AND q.parttype IN ('p', 's') AND q.relfilenode <> '0'::oid LIMIT 1) END,
  c.reloptions, (SELECT reloptions FROM pg_class WHERE oid = $1), c.oid, current_setting('data_directory'),
  current_setting('enable_double_write'), current_setting('enable_incremental_checkpoint'), p.relfilenode
FROM pg_class c LEFT JOIN pg_partition p ON p.parentid = c.oid AND p.indisusable AND p.relfilenode <> '0'::oid WHERE c.parttype <> 's' AND `

// otherStorage matches the options of relations whose files are not a plain series of pages.
var otherStorage = regexp.MustCompile(`(?i)segment=(on|[ty1])|compresstype=[^0]|orientation=[^r]`) // read-only

// checkGaussFiles verifies the checksums of pages that the server would read only in a planned query.
func (s *session) checkGaussFiles(ctx context.Context, r *relation, which string, whole bool) error {
	if s.shared {
		return nil // the files are in DSS
	}
	rows, err := s.queryCatalog(ctx, "files", gaussFilesQuery+which, r.OID)
	for _, v := range rows {
		if v[1] == "" || otherStorage.MatchString(v[2]+v[3]) {
			continue
		}
		isPartition := v[8] != ""
		if isPartition {
			v[1] = filepath.Join(filepath.Dir(v[1]), v[8])
		}
		valid, invalid, err := scanChecksums(ctx, filepath.Join(v[5], v[1]), s.blockSize, whole)
		if which == indexFiles && valid == 0 && !isPartition {
			if size, err := s.queryRow(ctx, "SELECT pg_relation_size('%d'::oid)", v.int(4)); err == nil && size[0] == "0" {
				return &indexFault{faultf(MissingFile, "file %s of the index %s is missing or empty", v[1], v[0]), v[0]}
			}
		}
		if err != nil {
			return fmt.Errorf("cannot read %s: %w", v[0], err)
		}
		text := fmt.Sprintf("block %d of %s (file %s) has a wrong checksum", invalid, v[0], v[1])
		switch {
		case invalid < 0:
		case valid == 0:
			return faultf(Unchecked, "%s, or a format that this check does not know", text)
		case v[6] != "on" || v[7] != "on": // otherwise a start repairs torn pages on disk
			return fmt.Errorf("%s, but %w", text, errUnflushed)
		case which == indexFiles:
			return &indexFault{faultf(InvalidPage, "%s", text), v[0]}
		default:
			return faultf(InvalidPage, "%s", text)
		}
	}
	return err
}

// scanChecksums reads all or some pages of the file first and its further segments. It returns the number of valid
// pages that it has seen, and an invalid block or -1. The checksum is PostgreSQL's (bufpage.cpp: PageIsVerified).
func scanChecksums(ctx context.Context, first string, blockSize int64, whole bool) (valid, invalid int64, err error) {
	const segmentBytes = 1 << 30
	scan := checksumScan{blockSize: blockSize, invalid: -1}
	for segment, path := int64(0), first; ; segment, path = segment+1, first+"."+itoa(segment+1) {
		info, err := os.Stat(path)
		if segment > 0 && errors.Is(err, fs.ErrNotExist) {
			return scan.valid, scan.invalid, nil
		}
		if err == nil {
			spans := []span{{0, info.Size() / blockSize}}
			if !whole {
				spans = sampleOf(spans[0].To)
			}
			err = scan.segment(ctx, path, segment*segmentBytes/blockSize, spans)
		}
		if err != nil || info.Size() != segmentBytes {
			return scan.valid, scan.invalid, err
		}
	}
}

type checksumScan struct{ blockSize, valid, invalid int64 }

// segment checks spans of a file that begins with the block base.
func (c *checksumScan) segment(ctx context.Context, path string, base int64, spans []span) error {
	const blocksPerRead, writeTime = 32, 20 * time.Millisecond
	buffer := make([]byte, blocksPerRead*c.blockSize)
	for _, sp := range spans {
		for from := sp.From; from < sp.To && ctx.Err() == nil; from += blocksPerRead {
			data, err := readLocal(path, from*c.blockSize, buffer[:min(blocksPerRead, sp.To-from)*c.blockSize])
			if err != nil {
				return err
			}
			block := from
			for p := range slices.Chunk(page(data), int(c.blockSize)) {
				switch {
				case int64(len(p)) < c.blockSize, p.isNew():
				case p.u16(8) == p.checksum(base+block):
					c.valid++
				case c.invalid < 0 && sleep(ctx, writeTime) == nil: // the read may have overlapped a write
					again, err := readLocal(path, block*c.blockSize, make([]byte, c.blockSize))
					if err != nil {
						return err
					}
					if bytes.Equal(again, p) {
						c.invalid = base + block
					}
				}
				block++
			}
		}
	}
	return context.Cause(ctx)
}
