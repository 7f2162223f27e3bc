// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"context"
	"slices"
)

// A page of zeros is normal where the server has extended a file, and has not used or flushed the new
// page yet. It is damage only if something else shows that the page had contents.

// zeroSuspects limits the pages of zeros that are examined in one step of a table.
const zeroSuspects = 4

// checkZeroed examines pages of zeros.
func (s *session) checkZeroed(ctx context.Context, r *relation, zeroed []int64) error {
	switch {
	case len(zeroed) == 0, r.Unlogged:
		return nil
	case r.method == "btree":
		return s.checkZeroedBtree(ctx, r, zeroed)
	case r.Kind == kindIndex, r.isSequence(), !r.populated:
		return nil
	case s.doubt == doubtGaps:
		return faultf(Unchecked, "block %d of %s contains only zeros", zeroed[0], r.path)
	}
	var (
		vm       visibilityPage
		suspects int
		err      error
	)
	for _, block := range zeroed {
		if !vm.covers(block) {
			if vm, err = s.readVisibility(ctx, r, block); err != nil {
				return err
			}
		}
		if !vm.isSet(block) {
			continue
		}
		suspects++
		if suspects > zeroSuspects {
			break
		}
		if err := s.confirmZeroed(ctx, r, block); err != nil {
			return err
		}
	}
	return nil
}

// checkZeroedBtree reports a page of zeros that is the metapage, or the left sibling of a later page from before the
// last checkpoint. The server writes the left page first, so that checkpoint has included it.
func (s *session) checkZeroedBtree(ctx context.Context, r *relation, zeroed []int64) error {
	confirm := func(block int64) error {
		if p, err := s.readPage(ctx, r, block); p == nil || !p.isNew() {
			return err
		}
		return faultf(CorruptIndex, "block %d of %s contains only zeros, but is part of the tree", block, r.path)
	}
	if zeroed[0] == 0 {
		if current, err := s.flush(ctx, r.path, restartpointTime); !current {
			return err
		}
		return confirm(0)
	}
	redo, err := s.queryLSN(ctx, "SELECT redo_lsn FROM pg_control_checkpoint()")
	if err != nil {
		return err
	}
	isZero := map[int64]bool{}
	for block := zeroed[0]; block < min(r.blocks, zeroed[0]+smallBytes/s.blockSize); block++ {
		p, err := s.readPage(ctx, r, block)
		if p == nil {
			return err
		}
		isZero[block] = p.isNew()
		if p.hasValidHeader() && isZero[p.leftLink()] && p.lsn() <= uint64(redo) {
			return confirm(p.leftLink())
		}
	}
	return nil
}

// confirmZeroed examines a page of zeros that the visibility map marks, although VACUUM marks only
// initialized pages. Either file may be older than the server's cache, so only a checkpoint decides.
func (s *session) confirmZeroed(ctx context.Context, r *relation, block int64) error {
	lost, err := s.wasFlushed(ctx, r, block, false)
	if err == nil && !lost && !s.standby {
		if _, err = s.query(ctx, "CHECKPOINT"); err == nil {
			lost, err = s.wasFlushed(ctx, r, block, true)
		}
	}
	if err != nil || !lost {
		return err
	}
	path, _ := s.locate(r, block)
	return faultf(ZeroedPage, "block %d in file %s contains only zeros, but the visibility map shows that it was in use", block, path)
}

// wasFlushed reports whether a page is still zero although the last checkpoint must have written it.
// That is so if the map marked it before the checkpoint, and the table has not been truncated below
// it since. recent means that the checkpoint has only just ended. The order of the reads matters.
func (s *session) wasFlushed(ctx context.Context, r *relation, block int64, recent bool) (bool, error) {
	redo, err := s.queryLSN(ctx, "SELECT redo_lsn FROM pg_control_checkpoint()")
	if err != nil {
		return false, err
	}
	isOld := func(p page) bool { return p != nil && p.lsn() > 0 && p.lsn() <= uint64(redo) }
	if p, err := s.readPage(ctx, r, block); p == nil || !p.isNew() {
		return false, err
	}
	if vm, err := s.readVisibility(ctx, r, block); !vm.isSet(block) || !isOld(vm.page) {
		return false, err
	}
	if recent || block == 0 { // a truncation to zero blocks also empties the map's file
		return true, nil
	}
	// Any other truncation clears the map only in the cache. An old page further on rules it out.
	for _, sp := range slices.Backward(sampleOf(r.blocks)) {
		for later := sp.To - 1; later >= max(sp.From, block+1); later-- {
			if p, err := s.readPage(ctx, r, later); err != nil || isOld(p) {
				return err == nil, err
			}
		}
	}
	return false, nil
}

// readPage returns a page as it is on disk, or nil if the file is shorter.
func (s *session) readPage(ctx context.Context, r *relation, block int64) (page, error) {
	path, offset := s.locate(r, block)
	return s.readPageAt(ctx, path, offset)
}

func (s *session) readPageAt(ctx context.Context, path string, offset int64) (page, error) {
	data, err := s.readFile(ctx, path, offset, s.blockSize)
	if err != nil || int64(len(data)) < s.blockSize {
		return nil, err
	}
	return data, nil
}

// blocksPerMapByte is the number of blocks whose flags fit in a byte of the visibility map.
const blocksPerMapByte = 4

// visibilityPage is one page of a table's visibility map (visibilitymap.c).
type visibilityPage struct {
	page   page // nil if the map is shorter
	blocks span // of the table
}

// readVisibility returns the page of the map that covers a block, as it is on disk.
func (s *session) readVisibility(ctx context.Context, r *relation, block int64) (visibilityPage, error) {
	covered := (s.blockSize - pageHeaderSize) * blocksPerMapByte
	number := block / covered
	p, err := s.readPageAt(ctx, r.path+"_vm", number*s.blockSize)
	return visibilityPage{p, span{number * covered, (number + 1) * covered}}, err
}

func (v visibilityPage) covers(block int64) bool {
	return v.blocks.From <= block && block < v.blocks.To
}

// flagsFrom returns the two flags of a block in the lowest bits, and above them those of the following
// blocks in the same byte.
func (v visibilityPage) flagsFrom(block int64) byte {
	if v.page == nil {
		return 0
	}
	i := block - v.blocks.From
	return v.page[pageHeaderSize+i/blocksPerMapByte] >> (i % blocksPerMapByte * 2)
}

// isSet reports whether the map marks a block as all-visible.
func (v visibilityPage) isSet(block int64) bool { return v.flagsFrom(block)&1 != 0 }
