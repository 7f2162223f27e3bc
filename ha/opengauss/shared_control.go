// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"math/bits"
	"os"
	"strings"

	"github.com/gausskit/gausskit/dms"
	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/dss/volume"
	"github.com/gausskit/gausskit/ha"
)

// This file reads the state of a database on shared storage while none of its servers is running.
// It reads the volumes directly, without a dssserver.

// storedControl is the content of pg_control on the shared storage.
type storedControl struct {
	systemID uint64
	state    ControlState
	redo     ha.LSN    // of the last checkpoint
	last     LogRecord // the last WAL record that the file refers to
	follows  bool      // the database belongs to a standby cluster
	together int       // number of members that took part in the last DMS reform
}

// readStored reads pg_control and the WAL record that it refers to.
func (e *SharedEngine) readStored() (c storedControl, err error) {
	data, err := e.openGroup(dms.ParamDataVG, dms.ParamVG)
	if err != nil {
		return c, err
	}
	defer func() { err = errors.Join(err, data.Close()) }()
	b, err := readControlFile(data.FS())
	if err != nil {
		return c, err
	}
	c.systemID = binary.LittleEndian.Uint64(b)
	checkpoint, least, segment, err := c.parse(b)
	if err != nil {
		return c, err
	}
	log, err := e.openGroup(dms.ParamXLogVG, dms.ParamDataVG, dms.ParamVG)
	if err != nil {
		return c, err
	}
	defer func() { err = errors.Join(err, log.Close()) }()
	dir, err := fs.Sub(log.FS(), "pg_xlog")
	if err != nil {
		return c, err
	}
	if c.last, err = readRecord(dir, checkpoint, segment); err != nil {
		return c, fmt.Errorf("cannot determine the end of the WAL: %w", err)
	}
	c.last.End = max(c.last.End, least)
	return c, nil
}

// openGroup opens the volume group named by the first of these parameters that is set.
func (e *SharedEngine) openGroup(params ...string) (*volume.Group, error) {
	c, err := e.db.conf.Load()
	if c == nil {
		return nil, err
	}
	name := dss.VGsPath(e.cfg.DSS.Home)
	text, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	groups := dss.ParseVGs(name, string(text))
	for _, param := range params {
		s, ok := c.Get(param)
		if !ok || s.Value == "" {
			continue
		}
		g, ok := groups.Get(strings.TrimPrefix(s.Value, "+"))
		if !ok {
			return nil, fmt.Errorf("%s: volume group %s (set in %s) does not exist", name, s.Value, param)
		}
		return volume.OpenGroup(g.Path)
	}
	return nil, fmt.Errorf("%s does not set %s", e.db.conf.Path(), params[0])
}

// readSystemID reads the system identifier of the database on the storage.
func (e *SharedEngine) readSystemID() (id uint64, err error) {
	g, err := e.openGroup(dms.ParamDataVG, dms.ParamVG)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, g.Close()) }()
	b, err := readControlFile(g.FS())
	if err != nil {
		return 0, err
	}
	return binary.LittleEndian.Uint64(b), nil
}

// readTogether returns how many members took part in the last reform, or 0 if that is unknown.
func (e *SharedEngine) readTogether() int { return e.peekControl().together }

// readRedo returns where a crash recovery would begin, or 0 if that is unknown.
func (e *SharedEngine) readRedo() ha.LSN { return e.peekControl().redo }

// peekControl returns the parts of pg_control that are readable.
func (e *SharedEngine) peekControl() (c storedControl) {
	g, err := e.openGroup(dms.ParamDataVG, dms.ParamVG)
	if err != nil {
		return c
	}
	defer g.Close()
	b, err := readControlFile(g.FS())
	if err != nil {
		return c
	}
	if _, _, _, err := c.parse(b); err != nil {
		c.parseReform(b[controlSize:])
	}
	return c
}

