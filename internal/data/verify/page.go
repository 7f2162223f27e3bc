// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"encoding/binary"
	"fmt"
	"slices"
)

// The page layout is described in "Database Page Layout" in the PostgreSQL manual, and in bufpage.h,
// itemid.h, htup_details.h and nbtree.h. Numbers have the byte order of the server's host.
const (
	pageHeaderSize  = 24
	tupleHeaderSize = 23
	pageFlags       = 0x0007
	itemNormal      = 1
	firstNormalXID  = 3

	xmaxLockOnly = 0x0080
	xminInvalid  = 0x0200 // also set in a frozen row
	xmaxInvalid  = 0x0800
	xmaxIsMulti  = 0x1000

	btreeSpecialSize = 16
	btreeLeaf        = 0x01
	btreeDeleted     = 0x04
	btreeMeta        = 0x08
	btreeHalfDead    = 0x10
)

// page is one block of a relation, as stored on disk.
type page []byte

func (p page) u16(at int) int    { return int(binary.NativeEndian.Uint16(p[at:])) }
func (p page) u32(at int) uint32 { return binary.NativeEndian.Uint32(p[at:]) }

func (p page) lsn() uint64  { return uint64(p.u32(0))<<32 | uint64(p.u32(4)) }
func (p page) lower() int   { return p.u16(12) }
func (p page) upper() int   { return p.u16(14) }
func (p page) special() int { return p.u16(16) }
func (p page) items() int   { return (p.lower() - pageHeaderSize) / 4 }

// item decodes a line pointer, which is a bit field of 15, 2 and 15 bits.
func (p page) item(i int) (offset, length int, normal bool) {
	v := p.u32(pageHeaderSize + 4*i)
	offset, length = int(v&0x7fff), int(v>>17)
	if bigEndian := binary.NativeEndian.Uint16([]byte{0, 1}) == 1; bigEndian {
		offset, length = length, offset
	}
	return offset, length, v>>15&3 == itemNormal
}

// isNew reports whether the page was allocated but never written.
func (p page) isNew() bool {
	return p.upper() == 0 && !slices.ContainsFunc(p, func(b byte) bool { return b != 0 })
}

func (p page) hasValidHeader() bool {
	ordered := slices.IsSorted([]int{pageHeaderSize, p.lower(), p.upper(), p.special(), len(p)})
	return ordered && p.u16(10)&^pageFlags == 0 && p.special()%4 == 0
}

// checksumSeeds are the initial values of the 32 sums (checksum_impl.h).
var checksumSeeds = [32]uint32{
	0x5B1F36E9, 0xB8525960, 0x02AB50AA, 0x1DE66D2A, 0x79FF467A, 0x9BB9F8A3, 0x217E7CD2, 0x83E13D2C,
	0xF8D4474F, 0xE39EB970, 0x42C6AE16, 0x993216FA, 0x7B093B5D, 0x98DAFF3C, 0xF718902A, 0x0B1C9CDB,
	0xE58F764B, 0x187636BC, 0x5D7B3BB1, 0xE73DE7DE, 0x92BEC979, 0xCCA6C0B2, 0x304A0979, 0x85AA43D4,
	0x783125BB, 0x6CA8EAA2, 0xE407EAC6, 0x4B5CFC3E, 0x9FBF8C76, 0x15CA20BE, 0xF2CA9FD3, 0x959BD756,
}

// checksum computes the page's checksum: 32 interleaved variants of FNV-1a over the page without its
// stored checksum, followed by two rows of zeros.
func (p page) checksum(block int64) int {
	var zeros [2 * checksumRow]byte
	first := [checksumRow]byte(p)
	first[8], first[9] = 0, 0
	result := uint32(block)
	for lane := 0; lane < len(checksumSeeds); lane += lanes {
		sums := [lanes]uint32(checksumSeeds[lane:])
		for _, rows := range [...][]byte{first[:], p[checksumRow:], zeros[:]} {
			mixRows(&sums, rows[4*lane:])
		}
		for _, sum := range sums {
			result ^= sum
		}
	}
	return int(result%65535 + 1)
}

const (
	checksumRow = 4 * len(checksumSeeds) // bytes
	lanes       = 8                      // sums that fit in the processor's registers
)

