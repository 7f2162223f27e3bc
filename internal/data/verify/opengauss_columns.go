// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
)

// methodColumns is the method of a column table of openGauss.
const methodColumns = "columns"

// columnStoresQuery lists the descriptor table and the path of a column table, or of each of its partitions.
const columnStoresQuery = `SELECT relcudescrelid::regclass, pg_relation_filepath(oid), current_setting('data_directory')
FROM pg_class WHERE oid = $1 AND relcudescrelid <> '0'::oid
UNION ALL SELECT relcudescrelid::regclass, pg_partition_filepath(oid), current_setting('data_directory')
FROM pg_partition WHERE parentid = $1 AND relcudescrelid <> '0'::oid`

// unitsStatement reads a descriptor table without planning a query. The column cu_pointer is a number in a text value.
const unitsStatement = "SET LOCAL client_encoding = 'SQL_ASCII'; COPY %s (col_id, size, cu_pointer) TO STDOUT (FORMAT 'binary')"

// checkColumnFiles compares the sizes of a column table's files with the units that they must hold. It must precede any
// read of the table: after a short read, the server leaves the unit marked as being loaded, and the next reader spins
// until the server is restarted (cstore_am.cpp: CStoreAbortCU).
func (s *session) checkColumnFiles(ctx context.Context, r *relation) error {
	if r.method != methodColumns || s.shared {
		return nil
	}
	stores, err := s.queryCatalog(ctx, "columns", columnStoresQuery, r.OID)
	if err != nil {
		return err
	}
	for _, v := range stores {
		ends, err := s.readUnits(ctx, v[0])
		if err != nil {
			return err
		}
		if err := ends.check(v[2], v[1]); err != nil {
			return err
		}
	}
	return nil
}

func (s *session) readUnits(ctx context.Context, descriptors string) (columnEnds, error) {
	ctx, cancel := s.bounded(ctx)
	defer cancel()
	ends := columnEnds{}
	_, err := s.conn.CopyTo(ctx, ends, fmt.Sprintf(unitsStatement, descriptors))
	return ends, err
}

type columnSegment struct{ column, segment int64 }

// columnEnds has the least size of each file of a column table.
type columnEnds map[columnSegment]int64

// Write takes one row of [unitsStatement].
func (c columnEnds) Write(message []byte) (int, error) {
	const (
		header       = "PGCOPY\n\xff\r\n\x00" + "\x00\x00\x00\x00" + "\x00\x00\x00\x00"
		trailer      = "\xff\xff"
		columnAt     = 2 + 4 // after the number of fields, and the length of the first
		sizeAt       = columnAt + 4 + 4
		pointerAt    = sizeAt + 8 + 4
		segmentBytes = 1 << 30
	)
	fields := bytes.TrimPrefix(message, []byte(header))
	if len(fields) == 0 || string(fields) == trailer {
		return len(message), nil
	}
	if len(fields) < columnAt+4 {
		return 0, fmt.Errorf("a descriptor of a column unit has only %d bytes", len(fields))
	}
	column := int64(int32(binary.BigEndian.Uint32(fields[columnAt:])))
	if column <= 0 { // the bitmap of deleted rows
		return len(message), nil
	}
	if len(fields) != pointerAt+8 {
		return 0, fmt.Errorf("a descriptor of a unit of column %d has %d bytes, instead of %d", column, len(fields), pointerAt+8)
	}
	size := int64(int32(binary.BigEndian.Uint64(fields[sizeAt:]))) // the server keeps it in 32 bits
	from := int64(binary.LittleEndian.Uint64(fields[pointerAt:]))
	for end := from + size; from >= 0 && from < end; from += segmentBytes - from%segmentBytes {
		file := columnSegment{column, from / segmentBytes}
		c[file] = max(c[file], min(end-file.segment*segmentBytes, segmentBytes))
	}
	return len(message), nil
}

// check returns a fault for the first file that is missing or too short.
func (c columnEnds) check(dataDir, table string) error {
	if _, err := os.Stat(filepath.Join(dataDir, filepath.Dir(table))); err != nil {
		return fmt.Errorf("cannot check the column files: %w", err)
	}
	byName := func(a, b columnSegment) int {
		return cmp.Or(cmp.Compare(a.column, b.column), cmp.Compare(a.segment, b.segment))
	}
	for _, file := range slices.SortedFunc(maps.Keys(c), byName) {
		path := fmt.Sprintf("%s_C%d.%d", table, file.column, file.segment)
		info, err := os.Stat(filepath.Join(dataDir, path))
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return faultf(MissingFile, "file %s of column %d is missing", path, file.column)
		case err != nil:
			return fmt.Errorf("cannot check the column files: %w", err)
		case info.Size() < c[file]:
			return faultf(TruncatedFile, "file %s has only %d bytes, but the data of column %d ends at byte %d", path, info.Size(), file.column, c[file])
		}
	}
	return nil
}
