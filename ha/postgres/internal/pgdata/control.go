// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha"
)

// Control holds the fields of pg_controldata's output that the engine uses.
type Control struct {
	SystemID   string
	State      string // "shut down", "in production", "in archive recovery", ...
	Checkpoint ha.LSN // start of the last checkpoint record
	Redo       ha.LSN // redo start point of that checkpoint
	Timeline   uint32 // timeline of that checkpoint
	MinEnd     ha.LSN // minimum recovery end point of a standby
	MinEndTLI  uint32
	BlockSize  uint64 // WAL block size in bytes
	SegSize    uint64 // WAL segment size in bytes
	Checksums  bool
	Hints      bool   // wal_log_hints
	Limits     Limits // limits of the server that wrote the WAL
}

// The control file states that the engine distinguishes (src/bin/pg_controldata).
const (
	StateInProduction   = "in production"
	StateShutDown       = "shut down"
	stateShutInRecovery = "shut down in recovery"
	StateCrashRecovery  = "in crash recovery"
	stateArchRecovery   = "in archive recovery"
)

// CrashedAsStandby reports whether a stopped server was in archive recovery, and did not shut down cleanly.
func (c Control) CrashedAsStandby() bool { return c.State == stateArchRecovery }

// ParseControl reads the output of pg_controldata in the C locale.
func ParseControl(out string) (Control, error) {
	if damaged(out) {
		return Control{}, fmt.Errorf("pg_controldata: %w", ErrDamaged)
	}
	p := fieldReader{fields: ControlFields(out)}
	c := Control{
		SystemID:   p.text("Database system identifier"),
		State:      p.text("Database cluster state"),
		Checkpoint: p.lsn("Latest checkpoint location"),
		Redo:       p.lsn("Latest checkpoint's REDO location"),
		Timeline:   uint32(p.number("Latest checkpoint's TimeLineID", 32)),
		MinEnd:     p.lsn("Minimum recovery ending location"),
		MinEndTLI:  uint32(p.number("Min recovery ending loc's timeline", 32)),
		BlockSize:  p.number("WAL block size", 32),
		SegSize:    p.number("Bytes per WAL segment", 32),
		Checksums:  p.number("Data page checksum version", 32) != 0,
		Hints:      p.text("wal_log_hints setting") == "on",
	}
	for i, r := range LimitSettings {
		c.Limits[i] = int(p.number(r.label, 31))
	}
	if p.err == nil && (c.SegSize == 0 || c.BlockSize == 0 || c.SegSize%c.BlockSize != 0) {
		p.err = fmt.Errorf("invalid WAL segment size %d or block size %d", c.SegSize, c.BlockSize)
	}
	if p.err != nil {
		return Control{}, fmt.Errorf("pg_controldata: %w", p.err)
	}
	return c, nil
}

// ErrDamaged means that no value in the control file can be trusted.
var ErrDamaged = errors.New("the control file is damaged: its checksum is wrong")

// damaged reports whether pg_controldata warned that its results are unreliable. The program exits
// with status 0 in that case.
func damaged(out string) bool {
	out = strings.ToLower(out)
	return strings.Contains(out, "crc checksum does not match") || strings.Contains(out, "results below are untrustworthy")
}

// fieldReader parses fields and keeps the first error.
type fieldReader struct {
	fields map[string]string
	err    error
}

func (p *fieldReader) text(key string) string {
	v, ok := p.fields[key]
	if p.err == nil && (!ok || v == "") {
		p.err = fmt.Errorf("line %q is missing", key)
	}
	return v
}

func (p *fieldReader) lsn(key string) ha.LSN {
	l, err := ha.ParseLSN(p.text(key))
	if p.err == nil && err != nil {
		p.err = fmt.Errorf("%s: %w", key, err)
	}
	return l
}

func (p *fieldReader) number(key string, bits int) uint64 {
	n, err := strconv.ParseUint(p.text(key), 10, bits)
	if p.err == nil && err != nil {
		p.err = fmt.Errorf("%s: %w", key, err)
	}
	return n
}

// CurrentTimeline returns the timeline the data is on.
func (c Control) CurrentTimeline() uint32 { return max(c.Timeline, c.MinEndTLI) }

// KnownEnd returns the position that the WAL must have reached, according to the control file.
func (c Control) KnownEnd() ha.LSN { return max(c.Checkpoint, c.MinEnd) }

// WALName returns the name of the WAL segment that contains lsn.
func (c Control) WALName(tli uint32, lsn ha.LSN) string {
	seg := uint64(lsn) / c.SegSize
	perID := (1 << 32) / c.SegSize
	return fmt.Sprintf("%08X%08X%08X", tli, seg/perID, seg%perID)
}

// Sizes of the WAL page and segment headers (SizeOfXLogShortPHD and SizeOfXLogLongPHD in
// src/include/access/xlog_internal.h).
const (
	shortHeader = 24
	longHeader  = 40
	walAlign    = 8
)

// RecordEnd returns the end of the record that starts at lsn and has the given length in bytes.
// That position is also the start of the next record. The result includes alignment padding and any
// page headers within the record; length includes neither.
func (c Control) RecordEnd(lsn ha.LSN, length uint32) ha.LSN {
	pos, left := uint64(lsn), uint64(length)
	for {
		room := c.BlockSize - pos%c.BlockSize
		if left <= room {
			end := (pos + left + walAlign - 1) &^ (walAlign - 1)
			return ha.LSN(end)
		}
		left -= room
		pos += room
		if pos%c.SegSize == 0 {
			pos += longHeader
		} else {
			pos += shortHeader
		}
	}
}

// NewestTimeline searches the given pg_wal file names for segments that contain lsn. It returns the
// newest timeline among them, or 0 if there is none. If lsn is the first byte of a segment, that
// segment may not exist yet.
func (c Control) NewestTimeline(names []string, lsn ha.LSN) uint32 {
	at := c.WALName(0, lsn)[8:]
	before := at
	if lsn > 0 {
		before = c.WALName(0, lsn-1)[8:]
	}
	var newest uint32
	for _, name := range names {
		if len(name) != 24 || name[8:] != at && name[8:] != before {
			continue
		}
		if tli, err := strconv.ParseUint(name[:8], 16, 32); err == nil {
			newest = max(newest, uint32(tli))
		}
	}
	return newest
}
