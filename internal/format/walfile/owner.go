// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package walfile

import (
	"encoding/binary"
	"io"
	"os"
	"strconv"
	"syscall"

	"github.com/gausskit/gausskit/internal/host/posix"
)

// SystemIDOf returns the system identifier in the first page header of a segment, in decimal. It returns "" for a
// file that has no such header, such as a timeline history file.
func SystemIDOf(path string) (string, error) {
	f, err := posix.OpenNoFollow(path, os.O_RDONLY|syscall.O_NONBLOCK, 0) // see Dir.OpenFile
	if err != nil {
		return "", err
	}
	defer f.Close()
	head, err := io.ReadAll(io.LimitReader(f, longHeader))
	if err != nil || len(head) < longHeader {
		return "", err
	}
	if !hasMagic(head) || flagsOf(head)&flagLong == 0 {
		return "", nil
	}
	return strconv.FormatUint(binary.NativeEndian.Uint64(head[shortHeader:]), 10), nil
}
