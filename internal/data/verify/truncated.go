// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/internal/format/quote"
)

// VACUUM shortens a table's file at once, but changes the visibility map and the indexes only in the cache, and the
// statistics last. A page on disk that refers to a missing block is therefore evidence only if it is current.

// checkPartialPage examines a file that ends within a page. An extension that fails on a full disk leaves zeros,
// which the server ignores (md.c: _mdnblocks).
func (s *session) checkPartialPage(ctx context.Context, path string, size int64) error {
	tail, err := s.readFile(ctx, path, size-size%s.blockSize, s.blockSize)
	if int64(len(tail)) < s.blockSize && slices.ContainsFunc(tail, func(b byte) bool { return b != 0 }) {
		return faultf(TruncatedFile, "file %s ends within a page, after %d bytes", path, size)
	}
	return err
}

// checkVisibilityMap examines a table that is shorter than its statistics say. Statistics can be
// outdated or imported, so the visibility map must confirm that the missing blocks had rows.
func (s *session) checkVisibilityMap(ctx context.Context, r *relation) error {
	if s.doubt == doubtGaps {
		return faultf(Unchecked, "file %s has %d blocks, but the statistics record about %d", r.path, r.blocks, r.Estimate)
	}
	lost, err := s.lacksBlock(ctx, r, r.path, r.blocks, func() (page, error) {
		vm, err := s.readVisibility(ctx, r, r.blocks)
		if vm.flagsFrom(r.blocks) == 0 {
			return nil, err
		}
		return vm.page, err
	})
	if lost {
		return faultf(TruncatedFile, "file %s has %d blocks, but the statistics and the visibility map record about %d", r.path, r.blocks, r.Estimate)
	}
	return err
}

// checkIndexedBlocks checks that a table has the last block that the pages of its B-tree refer to.
func (s *session) checkIndexedBlocks(ctx context.Context, index *relation, expected peak) error {
	if expected.value == 0 {
		return nil
	}
	size, err := s.measure(ctx, index.related)
	blocks := size / s.blockSize
	if err != nil || blocks >= expected.value {
		return err
	}
	_, vacuumed, err := s.fileSize(ctx, index.related+"_vm")
	if ordinary := vacuumed && blocks >= index.tableEstimate; err != nil || (ordinary && s.doubt == doubtNothing) {
		return err // every queue would otherwise cost a checkpoint
	}
	lost, err := s.lacksBlock(ctx, index, index.related, expected.value-1, func() (page, error) {
		p, err := s.readPage(ctx, index, expected.block)
		if p == nil || !p.hasValidHeader() || p.indexedBlocks() < expected.value {
			return nil, err
		}
		return p, nil
	})
	if lost {
		return &tableFault{faultf(TruncatedFile, "it refers to block %d, but file %s has only %d blocks", expected.value-1, index.related, blocks)}
	}
	return err
}

// tableFault is damage that was found through an index, but may be in its table.
type tableFault struct{ error }

func (f *tableFault) Unwrap() error { return f.error }

// lacksBlock reports whether a table's file lacks a block that a current page refers to. The function reference reads
// that page of r, and returns nil if it has no such reference. The order of the reads matters.
func (s *session) lacksBlock(ctx context.Context, r *relation, file string, block int64, reference func() (page, error)) (bool, error) {
	before, err := reference()
	if before == nil || r.Unlogged { // a checkpoint does not write unlogged pages
		return false, err
	}
	size, err := s.measure(ctx, file)
	if err != nil || size/s.blockSize > block {
		return false, err
	}
	// A standby cannot force a checkpoint. There, a file must be unchanged since the server started, or its last restartpoint.
	last, _ := s.locate(&relation{path: file}, size/s.blockSize)
	current, err := s.flush(ctx, last, "greatest(pg_postmaster_start_time(), "+restartpointTime+")")
	if !current && err == nil && s.doubt != doubtNothing {
		err = fmt.Errorf("a page on disk refers to block %d, which file %s lacks, but %w", block, file, errUnflushed)
	}
	if !current {
		return false, err
	}
	after, err := reference()
	return bytes.Equal(before, after), err
}

// restartpointTime precedes the last restartpoint, even if the primary's clock is somewhat ahead.
const restartpointTime = "checkpoint_time - interval '1 minute'"

// flush reports whether a file was last changed before a time. A primary runs a checkpoint if its last one is too old.
func (s *session) flush(ctx context.Context, path, before string) (bool, error) {
	if !s.standby {
		before = restartpointTime
	}
	v, err := s.queryRow(ctx, "SELECT (pg_stat_file(%s, true)).modification < %s FROM pg_control_checkpoint()", quote.Literal(path), before)
	switch {
	case err != nil, v.bool(0):
	case !s.standby:
		_, err = s.query(ctx, "CHECKPOINT")
	default:
		return false, nil
	}
	return err == nil, err
}
