// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"bytes"
	"context"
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
)

// A timeline begins in the middle of a segment. A standby that turns to it receives that
// segment anew, from its first byte, into a file of zeros. When the new primary is lost
// before the part is there that the standby had long before, the file is hollow, and
// servers prefer it to the whole one of the old timeline, because its timeline is newer
// (XLogFileReadAnyTLI in xlogrecovery.c):
//
//   - One that is promoted ends with "PANIC: invalid magic number 0000 in log segment".
//   - One that is started again stops in front of the hole, and has lost what it had
//     confirmed; or it ends, because the hole belongs to an older timeline.
//
// No release of PostgreSQL mends that (pgsql-hackers, December 2025, "Startup PANIC on
// standby promotion due to zero-filled WAL segment"). So nobody starts or promotes a server
// before such files are gone. They hold nothing that is not in the whole one.

// tailOnly says how much of two files is compared: a receiver writes one byte after the
// other, so as long as the machine has not crashed the last page tells.
type tailOnly bool

// errHidden: the server has not read all WAL that is here, and will not.
var errHidden = errors.New("a segment that was received in part hid WAL from the server")

// uncover removes what would end a promotion of the standby that runs. The files stay until
// the server has said that it is beyond them: they are all that tells the next call, or the
// next manager, that it may not be.
func (e *Engine) uncover(ctx context.Context, srv server) error {
	c, err := e.readSizes(ctx)
	if err != nil {
		return err
	}
	files, hidden, err := e.findHollow(c, true)
	if err != nil || hidden == 0 {
		return err
	}
	var o ha.Observation
	switch err := e.observeServer(ctx, srv, &o); {
	case letsNobodyIn(err), err == nil && o.Role == ha.RoleStandby && o.Applied < hidden:
		return errHidden // it has started again by itself, and never goes back to an older timeline
	case err != nil:
		return uncertain(err)
	}
	return e.removeHollow(files)
}

// readAll starts a standby again that is to be primary, so that it reads all that it has.
func (e *Engine) readAll(ctx context.Context) error {
	e.log.Warn("restarting the standby before its promotion", zap.Error(errHidden))
	if err := e.stop(ctx, ha.StopFast); err != nil {
		return err
	}
	return e.withRoom(ctx, func() error { return e.launch(ctx, duty{Sync: guardNames}, ha.StartStandby, alone()...) })
}

// dropHollow removes hollow segments. It returns where the WAL ends that they hid, 0 when
// there were none. No receiver may be at work.
func (e *Engine) dropHollow(c control, tail tailOnly) (hidden ha.LSN, err error) {
	files, hidden, err := e.findHollow(c, tail)
	return hidden, errors.Join(err, e.removeHollow(files))
}

// hollow is such a segment, with the whole one that it hides and where that one's part ends.
type hollow struct {
	name, whole string
	end         ha.LSN
}

func (e *Engine) removeHollow(files []hollow) error {
	for _, f := range files {
		e.log.Warn("removing a partially received WAL segment that hides the complete segment of an older timeline",
			zap.String("file", f.name), zap.String("whole", f.whole), zap.Stringer("end", f.end))
		if err := os.Remove(e.path(filepath.Join("pg_wal", f.name))); err != nil {
			return err
		}
	}
	return nil
}

// findHollow returns the hollow segments, and where the WAL ends that they hide.
func (e *Engine) findHollow(c control, tail tailOnly) (files []hollow, hidden ha.LSN, err error) {
	entries, err := os.ReadDir(e.path("pg_wal"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, 0, nil // the server says what is missing
	}
	if err != nil {
		return nil, 0, err
	}
	names := make([]string, len(entries))
	for i, entry := range entries {
		names[i] = entry.Name()
	}
	for _, twins := range twinSegments(names) {
		whole := slices.Clip(twins[:1])
		for _, name := range twins[1:] { // the oldest first: the others are compared with it
			text, err := os.ReadFile(e.path(filepath.Join("pg_wal", name[:8]+".history")))
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				return files, hidden, err
			}
			branches, err := parseHistory(string(text))
			if err != nil {
				continue // what it is worth is judged elsewhere
			}
			older, end := c.sharedPart(name, branches, whole)
			if older != "" {
				is, err := c.isHollow(e.path(filepath.Join("pg_wal", name)), e.path(filepath.Join("pg_wal", older)), end, tail)
				if err != nil {
					return files, hidden, err
				}
				if is {
					files, hidden = append(files, hollow{name, older, end}), max(hidden, end)
					continue
				}
			}
			whole = append(whole, name)
		}
	}
	return files, hidden, nil
}

// twinSegments finds, among the names of the files of pg_wal, the segments that are there on
// more than one timeline, the oldest first.
func twinSegments(names []string) [][]string {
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

// sharedPart returns the newest of the older segments that a timeline's history goes through,
// and where its part ends; "" when it goes through none.
func (c control) sharedPart(name string, branches []branch, older []string) (whole string, end ha.LSN) {
	for _, b := range slices.Backward(branches) {
		if b.End%ha.LSN(c.SegSize) == 0 || c.walName(0, b.End)[8:] != name[8:] {
			return "", 0
		}
		if whole := c.walName(b.TLI, b.End); slices.Contains(older, whole) {
			return whole, b.End
		}
	}
	return "", 0
}

// isHollow reports whether a segment lacks what an older timeline's has before end. Where
// both have something, and not the same, it is not for us to say which is right.
func (c control) isHollow(path, older string, end ha.LSN, tail tailOnly) (bool, error) {
	size := ha.LSN(c.SegSize)
	from, to := end-end%size, end
	if page := ha.LSN(c.BlockSize); tail {
		from = (end - 1) - (end-1)%page
	} else if c.Redo > from && c.Redo < end {
		from = c.Redo - c.Redo%page // nothing before it is read any more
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
			return lacks(mine[:n], whole[:n], at), nil
		}
	}
	return false, nil
}

// lacks reports whether a page of WAL ends before another one for the same place does.
func lacks(mine, whole []byte, at ha.LSN) bool {
	// The header has the page's address (XLogPageHeaderData in xlog_internal.h). A file that
	// was used before has another one there.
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
