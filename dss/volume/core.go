// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package volume

import "math"

// core is the core control structure. It holds the allocation unit size, the usage of each volume,
// and the start of the free lists and of the recycle area.
type core struct {
	version uint64
	auSize  int64
	count   uint32 // volumes in use
	space   freeList
	aux     freeList
	recycle ID
	aus     uint64
	attrs   [maxVolumes]attr
}

// freeList is a list of free blocks.
type freeList struct {
	count       uint64
	first, last ID
}

// attr holds one volume's attributes from the core control structure.
type attr struct {
	id              int
	size, hwm, free int64
}

// parseCore parses the core control structure and validates the fields that later calculations
// depend on.
func parseCore(d *device, b []byte, off int64) (*core, error) {
	list := func(at int) freeList {
		return freeList{u64(b, at+rootFreeCount), idAt(b, at+rootFreeFirst), idAt(b, at+rootFreeLast)}
	}
	c := &core{
		version: u64(b, coreVersion),
		auSize:  int64(u32(b, coreAUSize)),
		count:   u32(b, coreCount),
		space:   list(coreSpaceRoot),
		aux:     list(coreAuxRoot),
		recycle: idAt(b, coreAURoot+auRecycle),
		aus:     u64(b, coreAURoot+auCount),
	}
	bad := func(field, format string, args ...any) (*core, error) {
		return nil, d.corrupt(off, "core control", field, format, args...)
	}
	if c.auSize < minAU || c.auSize > maxAU || c.auSize%1024 != 0 {
		return bad("au_size", "is %d, want a whole number of KiB from 2 MiB to 64 MiB", c.auSize)
	}
	if c.count == 0 || c.count > maxVolumes {
		return bad("volume_count", "is %d, want 1 to %d", c.count, maxVolumes)
	}
	for i := range c.attrs {
		at := coreAttrs + i*attrSize
		for _, f := range []struct {
			name string
			at   int
		}{{"size", attrBytes}, {"hwm", attrHighWater}, {"free", attrFree}} {
			if n := u64(b, at+f.at); n > math.MaxInt64 {
				return nil, d.corrupt(off+int64(at), "core control: volume_attrs["+itoa(i)+"]", f.name, "is %d", n)
			}
		}
		size := u64(b, at+attrBytes)
		hwm := u64(b, at+attrHighWater)
		free := u64(b, at+attrFree)
		c.attrs[i] = attr{int(u64(b, at)>>1) & 0xffff, int64(size), int64(hwm), int64(free)}
	}
	return c, nil
}

// firstUnit returns the number of the first allocation unit that can be in use.
func (c *core) firstUnit() uint64 { return uint64((sizeHead + c.auSize - 1) / c.auSize) }