// SystemIDOnVolume returns the system identifier of the database stored in a DSS volume group,
// given the path of the group's entry volume. It reads the first field of pg_control, and needs no
// server.
func SystemIDOnVolume(entry string) (id uint64, err error) {
	g, err := volume.OpenGroup(entry)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, g.Close()) }()
	b, err := readControlFile(g.FS())
	if err != nil {
		return 0, fmt.Errorf("%s: %w", entry, err)
	}
	return binary.LittleEndian.Uint64(b), nil
}

// The layout of pg_control on shared storage (pg_control.h, ss_dms_recovery.h). The control data is
// on the first page, and the reform data is on the page that follows the 64 per-instance pages.
const (
	controlSize   = 228 // size in bytes, including the checksum
	controlPage   = 8192
	reformAt      = 64 * controlPage
	reformSize    = 40
	reformStandby = 1 // RUN_MODE_STANDBY
)

// readControlFile reads and concatenates the control data and the reform data in pg_control. Older
// releases lack the reform data. The result has at least 8 bytes.
func readControlFile(dir fs.FS) (b []byte, err error) {
	f, err := dir.Open("pg_control")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	r, ok := f.(io.ReaderAt)
	if !ok {
		return nil, fmt.Errorf("pg_control: %w", errors.ErrUnsupported)
	}
	b = make([]byte, controlSize+reformSize)
	n, err := r.ReadAt(b[:controlSize], 0)
	if err != nil && !errors.Is(err, io.EOF) || n < 8 {
		return nil, fmt.Errorf("pg_control: %w", errors.Join(err, io.ErrUnexpectedEOF))
	}
	if _, err := r.ReadAt(b[controlSize:], reformAt); err != nil && !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("pg_control: %w", err)
	}
	return b, nil
}

// parse decodes the remaining control data returned by readControlFile. It returns the start of the
// last checkpoint, the minimum recovery point and the WAL segment size.
func (c *storedControl) parse(b []byte) (checkpoint, least ha.LSN, segment uint64, err error) {
	const atState, atCheckpoint, atRedo, atMin, atSegment, atSum = 20, 32, 48, 136, 204, 224
	u32 := func(at int) uint32 { return binary.LittleEndian.Uint32(b[at:]) }
	if sum := crc32.Checksum(b[:atSum], crc32.MakeTable(crc32.Castagnoli)); sum != u32(atSum) {
		return 0, 0, 0, fmt.Errorf("pg_control: %w", ErrChecksum)
	}
	states := [...]ControlState{ControlStartingUp, ControlShutDown, ControlShutDownRecovery, ControlShuttingDown,
		ControlCrashRecovery, ControlArchiveRecovery, ControlProduction}
	if n := u32(atState); n < uint32(len(states)) {
		c.state = states[n]
	}
	c.redo = ha.LSN(binary.LittleEndian.Uint64(b[atRedo:]))
	c.parseReform(b[controlSize:])
	segment = uint64(u32(atSegment))
	if segment < walPage || segment > 1<<32 || segment&(segment-1) != 0 {
		return 0, 0, 0, fmt.Errorf("%w: pg_control: invalid segment size %d", ErrFormat, segment)
	}
	return ha.LSN(binary.LittleEndian.Uint64(b[atCheckpoint:])), ha.LSN(binary.LittleEndian.Uint64(b[atMin:])), segment, nil
}

// parseReform decodes the reform data, unless its checksum is wrong.
func (c *storedControl) parseReform(reform []byte) {
	const atStable, atMode, atSum = 8, 28, 32
	if sum := crc32.Checksum(reform[:atSum], crc32.MakeTable(crc32.Castagnoli)); sum == binary.LittleEndian.Uint32(reform[atSum:]) {
		c.follows = binary.LittleEndian.Uint32(reform[atMode:]) == reformStandby
		c.together = bits.OnesCount64(binary.LittleEndian.Uint64(reform[atStable:]))
	}
}
