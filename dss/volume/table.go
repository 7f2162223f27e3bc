// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package volume

// tableRoot holds the first block of the file table, which contains the root directory and the
// table's metadata.
type tableRoot struct {
	version uint64
	dir     *Node
	free    freeList
	nextFID uint64
	first   ID // head of the list of file table blocks, which is in creation order
	last    ID
}

func parseRoot(d *device, b []byte, off int64) (*tableRoot, error) {
	if err := checkBlock(d, b, off, "root block", typeTable, 0); err != nil {
		return nil, err
	}
	dir, err := parseNode(b[tableNode:tableNode+nodeSize], 0, d.place(off, "root block", ""))
	if err != nil {
		return nil, err
	}
	if dir.Type != Directory {
		return nil, dir.corrupt("type", "is %v: the root must be a directory", dir.Type)
	}
	return &tableRoot{
		version: u64(b, blockVersion),
		dir:     dir,
		free:    freeList{uint64(u32(b, rootTableFreeCount)), idAt(b, rootTableFreeFirst), idAt(b, rootTableFreeLast)},
		nextFID: u64(b, rootTableNextFID),
		first:   idAt(b, rootTableFirst),
		last:    idAt(b, rootTableLast),
	}, nil
}

// checkBlock checks the header that is common to all blocks.
func checkBlock(d *device, b []byte, off int64, structure string, kind uint32, id ID) error {
	if t := u32(b, blockType); t != kind {
		return d.corrupt(off, structure, "type", "is %d, want %d", t, kind)
	}
	if own := idAt(b, blockID).block(); own != id.block() {
		return d.corrupt(off, structure, "id", "is %v, want %v", own, id.block())
	}
	return nil
}

// locate returns the volume and offset of a block of the given size. It checks that the whole block
// lies in a usable allocation unit and within the volume. The last argument tells where the ID is
// stored on disk, for use in errors.
func (g *Group) locate(id ID, size int64, structure string, at Place) (*device, int64, error) {
	bad := func(reason string) (*device, int64, error) {
		return nil, 0, &CorruptError{at, "is " + id.String() + ": " + reason}
	}
	if id == NoID || id == initID {
		return bad("no " + structure)
	}
	if id.Volume() >= maxVolumes || g.volumes.defs[id.Volume()].state == VolumeFree {
		return bad("the group has no such volume")
	}
	if id.AU() < g.core.firstUnit() {
		return bad("inside the header of the volume")
	}
	within := int64(id.Block()) * size
	if within+size > g.core.auSize {
		return bad("beyond the end of the allocation unit")
	}
	// A 34-bit unit number times a unit size of at most 26 bits cannot overflow.
	off := int64(id.AU())*g.core.auSize + within
	d := g.devices[id.Volume()]
	if d == nil {
		return nil, 0, &ReadError{Place{g.volumes.defs[id.Volume()].path, id.Volume(), off, structure, ""}, ErrMissingVolume}
	}
	if off+size > d.size {
		return bad("beyond the end of the volume")
	}
	return d, off, nil
}

// node reads the node with the given ID. The last argument tells where the ID is stored on disk,
// for use in errors.
func (g *Group) node(id ID, at Place) (*Node, error) {
	b := make([]byte, sizeTable)
	place, err := g.readTable(b, id, at)
	if err != nil {
		return nil, err
	}
	if b[blockFlags] == flagFree {
		place.Field = "flags"
		return nil, &CorruptError{place, "the block is free but is listed in a directory"}
	}
	n, err := parseNode(b[tableNode:], id, place)
	if err == nil {
		n.recycled = n.Parent == g.core.recycle
	}
	return n, err
}

// readTable reads the 512-byte block that contains the given node into b, and returns the block's
// location.
func (g *Group) readTable(b []byte, id ID, at Place) (Place, error) {
	const structure = "file table block"
	d, off, err := g.locate(id, sizeTable, structure, at)
	if err != nil {
		return Place{}, err
	}
	if id.Item() != 0 {
		return Place{}, &CorruptError{at, "is " + id.String() + ": a block has one node"}
	}
	if err := d.readChecked(b, off, structure); err != nil {
		return Place{}, err
	}
	return d.place(off, structure, ""), checkBlock(d, b, off, structure, typeTable, id)
}
