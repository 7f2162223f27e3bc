// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dms

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
)

// Location of the reform page in the control file of a shared-storage cluster. The files are
// pg_control and pg_control.backup, at the root of the data volume group.
const (
	ControlOffset = 64 * ControlSize // byte offset of page 64
	ControlSize   = 8192             // size of the page in bytes
)

// Lengths of the used part of the page, including the checksum.
const (
	controlLength    = 36
	oldControlLength = 16
	controlVersion   = 1
)

// ErrChecksum means that a reform page's checksum does not match its content. The page was read
// while the server was writing it, is corrupt, or was never written.
var ErrChecksum = errors.New("dms: checksum mismatch in the reform page")

// Control is the reform page, which records the stable members of the cluster and which of them is
// primary. The primary reads the page at the start of each reform and writes it at the end. Control
// is comparable.
type Control struct {
	Version  uint32       // page layout: 1, or 0 for the unnumbered layout of 3.1.1 and 5.0.0
	Stable   InstanceSet  // the members after the last reform
	Primary  int          // instance id; -1 before the first reform
	Recovery int          // instance id; no longer used, and not in layout 0
	State    ClusterState // always ClusterNormal if the page has layout 0
	RunMode  RunMode      // always RunModePrimary if the page has layout 0
}

// ReadControl reads the reform page from a control file.
func ReadControl(r io.ReaderAt) (Control, error) {
	b := make([]byte, controlLength)
	if n, err := r.ReadAt(b, ControlOffset); n < len(b) {
		if err == nil || errors.Is(err, io.EOF) {
			err = io.ErrUnexpectedEOF
		}
		return Control{}, fmt.Errorf("dms: cannot read the reform page at offset %d of the control file: %w", ControlOffset, err)
	}
	return ParseControl(b)
}

// ReadControlPair reads the reform page as the server does. It reads pg_control, and falls back to
// pg_control.backup on a read error or checksum mismatch (SSReadReformerCtrl in
// ss_reform_common.cpp). fromBackup reports which file was used. If both pages are valid but
// differ, the server was interrupted after writing the backup, which it writes first. The older
// page in pg_control then applies until the next reform.
func ReadControlPair(control, backup io.ReaderAt) (c Control, fromBackup bool, err error) {
	c, err = ReadControl(control)
	if err == nil {
		return c, false, nil
	}
	c, second := ReadControl(backup)
	if second != nil {
		return Control{}, false, fmt.Errorf("dms: neither copy of the control file has a valid reform page: %w", errors.Join(err, second))
	}
	return c, true, nil
}

// ParseControl parses the page. It needs at least 36 bytes, or 16 for layout 0, and detects the
// layout by its checksum. The error wraps [ErrChecksum] if neither layout matches, and [ErrFormat]
// for an invalid value.
func ParseControl(page []byte) (Control, error) {
	if len(page) < oldControlLength {
		return Control{}, fmt.Errorf("%w: reform page has %d bytes, want at least %d", ErrFormat, len(page), controlLength)
	}
	u32 := func(at int) uint32 { return binary.LittleEndian.Uint32(page[at:]) }
	stable := func(at int) InstanceSet { return InstanceSet(binary.LittleEndian.Uint64(page[at:])) }
	switch {
	case len(page) >= controlLength && u32(32) == castagnoli(page[:32]):
		c := Control{
			Version: u32(0), Stable: stable(8), Primary: int(int32(u32(16))), Recovery: int(int32(u32(20))),
			State: ClusterState(min(u32(24), 255)), RunMode: RunMode(min(u32(28), 255)),
		}
		if err := c.check(); err != nil {
			return Control{}, err
		}
		return c, nil
	case u32(12) == castagnoli(page[:12]):
		return Control{Stable: stable(0), Primary: int(int32(u32(8))), State: ClusterNormal}, nil
	}
	if len(bytes.Trim(page, "\x00")) == 0 {
		return Control{}, fmt.Errorf("%w: the page is empty: no reform page was ever written, or this is not a shared-storage control file", ErrChecksum)
	}
	return Control{}, fmt.Errorf("%w: the page matches neither the layout used since 5.0.1 nor the earlier one", ErrChecksum)
}

func castagnoli(b []byte) uint32 { return crc32.Checksum(b, crc32.MakeTable(crc32.Castagnoli)) }

func (c Control) check() error {
	switch {
	case c.Version != controlVersion:
		return fmt.Errorf("%w: reform page has layout %d, want %d", ErrFormat, c.Version, controlVersion)
	case !clusterStateWords.has(int(c.State)):
		return fmt.Errorf("%w: reform page has cluster status %d, want 0 to 2", ErrFormat, c.State)
	case !runModeWords.has(int(c.RunMode)):
		return fmt.Errorf("%w: reform page has run mode %d, want 0 or 1", ErrFormat, c.RunMode)
	}
	return nil
}

// IsPrimary reports whether the instance was the primary as of the last reform.
func (c Control) IsPrimary(id int) bool { return id >= 0 && c.Primary == id }

// MarshalBinary implements [encoding.BinaryMarshaler]. It returns the whole page with its checksum,
// padded with zeros. Do not write the page while a server is running.
func (c Control) MarshalBinary() ([]byte, error) {
	b := make([]byte, ControlSize)
	u32 := func(at int, v uint32) { binary.LittleEndian.PutUint32(b[at:], v) }
	if c.Version == 0 {
		if c.Recovery != 0 || c.State != ClusterNormal || c.RunMode != RunModePrimary {
			return nil, fmt.Errorf("%w: reform page: layout 0 stores only the members and the primary", ErrInvalid)
		}
		binary.LittleEndian.PutUint64(b, uint64(c.Stable))
		u32(8, uint32(c.Primary))
		u32(12, castagnoli(b[:12]))
		return b, nil
	}
	if err := c.check(); err != nil {
		return nil, err
	}
	u32(0, c.Version)
	binary.LittleEndian.PutUint64(b[8:], uint64(c.Stable))
	u32(16, uint32(c.Primary))
	u32(20, uint32(c.Recovery))
	u32(24, uint32(c.State))
	u32(28, uint32(c.RunMode))
	u32(32, castagnoli(b[:32]))
	return b, nil
}

// UnmarshalBinary implements [encoding.BinaryUnmarshaler] with [ParseControl].
// On an error c is unchanged.
func (c *Control) UnmarshalBinary(page []byte) error {
	got, err := ParseControl(page)
	if err != nil {
		return err
	}
	*c = got
	return nil
}
