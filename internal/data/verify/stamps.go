// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"context"
	"encoding/binary"
	"hash/fnv"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha/wal"
)

// pageSample describes sampled pages of some tables; see [run.findOutdated].
type pageSample struct {
	Redo     wal.LSN       `json:"redo,omitempty"`     // of the primary's last checkpoint
	Position wal.LSN       `json:"position,omitempty"` // the end of its WAL after the files were measured
	Timeline int64         `json:"timeline,omitempty"`
	Started  int64         `json:"started,omitempty"` // when the primary's server started, in Unix seconds
	Files    []sampledFile `json:"files,omitempty"`
}

// sampledFile is the sample of one table. Members of a cluster have the same paths.
type sampledFile struct {
	Table  string  `json:"table"`
	Path   string  `json:"path"`
	Blocks int64   `json:"blocks,omitempty"` // on the primary; selects the sample
	Digest uint64  `json:"digest,omitempty"` // of the primary's stamps
	Stamps numbers `json:"stamps,omitempty"` // block, WAL position and rows of each stamp
	Beyond numbers `json:"beyond,omitempty"` // the stamp of a standby's page past the end of the primary's file
}

// stamp identifies the version of a table's page.
type stamp struct{ block, lsn, rows uint64 }

const stampNumbers = 3

// precedes reports whether a page lacks a change that another version has. The rows must differ too, because a few
// kinds of WAL record advance the position on some servers only.
func (s stamp) precedes(other stamp) bool {
	return s.block == other.block && s.lsn < other.lsn && s.rows != other.rows
}

// rowsDigest hashes the transaction IDs of a valid heap page, whose header has the given size. It returns 0 if the page
// has no rows.
func (p page) rowsDigest(header int) uint64 {
	h, empty := fnv.New64a(), true
	skipped := (header - pageHeaderSize) / 4
	for i := range p.items() - skipped {
		if offset, _, normal := p.item(skipped + i); normal && offset+8 <= len(p) {
			_, _ = h.Write(append([]byte{byte(i), byte(i >> 8)}, p[offset:offset+8]...)) // cannot fail
			empty = false
		}
	}
	if empty {
		return 0
	}
	return h.Sum64()
}

func digestOf(stamps []stamp) uint64 {
	h := fnv.New64a()
	for _, s := range stamps {
		_ = binary.Write(h, binary.BigEndian, [...]uint64{s.block, s.rows}) // cannot fail
	}
	return h.Sum64()
}

// readStamps reads the sample of a file from disk. It omits invalid and missing pages, which other checks report.
func (s *session) readStamps(ctx context.Context, f sampledFile) []stamp {
	return s.stampsOf(ctx, f.Path, sampleOf(f.Blocks))
}

func (s *session) stampsOf(ctx context.Context, file string, spans []span) []stamp {
	var stamps []stamp
	if !filepath.IsLocal(file) {
		return nil
	}
	buffer := make([]byte, s.blockSize)
	for _, sp := range spans {
		for block := sp.From; block < sp.To; block++ {
			path, offset := s.locate(&relation{path: file}, block)
			data, err := s.readInto(ctx, path, offset, buffer)
			if err != nil || len(data) < len(buffer) {
				return stamps
			}
			if st, valid := s.stampOf(page(data), block); valid {
				stamps = append(stamps, st)
			}
		}
	}
	return stamps
}

func (s *session) stampOf(p page, block int64) (_ stamp, valid bool) {
	header := pageHeaderSize
	if s.gauss {
		header, valid = gaussHeapHeaderSize, p.isGaussHeap(block)
	} else {
		defect, _ := p.defect(block, s.checksums, true)
		valid = defect == "" && !p.isNew()
	}
	if !valid {
		return stamp{}, false
	}
	return stamp{uint64(block), p.lsn(), p.rowsDigest(header)}, true
}

// prepareSampling lets the session read the pages on disk.
func (s *session) prepareSampling(ctx context.Context) {
	s.findDataDir(ctx)
	if s.gauss {
		s.findGaussDir(ctx)
	}
}

// sampleWait is how long a standby may take to stream and to catch up, as after a start of the primary.
const sampleWait = 5 * time.Second

// streamedTimeline returns the timeline that a standby streams, or 0. On any other branch of the WAL, positions
// mean nothing.
func (s *session) streamedTimeline(ctx context.Context) int64 {
	query := "SELECT max(received_tli) FROM pg_stat_wal_receiver WHERE status = 'streaming'"
	if s.gauss { // the upstream admits only a standby whose WAL is a prefix of its own
		query = "SELECT count(*) FROM pg_stat_get_stream_replications() WHERE db_state IN ('Normal', 'Catchup') AND pg_is_in_recovery()"
	}
	v, err := s.queryRow(ctx, "%s", query)
	if err != nil {
		return 0
	}
	return v.int(0)
}

// takesSamples reports whether the server can take part in the search for outdated pages.
func (s *session) takesSamples(ctx context.Context) bool {
	return !s.shared && poll(ctx, sampleWait, func() (string, error) {
		if s.standby && s.streamedTimeline(ctx) == 0 {
			return "the server does not stream", nil
		}
		return "", nil
	}) == nil
}

