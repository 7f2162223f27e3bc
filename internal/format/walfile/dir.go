// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package walfile

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"io"
	"io/fs"
	"math/bits"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/ha/wal"
	"github.com/gausskit/gausskit/internal/data/history"
	"github.com/gausskit/gausskit/internal/format/pgformat"
	"github.com/gausskit/gausskit/internal/host/posix"
)

// PostgreSQL and openGauss use the same page header (XLogPageHeaderData and
// XLogLongPageHeaderData), stored in native byte order.
const (
	shortHeader = 24
	longHeader  = 40

	flagContinues  = 0x1 // the page begins with the rest of a record
	flagLong       = 0x2
	flagOverwrites = 0x8 // the rest of a record was lost in a crash; PostgreSQL only
)

// Segment is a file with the name of a WAL segment.
type Segment struct {
	Name     string
	Timeline uint32
	Size     int64
	Modified time.Time
	// Start is the WAL position of the segment's first byte, or 0 if the segment size is unknown.
	Start wal.LSN
	// Valid reports whether the file's contents match the WAL position in its name. It is false for
	// a recycled segment that has not been overwritten yet.
	Valid bool
}

// Branch records a timeline switch. End is the position at which the old timeline ended.
type Branch = history.Span

// Dir is a directory of WAL segments as it was when [Open] listed it.
type Dir struct {
	Path string
	// Segments are ordered by position, then by timeline.
	Segments []Segment
	// SegmentSize and SystemID are 0 when no segment has a readable header.
	SegmentSize, SystemID uint64

	format   Format
	pageSize uint64
}

// Open lists a WAL directory. Sizes come from the segments themselves, so Open works even if the
// control file is damaged.
func Open(path string, format Format) (*Dir, error) {
	entries, err := os.ReadDir(path)
	if err != nil {
		return nil, err
	}
	d := &Dir{Path: path, format: format}
	for _, entry := range entries {
		if s, ok := segmentOf(entry); ok {
			d.Segments = append(d.Segments, s)
		}
	}
	slices.SortFunc(d.Segments, func(a, b Segment) int {
		return cmp.Or(cmp.Compare(a.Name[8:], b.Name[8:]), cmp.Compare(a.Timeline, b.Timeline))
	})
	for i := 0; i < len(d.Segments) && d.SegmentSize == 0; i++ {
		d.learnSizes(d.Segments[i])
	}
	for i := 0; i < len(d.Segments) && d.SegmentSize != 0; i++ {
		s := &d.Segments[i]
		s.Start = startOf(s.Name, d.SegmentSize)
		// Check the second page too, in case the first page is damaged.
		s.Valid = isPageAt(d.header(*s, 0), s.Start) || isPageAt(d.header(*s, d.pageSize), s.Start+wal.LSN(d.pageSize))
	}
	return d, nil
}

func segmentOf(entry fs.DirEntry) (Segment, bool) {
	name := entry.Name()
	if len(name) != 24 || !entry.Type().IsRegular() {
		return Segment{}, false
	}
	timeline, terr := strconv.ParseUint(name[:8], 16, 32)
	_, perr := strconv.ParseUint(name[8:], 16, 64)
	info, err := entry.Info()
	if cmp.Or(terr, perr, err) != nil {
		return Segment{}, false
	}
	return Segment{Name: name, Timeline: uint32(timeline), Size: info.Size(), Modified: info.ModTime()}, true
}

// startOf returns the WAL position at which the named segment starts. The name must already have
// been validated by segmentOf.
func startOf(name string, size uint64) wal.LSN {
	n, _ := strconv.ParseUint(name[8:], 16, 64)
	return wal.LSN(n&^0xFFFFFFFF + n&0xFFFFFFFF*size)
}

// OpenFile opens a file in the WAL directory. It does not follow symbolic links, because the
// manager may be running as root while the directory is owned by the database user.
func (d *Dir) OpenFile(name string) (*os.File, error) {
	return posix.OpenNoFollow(filepath.Join(d.Path, name), os.O_RDONLY|syscall.O_NONBLOCK, 0)
}