// mixRows adds the first words of each row to the sums. The compiler keeps only scalars in registers.
func mixRows(sums *[lanes]uint32, rows []byte) {
	mix := func(sum uint32, word []byte) uint32 {
		const prime = 16777619
		sum ^= binary.NativeEndian.Uint32(word)
		return sum*prime ^ sum>>17
	}
	a := sums[0]
	b := sums[1]
	c := sums[2]
	d := sums[3]
	e := sums[4]
	f := sums[5]
	g := sums[6]
	h := sums[7]
	for at := 0; at < len(rows); at += checksumRow {
		w := (*[4 * lanes]byte)(rows[at:])
		a = mix(a, w[0:])
		b = mix(b, w[4:])
		c = mix(c, w[8:])
		d = mix(d, w[12:])
		e = mix(e, w[16:])
		f = mix(f, w[20:])
		g = mix(g, w[24:])
		h = mix(h, w[28:])
	}
	*sums = [lanes]uint32{a, b, c, d, e, f, g, h}
}

// defect describes what is invalid in a page, or returns "". If torn is true, an interrupted write
// could have caused the defect.
func (p page) defect(block int64, checksums, heap bool) (text string, torn bool) {
	switch {
	case p.isNew():
		return "", false
	case !p.hasValidHeader():
		return "an invalid page header", p.upper() == 0
	case checksums && p.checksum(block) != p.u16(8):
		return fmt.Sprintf("checksum %d instead of %d", p.u16(8), p.checksum(block)), true
	case !heap:
		return "", false
	}
	for i := range p.items() {
		if offset, length, normal := p.item(i); normal && !p.holds(offset, length, tupleHeaderSize) {
			return fmt.Sprintf("an invalid line pointer %d", i+1), true
		}
	}
	return "", false
}

// holds reports whether an item of at least the given size lies within the page's data.
func (p page) holds(offset, length, least int) bool {
	return offset >= p.upper() && length >= least && offset+length <= p.special()
}

// newestXID returns the greatest distance from base to a transaction ID that decides the visibility of
// a row in a valid heap page. The result is negative if all of them precede base.
func (p page) newestXID(base uint32) int64 {
	newest := int64(-1)
	consider := func(xid uint32) {
		if xid >= firstNormalXID {
			newest = max(newest, int64(int32(xid-base)))
		}
	}
	for i := range p.items() {
		offset, _, normal := p.item(i)
		if !normal {
			continue
		}
		mask := p.u16(offset + 20)
		if mask&xminInvalid == 0 {
			consider(p.u32(offset))
		}
		if mask&(xmaxInvalid|xmaxIsMulti|xmaxLockOnly) == 0 {
			consider(p.u32(offset + 4))
		}
	}
	return newest
}

// lastLink returns the highest block number that a valid B-tree page refers to.
func (p page) lastLink() int64 {
	special := p.special()
	if special+btreeSpecialSize != len(p) {
		return 0
	}
	flags := p.u16(special + 12)
	if flags&btreeMeta != 0 {
		return int64(p.u32(pageHeaderSize + 8)) // the root
	}
	last := max(p.u32(special), p.u32(special+4)) // the siblings
	if flags&(btreeLeaf|btreeDeleted|btreeHalfDead) != 0 {
		return int64(last)
	}
	for i := 1; i < p.items(); i++ { // the first item may be a high key, which has no child
		if offset, length, normal := p.item(i); normal && p.holds(offset, length, 8) {
			last = max(last, uint32(p.u16(offset))<<16|uint32(p.u16(offset+2)))
		}
	}
	return int64(last)
}

// leftLink returns the left sibling of a valid B-tree page that is in use, or 0.
func (p page) leftLink() int64 {
	special := p.special()
	if special+btreeSpecialSize != len(p) || p.u16(special+12)&(btreeMeta|btreeDeleted|btreeHalfDead) != 0 {
		return 0
	}
	return int64(p.u32(special))
}

// indexedBlocks returns the least size of a table that has all rows of a valid B-tree leaf, or 0 for other pages.
func (p page) indexedBlocks() (blocks int64) {
	const headerSize, tidSize, hasList, listLength = 8, 6, 0x2000, 0x0fff
	special := p.special()
	if special+btreeSpecialSize != len(p) || p.u16(special+12)&(btreeLeaf|btreeMeta|btreeDeleted|btreeHalfDead) != btreeLeaf {
		return 0
	}
	blockAt := func(at int) int64 { return int64(p.u16(at))<<16 | int64(p.u16(at+2)) }
	for i := int(min(p.u32(special+4), 1)); i < p.items(); i++ { // a page with a right sibling begins with its high key
		offset, length, normal := p.item(i)
		if !normal || !p.holds(offset, length, headerSize) {
			continue
		}
		var last int64
		if p.u16(offset+tidSize)&hasList != 0 { // the header locates a sorted list of rows
			last = blockAt(offset) + int64(p.u16(offset+4)&listLength-1)*tidSize
		}
		if last >= 0 && last+tidSize <= int64(length) {
			blocks = max(blocks, blockAt(offset+int(last))+1)
		}
	}
	return blocks
}
