// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/wal"
	"github.com/gausskit/gausskit/internal/format/quote"
)

// checkFiles checks that every segment of a relation exists and has a possible size.
func (s *session) checkFiles(ctx context.Context, r *relation) error {
	// The last segments are examined first, because a segment is complete before the next one is used.
	continues := false
	for segment := r.blocks/s.segmentBlocks + 2; segment >= 0; segment-- {
		path, _ := s.locate(r, segment*s.segmentBlocks)
		size, exists, err := s.fileSize(ctx, path)
		switch {
		case err != nil:
			return err
		case !exists && (segment == 0 || continues):
			return faultf(MissingFile, "file %s does not exist", path)
		case continues && size < s.segmentBlocks*s.blockSize:
			return faultf(TruncatedFile, "file %s has only %d bytes, although another segment follows it", path, size)
		case size%s.blockSize != 0 && r.method != "hash": // a hash index is extended with an initialized page
			if err := s.checkPartialPage(ctx, path, size); err != nil {
				return err
			}
		}
		continues = continues || size >= s.blockSize
	}
	if !continues && (r.Kind == kindIndex || r.isSequence()) {
		return faultf(TruncatedFile, "file %s is empty", r.path)
	}
	if r.hasRows() && r.blocks < r.Estimate {
		return s.checkVisibilityMap(ctx, r)
	}
	return nil
}

func (s *session) fileSize(ctx context.Context, path string) (size int64, exists bool, err error) {
	if s.dataDir != "" {
		if info, err := os.Stat(filepath.Join(s.dataDir, path)); err == nil {
			return info.Size(), true, nil
		} else if errors.Is(err, fs.ErrNotExist) && s.seesDirectory(filepath.Dir(path)) {
			return 0, false, nil
		}
	}
	v, err := s.queryRow(ctx, "SELECT (pg_stat_file(%s, true)).size", quote.Literal(path))
	if err != nil {
		return 0, false, err
	}
	return v.int(0), v[0] != "", nil
}

// seesDirectory reports whether this process can read a database's directory. The server may have other mounts.
func (s *session) seesDirectory(dir string) bool {
	if !strings.HasPrefix(dir, "pg_tblspc") {
		return true
	}
	_, err := os.Stat(filepath.Join(s.dataDir, dir))
	return err == nil
}

// measure returns the size of a relation from the path of its first segment, or 0 if the path is empty.
func (s *session) measure(ctx context.Context, first string) (total int64, err error) {
	for full := first != ""; full; {
		path, _ := s.locate(&relation{path: first}, total/s.blockSize)
		size, _, err := s.fileSize(ctx, path)
		if err != nil {
			return 0, err
		}
		total, full = total+size, size == s.segmentBlocks*s.blockSize
	}
	return total, nil
}

// locate returns the file and the offset of a block.
func (s *session) locate(r *relation, block int64) (path string, offset int64) {
	path = r.path
	if segment := block / s.segmentBlocks; segment > 0 {
		path += "." + itoa(segment)
	}
	return path, block % s.segmentBlocks * s.blockSize
}

// findDataDir lets the session read files directly, which is faster, if the server's data directory
// is visible to this process.
func (s *session) findDataDir(ctx context.Context) {
	if s.open(ctx) != nil || s.gauss {
		return
	}
	v, err := s.queryRow(ctx, "SELECT current_setting('data_directory'), encode(pg_read_binary_file('postmaster.pid'), 'hex')")
	if err != nil {
		return
	}
	if text, err := os.ReadFile(filepath.Join(v[0], "postmaster.pid")); err == nil && hex.EncodeToString(text) == v[1] {
		s.dataDir = v[0]
	}
}

func readLocal(path string, offset int64, data []byte) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	n, err := f.ReadAt(data, offset)
	if err == io.EOF {
		err = nil
	}
	return data[:n], err
}

// readFile reads part of a file. The result is short if the file is.
func (s *session) readFile(ctx context.Context, path string, offset, length int64) ([]byte, error) {
	return s.readInto(ctx, path, offset, make([]byte, length))
}