// header returns the page header at an offset, or zeros if it cannot be read.
func (d *Dir) header(s Segment, offset uint64) []byte {
	head := make([]byte, longHeader)
	f, err := d.OpenFile(s.Name)
	if err != nil {
		return head
	}
	defer f.Close()
	if _, err := f.ReadAt(head, int64(offset)); err != nil {
		clear(head)
	}
	return head
}

func (d *Dir) learnSizes(s Segment) {
	head := d.header(s, 0)
	segment, page := uint64(binary.NativeEndian.Uint32(head[32:])), uint64(binary.NativeEndian.Uint32(head[36:]))
	if !isPowerOfTwo(page, 1<<10, 1<<16) || !isPowerOfTwo(segment, page, 1<<30) {
		return
	}
	if flagsOf(head)&flagLong != 0 && isPageAt(head, startOf(s.Name, segment)) {
		d.SegmentSize = segment
		d.pageSize = page
		d.SystemID = binary.NativeEndian.Uint64(head[24:])
	}
}

func isPowerOfTwo(n, least, most uint64) bool {
	return bits.OnesCount64(n) == 1 && least <= n && n <= most
}

func flagsOf(page []byte) uint16 { return binary.NativeEndian.Uint16(page[2:]) }

// hasMagic reports whether a page begins with the magic number. That number changes with every PostgreSQL
// release, so only the bits common to all releases are compared.
func hasMagic(page []byte) bool { return binary.NativeEndian.Uint16(page)>>12 == 0xD }

// isPageAt reports whether a page has a valid header for the given WAL position.
func isPageAt(page []byte, at wal.LSN) bool {
	return hasMagic(page) && binary.NativeEndian.Uint64(page[8:]) == uint64(at)
}

// Timeline returns the newest timeline that has a valid segment, or 0.
func (d *Dir) Timeline() uint32 {
	var newest uint32
	for _, s := range d.Segments {
		if s.Valid {
			newest = max(newest, s.Timeline)
		}
	}
	return newest
}

// Log is the WAL of one timeline, including what it inherits from its ancestors.
type Log struct {
	dir *Dir
	// Segments lists one file per segment position in WAL order, ending with the last valid
	// segment.
	Segments []Segment
}

// Log selects the segments of a timeline with the given history. If a timeline switch occurs in the
// middle of a segment, the new timeline's file also contains the WAL from before the switch.
func (d *Dir) Log(timeline uint32, history []Branch) *Log {
	l := &Log{dir: d}
	used := 0
	for _, s := range d.Segments {
		inherited := slices.ContainsFunc(history, func(b Branch) bool { return b.Timeline == s.Timeline && s.Start < b.End })
		if d.SegmentSize == 0 || (s.Timeline != timeline && !inherited) {
			continue
		}
		switch last := len(l.Segments) - 1; {
		case last < 0 || l.Segments[last].Start != s.Start:
			l.Segments = append(l.Segments, s)
		case s.Valid:
			l.Segments[last] = s
		}
		if s.Valid {
			used = len(l.Segments)
		}
	}
	l.Segments = l.Segments[:used]
	return l
}

// From returns the segment that contains the given position and all later segments.
func (l *Log) From(at wal.LSN) []Segment {
	i, _ := slices.BinarySearchFunc(l.Segments, at-at%wal.LSN(max(l.dir.SegmentSize, 1)), func(s Segment, start wal.LSN) int {
		return cmp.Compare(s.Start, start)
	})
	return l.Segments[i:]
}

// History reads the history file of a PostgreSQL timeline. Timeline 1 has an empty history.
func (d *Dir) History(timeline uint32) ([]Branch, error) {
	if timeline <= 1 {
		return nil, nil
	}
	f, err := d.OpenFile(HistoryName(timeline))
	if err != nil {
		return nil, err
	}
	defer f.Close()
	text, err := io.ReadAll(f)
	if err != nil {
		return nil, err
	}
	lines, err := pgformat.ParseHistory(string(text))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", f.Name(), err)
	}
	history := make([]Branch, len(lines))
	for i, line := range lines {
		history[i] = Branch{Timeline: line.TLI, End: line.End}
	}
	return history, nil
}

// HistoryName is the name of the history file of a PostgreSQL timeline.
func HistoryName(timeline uint32) string { return fmt.Sprintf("%08X.history", timeline) }
