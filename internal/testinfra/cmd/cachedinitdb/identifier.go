// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// renewIdentifier gives a stopped database a new system identifier. That is the first field of both control files
// (ControlFileData in pg_control.h), and part of each WAL segment's first page header (XLogLongPageHeaderData).
func renewIdentifier(data string) error {
	control, err := os.ReadFile(filepath.Join(data, "global", "pg_control"))
	if err != nil {
		return err
	}
	end := checksumOffset(control)
	if end < 0 {
		return fmt.Errorf("the control file in %s has no valid checksum", data)
	}
	old := slices.Clone(control[:8])
	binary.NativeEndian.PutUint64(control, uint64(time.Now().Unix())<<32|uint64(rand.Uint32()))
	binary.NativeEndian.PutUint32(control[end:], checksum(control[:end]))
	for _, name := range []string{"pg_control", "pg_control.backup"} {
		if err := os.WriteFile(filepath.Join(data, "global", name), control, 0o600); err != nil {
			return err
		}
	}
	segments, err := filepath.Glob(filepath.Join(data, "pg_xlog", "0*"))
	if err != nil {
		return err
	}
	for _, segment := range segments {
		if err := replaceInHeader(segment, old, control[:8]); err != nil {
			return err
		}
	}
	return nil
}

func checksum(data []byte) uint32 { return crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli)) }

// checksumOffset returns the position of the control file's last field, which differs between releases, or -1.
func checksumOffset(control []byte) int {
	for end := 8; end+4 <= len(control); end += 4 {
		if binary.NativeEndian.Uint32(control[end:]) == checksum(control[:end]) {
			return end
		}
	}
	return -1
}

// replaceInHeader leaves a segment that is not in use yet unchanged.
func replaceInHeader(segment string, old, identifier []byte) error {
	file, err := os.OpenFile(segment, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	header := make([]byte, 64)
	_, err = file.ReadAt(header, 0)
	if err == nil {
		_, err = file.WriteAt(bytes.Replace(header, old, identifier, 1), 0)
	}
	return errors.Join(err, file.Close())
}