// readInto is like readFile for the length of a buffer, which the result may share.
func (s *session) readInto(ctx context.Context, path string, offset int64, buffer []byte) ([]byte, error) {
	if s.dataDir != "" {
		// After a failure, the server tries too and classifies the error.
		if data, err := readLocal(filepath.Join(s.dataDir, path), offset, buffer); err == nil {
			return data, nil
		}
	}
	if err := s.open(ctx); err != nil {
		return nil, err
	}
	ctx, cancel := s.bounded(ctx)
	defer cancel()
	const binaryFormat = 1
	sql := fmt.Sprintf("SELECT pg_read_binary_file(%s, %d, %d, true)", quote.Literal(path), offset, len(buffer))
	if s.simple {
		rows, err := s.send(ctx, sql)
		if err != nil || rows[0][0] == "" { // NULL for a missing file
			return nil, err
		}
		return hex.DecodeString(strings.TrimPrefix(rows[0][0], `\x`))
	}
	result := s.conn.ExecParams(ctx, sql, nil, nil, nil, []int16{binaryFormat}).Read()
	if result.Err != nil {
		return nil, result.Err
	}
	return result.Rows[0][0], nil
}

// span is a range of blocks. To is exclusive.
type span struct {
	From int64 `json:"from,omitempty"`
	To   int64 `json:"to,omitempty"`
}

// peak is the greatest value seen in any page, and the block that has it.
type peak struct{ value, block int64 }

func (p *peak) raise(value, block int64) {
	if value > p.value {
		*p = peak{value, block}
	}
}

// pageScan collects what the pages of a relation refer to.
type pageScan struct {
	baseXID        uint32
	xid, lsn, link peak
	row            peak    // the number of blocks that a B-tree expects in its table
	doubtful       []int64 // invalid blocks that WAL replay may still overwrite
	zeroed         []int64
}

// checkPages checks pages as they are on disk, even if the server has them in its cache. It returns
// the blocks that are invalid but may be harmless; see [session.isFlushed].
func (s *session) checkPages(ctx context.Context, r *relation, spans []span) (doubtful []int64, err error) {
	const blocksPerRead = 32 // few enough to stay in the processor's cache
	if s.reached.lsn == 0 {
		if s.reached, err = s.limits(ctx, r); err != nil {
			return nil, err
		}
	}
	before := limits{s.reached.nextXID, s.reached.lsn, r.blocks}
	if s.buffer == nil {
		s.buffer = make([]byte, blocksPerRead*s.blockSize)
	}
	scan := pageScan{baseXID: before.nextXID, xid: peak{value: -1}}
	for _, sp := range spans {
		for block := sp.From; block < min(sp.To, r.blocks); {
			count := min(sp.To-block, r.blocks-block, blocksPerRead, s.segmentBlocks-block%s.segmentBlocks)
			path, offset := s.locate(r, block)
			data, err := s.readInto(ctx, path, offset, s.buffer[:count*s.blockSize])
			for i := int64(0); err == nil && (i+1)*s.blockSize <= int64(len(data)); i++ {
				err = s.scanPage(ctx, r, block+i, data[i*s.blockSize:(i+1)*s.blockSize], &scan)
			}
			if err != nil {
				return nil, err
			}
			block += count
		}
	}
	if err := s.checkZeroed(ctx, r, scan.zeroed); err != nil {
		return nil, err
	}
	if err := s.checkIndexedBlocks(ctx, r, scan.row); err != nil {
		return nil, err
	}
	if scan.exceeds(r, before) == nil {
		return scan.doubtful, nil
	}
	after, err := s.limits(ctx, r) // the server has advanced while the pages were read
	if err != nil {
		return nil, err
	}
	s.reached = after
	return scan.doubtful, scan.exceeds(r, after)
}

