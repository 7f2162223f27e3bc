// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/format/pgformat"
)

// A timeline starts in the middle of a segment. A standby that switches to it receives that segment
// again from its first byte, into a zero-filled file. If the new primary fails before resending the
// part that the standby already had, the file is partial. The server prefers the partial file to
// the old timeline's complete segment because its timeline is newer (XLogFileReadAnyTLI in
// xlogrecovery.c), with these results:
//
//   - A promotion fails with "PANIC: invalid magic number 0000 in log segment".
//   - A restarted server stops replay at the hole and loses WAL that it had acknowledged,
//     or exits because the hole belongs to an older timeline.
//
// No PostgreSQL release fixes this (pgsql-hackers, December 2025, "Startup PANIC on standby
// promotion due to zero-filled WAL segment"). The engine therefore removes such files before it
// starts or promotes a server. They contain nothing that is not in the complete segment.

// TailOnly selects whether two segments are compared by their last shared page only. The WAL
// receiver writes sequentially, so that page is sufficient unless the machine has crashed.
type TailOnly bool

// DropPartial removes partially received segments, which hide the complete segments of an older
// timeline. It returns the end position of the hidden WAL, or 0 if no segment was partial. The WAL
// receiver must be stopped.
func (d *Dir) DropPartial(c Control, tail TailOnly) (hidden ha.LSN, err error) {
	files, hidden, err := d.FindPartial(c, tail)
	if err != nil {
		return hidden, err
	}
	return hidden, d.RemovePartial(files)
}

// PartialSegment describes a partially received segment that the server would read instead of an
// older timeline's complete segment. It includes the position where the two timelines diverge.
type PartialSegment struct {
	name, complete string
	end            ha.LSN
}

// RemovePartial removes segments that FindPartial returned.
func (d *Dir) RemovePartial(files []PartialSegment) error {
	for _, f := range files {
		d.Log.Warn("removing a partially received WAL segment that hides the complete segment of an older timeline",
			zap.String("file", f.name), zap.String("whole", f.complete), zap.Stringer("end", f.end))
		if err := os.Remove(d.Path(filepath.Join("pg_wal", f.name))); err != nil {
			return err
		}
	}
	return nil
}

// FindPartial returns the partially received segments, which hide the complete segments of an older
// timeline. It also returns the end position of the hidden WAL.
func (d *Dir) FindPartial(c Control, tail TailOnly) (files []PartialSegment, hidden ha.LSN, err error) {
	entries, err := os.ReadDir(d.Path("pg_wal"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, 0, nil // the server reports what is missing
	}
	if err != nil {
		return nil, 0, err
	}
	names := make([]string, len(entries))
	for i, entry := range entries {
		names[i] = entry.Name()
	}
	for _, twins := range duplicateSegments(names) {
		whole := slices.Clip(twins[:1])
		for _, name := range twins[1:] { // the first is the oldest; the others are compared with it
			text, err := os.ReadFile(d.Path(filepath.Join("pg_wal", name[:8]+".history")))
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				return files, hidden, err
			}
			branches, err := pgformat.ParseHistory(string(text))
			if err != nil {
				continue // an invalid history file is detected elsewhere
			}
			older, end := c.sharedPart(name, branches, whole)
			if older != "" {
				is, err := c.isPartial(d.Path(filepath.Join("pg_wal", name)), d.Path(filepath.Join("pg_wal", older)), end, tail)
				if err != nil {
					return files, hidden, err
				}
				if is {
					files, hidden = append(files, PartialSegment{name, older, end}), max(hidden, end)
					continue
				}
			}
			whole = append(whole, name)
		}
	}
	return files, hidden, nil
}

// duplicateSegments groups the pg_wal file names of segments that exist on more than one timeline,
// oldest timeline first.
func duplicateSegments(names []string) [][]string {
	at := map[string][]string{}
	for _, name := range names {
		if segmentName.MatchString(name) {
			at[name[8:]] = append(at[name[8:]], name)
		}
	}
	var twins [][]string
	for _, same := range at {
		if len(same) > 1 {
			slices.Sort(same)
			twins = append(twins, same)
		}
	}
	return twins
}

var segmentName = regexp.MustCompile(`^[0-9A-F]{24}$`) // read-only

// sharedPart finds the newest segment in older whose timeline appears in branches. It returns that
// segment's name and the position up to which it shares WAL with the named segment. It returns ""
// if there is no such segment.
func (c Control) sharedPart(name string, branches []Branch, older []string) (whole string, end ha.LSN) {
	for _, b := range slices.Backward(branches) {
		if b.End%ha.LSN(c.SegSize) == 0 || c.WALName(0, b.End)[8:] != name[8:] {
			return "", 0
		}
		if whole := c.WALName(b.TLI, b.End); slices.Contains(older, whole) {
			return whole, b.End
		}
	}
	return "", 0
}

// isPartial compares a segment with its counterpart on an older timeline, up to position end, and
// reports whether the newer segment is missing data. If the two contain conflicting data, the
// engine cannot decide which is correct.
func (c Control) isPartial(path, older string, end ha.LSN, tail TailOnly) (bool, error) {
	size := ha.LSN(c.SegSize)
	from, to := end-end%size, end
	if page := ha.LSN(c.BlockSize); tail {
		from = (end - 1) - (end-1)%page
	} else if c.Redo > from && c.Redo < end {
		from = c.Redo - c.Redo%page // earlier WAL is never read again
	}
	young, err := os.Open(path)
	if err != nil {
		return false, err
	}
	defer young.Close()
	old, err := os.Open(older)
	if err != nil {
		return false, err
	}
	defer old.Close()
	mine, whole := make([]byte, c.BlockSize), make([]byte, c.BlockSize)
	for at := from; at < to; at += ha.LSN(c.BlockSize) {
		n := min(ha.LSN(c.BlockSize), to-at)
		for f, page := range map[*os.File][]byte{young: mine, old: whole} {
			clear(page)
			if _, err := f.ReadAt(page[:n], int64(at%size)); err != nil && !errors.Is(err, io.EOF) {
				return false, err
			}
		}
		if !bytes.Equal(mine[:n], whole[:n]) {
			return endsEarlier(mine[:n], whole[:n], at), nil
		}
	}
	return false, nil
}

// endsEarlier reports whether one copy of a WAL page (mine) ends earlier than another copy of the
// same page (whole).
func endsEarlier(mine, whole []byte, at ha.LSN) bool {
	// The header contains the page's address (XLogPageHeaderData in xlog_internal.h). A recycled
	// file has a different address there.
	is := func(page []byte) bool {
		return len(page) >= 16 && binary.NativeEndian.Uint16(page) != 0 && binary.NativeEndian.Uint64(page[8:]) == uint64(at)
	}
	if !is(whole) || !is(mine) {
		return is(whole)
	}
	same := 0
	for same < len(mine) && mine[same] == whole[same] {
		same++
	}
	return len(bytes.TrimLeft(mine[same:], "\x00")) == 0
}
