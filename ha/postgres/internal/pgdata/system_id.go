// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"slices"
)

// WithSystemID returns the content of a control file with another system identifier. The identifier
// is the first field of ControlFileData (pg_control.h), and a CRC-32C of all earlier fields is the
// last one. The position of the checksum depends on the release, so the function searches for it.
func WithSystemID(control []byte, id uint64) ([]byte, error) {
	const shortest, longest = 256, 512 // bounds for the size of ControlFileData
	table := crc32.MakeTable(crc32.Castagnoli)
	for end := shortest; end+4 <= min(len(control), longest); end += 4 {
		if crc32.Checksum(control[:end], table) == binary.NativeEndian.Uint32(control[end:]) {
			control = slices.Clone(control)
			binary.NativeEndian.PutUint64(control, id)
			binary.NativeEndian.PutUint32(control[end:], crc32.Checksum(control[:end], table))
			return control, nil
		}
	}
	return nil, errors.New("cannot change the system identifier: the control file has no valid checksum")
}