// sampleTables samples the next tables of a database on the primary. It skips what it cannot read, because the rest
// of the check reports that.
func (w *worker) sampleTables(ctx context.Context, q request, a *reply) {
	s := &session{connect: w.connect, database: q.Databases[0], timeout: sampleTimeout}
	defer s.close()
	entries, err := s.listAgain(ctx, q.AfterOID, q.Shared)
	if err != nil || len(entries) == 0 || s.standby {
		return
	}
	checkpoint, lookup := s.lastCheckpoint, s.lookupAll
	if s.gauss {
		checkpoint, lookup = s.gaussCheckpoint, s.gaussTableFiles
	}
	sample, err := checkpoint(ctx)
	if err != nil {
		return
	}
	s.prepareSampling(ctx)
	relations, err := lookup(ctx, entries)
	if err != nil {
		return
	}
	a.LastOID = entries[len(entries)-1].OID
	for i, r := range relations {
		if !r.hasRows() || r.isSequence() || r.Unlogged || !r.isSelected(q.Tables) {
			continue
		}
		f := sampledFile{Table: r.Table, Path: r.path, Blocks: r.blocks}
		f.Digest = digestOf(s.readStamps(ctx, f))
		sample.Files = append(sample.Files, f)
		hasMoreFiles := i+1 < len(relations) && relations[i+1].OID == r.OID // the partitions of an openGauss table
		if len(sample.Files) >= batchItems && (!hasMoreFiles || len(sample.Files) == 4*batchItems) {
			a.LastOID = r.OID
			break
		}
	}
	if sample.Position, err = s.position(ctx); err == nil {
		a.Sample = sample
	}
}

// lastCheckpoint returns a sample without files.
func (s *session) lastCheckpoint(ctx context.Context) (*pageSample, error) {
	v, err := s.queryRow(ctx, `SELECT redo_lsn - '0/0', ('x' || left(pg_walfile_name(pg_current_wal_flush_lsn()), 8))::bit(32)::bigint,
  ceil(extract(epoch FROM pg_postmaster_start_time())) FROM pg_control_checkpoint()`)
	if err != nil {
		return nil, err
	}
	return &pageSample{Redo: wal.LSN(v.int(0)), Timeline: v.int(1), Started: v.int(2)}, nil
}

// compareStamps runs opStamps or opOlder.
func (w *worker) compareStamps(ctx context.Context, q request, a *reply) error {
	s, err := w.anySession(ctx)
	if err != nil {
		return err
	}
	defer s.close()
	s.prepareSampling(ctx)
	switch {
	case q.Op == opStamps && s.streamedTimeline(ctx) == q.Sample.Timeline:
		w.flushed.Do(func() { s.flushSinceStart(ctx, q.Sample) })
		a.Sample = s.differingStamps(ctx, q.Sample)
	case q.Op == opOlder && !s.standby:
		a.Sample = s.olderPages(ctx, q.Sample)
	}
	return nil
}

// flushSinceStart writes a standby's cache to disk, unless it has done so since the primary started. Files are
// replaced while the primary is stopped. After a failure, the pages on disk are still valid evidence.
func (s *session) flushSinceStart(ctx context.Context, primary *pageSample) {
	v, err := s.queryRow(ctx, "SELECT extract(epoch FROM checkpoint_time) <= %d FROM pg_control_checkpoint()", primary.Started)
	if err == nil && v.bool(0) {
		_ = s.await(ctx, request{After: primary.Position, WaitMillis: sampleWait.Milliseconds()})
		_, _ = s.query(ctx, "CHECKPOINT")
	}
}

// differingStamps returns a standby's stamps that the primary must have on disk, for the files that differ.
func (s *session) differingStamps(ctx context.Context, primary *pageSample) *pageSample {
	own := &pageSample{}
	replayed := sync.OnceValue(func() bool {
		return s.await(ctx, request{After: primary.Position, WaitMillis: sampleWait.Milliseconds()}) == nil && s.standby
	})
	for _, f := range primary.Files {
		if stamps := s.readStamps(ctx, f); digestOf(stamps) != f.Digest {
			for _, st := range stamps {
				if st.lsn <= uint64(primary.Redo) {
					f.Stamps = append(f.Stamps, st.block, st.lsn, st.rows)
				}
			}
		}
		// VACUUM or TRUNCATE may have shortened the primary's file, so only a result after the replay counts.
		if s.stampBeyond(ctx, f, primary.Redo) != nil && replayed() {
			f.Beyond = s.stampBeyond(ctx, f, primary.Redo)
		}
		if len(f.Stamps)+len(f.Beyond) > 0 {
			own.Files = append(own.Files, f)
		}
	}
	return own
}

// stampBeyond returns the stamp of a page past the end of the primary's file that had rows before a checkpoint,
// or nil.
func (s *session) stampBeyond(ctx context.Context, f sampledFile, redo wal.LSN) numbers {
	for _, st := range s.stampsOf(ctx, f.Path, []span{{f.Blocks, f.Blocks + sampleBlocks}}) {
		if st.rows != 0 && st.lsn <= uint64(redo) {
			return numbers{st.block, st.lsn, st.rows}
		}
	}
	return nil
}

// olderPages returns the files in which a page with rows precedes a standby's, each with the first such stamp.
func (s *session) olderPages(ctx context.Context, standby *pageSample) *pageSample {
	older := &pageSample{}
	for _, f := range standby.Files {
		own := s.readStamps(ctx, f)
		for n := range slices.Chunk(f.Stamps, stampNumbers) {
			newer := stamp{n.at(0), n.at(1), n.at(2)}
			if slices.ContainsFunc(own, func(st stamp) bool { return st.rows != 0 && st.precedes(newer) }) {
				f.Stamps = n
				older.Files = append(older.Files, f)
				break
			}
		}
	}
	return older
}