func (s *session) scanPage(ctx context.Context, r *relation, block int64, p page, scan *pageScan) error {
	if text, _ := p.defect(block, s.checksums, r.hasRows()); text != "" {
		return s.confirmDefect(ctx, r, block, bytes.Clone(p), scan)
	}
	if p.isNew() {
		scan.zeroed = append(scan.zeroed, block)
		return nil
	}
	scan.lsn.raise(int64(p.lsn()>>1), block) // halved to fit; WAL positions are even
	if r.hasRows() {
		scan.xid.raise(p.newestXID(scan.baseXID), block)
	} else if r.method == "btree" {
		scan.link.raise(p.lastLink(), block)
		scan.row.raise(p.indexedBlocks(), block)
	}
	return nil
}

// confirmDefect reads an invalid page again, because a read can overlap a write by the server.
func (s *session) confirmDefect(ctx context.Context, r *relation, block int64, p page, scan *pageScan) error {
	const writeTime = 20 * time.Millisecond
	if len(scan.doubtful) >= sampleBlocks {
		return nil
	}
	path, offset := s.locate(r, block)
	changed := func() (bool, error) {
		again, err := s.readFile(ctx, path, offset, s.blockSize)
		return !bytes.Equal(again, p), err
	}
	if err := sleep(ctx, writeTime); err != nil {
		return err
	}
	if differs, err := changed(); differs || err != nil {
		return err
	}
	text, torn := p.defect(block, s.checksums, r.hasRows())
	if torn {
		flushed := s.isFlushed(ctx)
		if differs, err := changed(); differs || err != nil {
			return err
		}
		if !flushed {
			scan.doubtful = append(scan.doubtful, block)
			return nil
		}
	}
	return faultf(InvalidPage, "block %d in file %s has %s", block, path, text)
}

// isFlushed reports whether the server has completed a checkpoint or restartpoint since it started,
// and requests one if not. Until then, the files may have pages that a crash or a base backup has
// torn, and that WAL replay has repaired only in the cache.
func (s *session) isFlushed(ctx context.Context) bool {
	const query = "SELECT checkpoint_time > pg_postmaster_start_time() FROM pg_control_checkpoint()"
	if v, err := s.queryRow(ctx, query); err == nil && v.bool(0) {
		return true
	}
	if _, err := s.query(ctx, "CHECKPOINT"); err != nil {
		return false
	}
	v, err := s.queryRow(ctx, query+" WHERE pg_is_in_recovery() UNION ALL SELECT true WHERE NOT pg_is_in_recovery()")
	return err == nil && v.bool(0)
}

// limits are the values that no page may exceed.
type limits struct {
	nextXID uint32
	lsn     wal.LSN
	blocks  int64
}

func (s *session) limits(ctx context.Context, r *relation) (limits, error) {
	v, err := s.queryRow(ctx, `SELECT age('%d'::xid), pg_relation_size('%d'::oid), CASE WHEN pg_is_in_recovery()
  THEN greatest(pg_last_wal_replay_lsn(), (pg_control_recovery()).min_recovery_end_lsn) ELSE pg_current_wal_insert_lsn() END - '0/0'`, firstNormalXID, r.OID)
	if err != nil {
		return limits{}, err
	}
	return limits{uint32(v.int(0)) + firstNormalXID, wal.LSN(v.int(2)), v.int(1) / s.blockSize}, nil
}

func (scan *pageScan) exceeds(r *relation, l limits) error {
	xid, lsn := scan.baseXID+uint32(scan.xid.value), wal.LSN(scan.lsn.value)<<1
	switch {
	case scan.xid.value >= 0 && int32(xid-l.nextXID) >= 0:
		return faultf(FutureTransaction, "a row in block %d has transaction ID %d, but the server's next ID is %d", scan.xid.block, xid, l.nextXID)
	case lsn > l.lsn && !r.Unlogged: // unlogged indexes use a counter instead of WAL positions
		return faultf(FutureWAL, "block %d was changed at WAL position %s, but the server is at %s", scan.lsn.block, lsn, l.lsn)
	case scan.link.value > 0 && scan.link.value >= l.blocks:
		return faultf(TruncatedFile, "block %d refers to block %d, but file %s has only %d blocks", scan.link.block, scan.link.value, r.path, l.blocks)
	}
	return nil
}
