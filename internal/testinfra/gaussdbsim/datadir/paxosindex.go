// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"os"
)

// PaxosFiles returns the names of the two files that store a DCF member's applied log index.
// gs_initdb -c creates them. A build updates but never creates them (backup.cpp:
// UpdatePaxosIndexFile), and a server cannot join its group without them (dcf_replication.cpp:
// InitAppliedIndex).
func PaxosFiles() []string { return []string{"paxosindex.backup", "paxosindex"} }

const (
	paxosSize = 32 // DCFData: version, applied index, least applied index, checksum
	paxosCRC  = 24
)

// PaxosIndex encodes an applied log index in the format of the paxosindex files.
func PaxosIndex(applied uint64) []byte {
	b := make([]byte, paxosSize)
	binary.LittleEndian.PutUint32(b, 1)
	binary.LittleEndian.PutUint64(b[8:], applied)
	binary.LittleEndian.PutUint64(b[16:], applied)
	binary.LittleEndian.PutUint32(b[paxosCRC:], crc32.Checksum(b[:paxosCRC], crc32.MakeTable(crc32.Castagnoli)))
	return b
}

// CheckPaxosIndex validates the paxosindex files, as a server does when it joins its DCF group.
func (d Dir) CheckPaxosIndex() error {
	for _, name := range PaxosFiles() {
		b, err := os.ReadFile(d.Path(name))
		if err != nil {
			return fmt.Errorf("open paxos index file: %w", err)
		}
		if len(b) != paxosSize || binary.LittleEndian.Uint32(b[paxosCRC:]) != crc32.Checksum(b[:paxosCRC], crc32.MakeTable(crc32.Castagnoli)) {
			return fmt.Errorf("incorrect checksum in paxos index file: %q", d.Path(name))
		}
	}
	return nil
}

// UpdatePaxosIndex rewrites the existing files. A missing file is an error.
func (d Dir) UpdatePaxosIndex(applied uint64) error {
	for _, name := range PaxosFiles() {
		if !d.Exists(name) {
			return fmt.Errorf("canonicalize paxos index file %s failed", d.Path(name))
		}
		if err := d.Write(name, PaxosIndex(applied)); err != nil {
			return err
		}
	}
	return nil
}
