// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package volume

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gausskit/gausskit/internal/host/wait"
)

// Checked holds the statistics of a [Group.Check].
type Checked struct {
	Directories int
	Files       int
	Links       int
	Deleted     int   // deleted entries not yet cleaned up, because they are recent or still open
	Recycled    int   // files in the recycle area
	FreeNodes   int   // file table entries available for new files
	FreeBlocks  int   // file space blocks available for new files
	Units       int64 // allocation units in use
	Unclaimed   int64 // allocation units that were allocated but whose owner was not found
	Faults      int
	Warnings    int
}

// Check reads all metadata of the group, calls report for every problem, and returns statistics.
// File data has no checksum and is not read. Check verifies only that the data can be located, that
// it lies inside the volumes, and that no two files share it. The first 1000 links are followed.
//
// If a server modifies the group during the check, reads from different moments can look like
// damage. In that case Check reopens the group and checks again, up to six times within a few
// seconds, and reports only the faults found in every pass. A change that the last server left
// unfinished also looks like a concurrent change, and causes the same repeated passes.
//
// Check returns early with the context's error when ctx is done. Regardless of the counts stored on
// the volumes, each pass reads a block only a few times, and memory use grows only with the number
// of allocation units and directories.
func (g *Group) Check(ctx context.Context, report func(Finding)) (Checked, error) {
	var before map[string]bool // faults common to all passes so far; nil before the first pass
	for pause := 100 * time.Millisecond; ; pause *= 2 {
		l := &pass{before: before}
		done, err := g.check(ctx, l.add)
		now, errNow := g.reopen()
		quiet := errNow != nil || now.snapshot() == g.snapshot() && !now.isChanging()
		if err != nil || done.Faults == 0 || l.dropped > 0 || quiet || pause > 2*time.Second || !wait.For(ctx, pause) {
			for _, f := range l.found {
				report(f)
			}
			return done, err
		}
		g, before = now, l.faults()
	}
}

// pass holds the findings of one pass, up to maxFound.
type pass struct {
	before  map[string]bool
	found   []Finding
	dropped int
}

const maxFound = 1 << 16

// add records a finding and reports whether it should be included in the statistics.
func (l *pass) add(f Finding) bool {
	if f.Severity == Fault && l.before != nil && !l.before[f.where()] {
		return false
	}
	if len(l.found) == maxFound {
		l.dropped++
	} else {
		l.found = append(l.found, f)
	}
	return true
}

func (l *pass) faults() map[string]bool {
	faults := map[string]bool{}
	for _, f := range l.found {
		if f.Severity == Fault {
			faults[f.where()] = true
		}
	}
	return faults
}

// isChanging reports whether a change was written to the redo log and not applied.
func (g *Group) isChanging() bool {
	r, err := g.Redo()
	return err == nil && len(r.Pending) > 0
}

// snapshot holds the values that change with every modification of the group: the versions and the
// number of the last redo batch.
type snapshot struct{ core, volumes, root, redo, lsn uint64 }

func (g *Group) snapshot() snapshot {
	m := snapshot{core: g.core.version, volumes: g.volumes.version, root: g.root.version}
	if g.redo != nil {
		m.redo, m.lsn = g.redo.version, g.redo.lsn
	}
	return m
}

// reopen reads the same volumes again and returns a Group that reflects their current state. The
// result does not need to be closed.
func (g *Group) reopen() (*Group, error) {
	var sources []Source
	for _, d := range g.devices {
		if d != nil {
			sources = append(sources, Source{Name: d.name, Reader: d.r, Size: d.size})
		}
	}
	return Open(sources...)
}

// check runs one pass. It passes each finding to the add callback, which reports whether the finding
// should be counted.
func (g *Group) check(ctx context.Context, add func(Finding) bool) (Checked, error) {
	c := &checker{ctx: ctx, g: g, report: add, units: map[ID]*unitUse{}, fs: g.FS()}
	for _, f := range g.notes {
		c.add(f)
	}
	c.mirrors()
	c.volumes()
	c.log()
	c.tree()
	c.freeNodes()
	c.freeBlocks(g.core.space, "file space block", "fs_block_root", typeSpace, sizeSpace, spaceNext)
	c.freeBlocks(g.core.aux, "auxiliary block", "fs_aux_root", typeAux, sizeAux, auxNext)
	c.account()
	return c.done, context.Cause(ctx)
}

// checker holds the state of one pass.
type checker struct {
	ctx    context.Context
	g      *Group
	report func(Finding) bool
	done   Checked
	units  map[ID]*unitUse
	fs     *FS

	followed int // number of links followed
}

func (c *checker) add(f Finding) {
	switch {
	case !c.report(f):
	case f.Severity == Warning:
		c.done.Warnings++
	default:
		c.done.Faults++
	}
}

// fault reports err, unless it was caused by a volume that the caller did not provide. Each missing
// volume is reported once, by checker.volumes.
func (c *checker) fault(path string, err error) {
	if err != nil && !errors.Is(err, ErrMissingVolume) {
		c.add(Finding{Severity: Fault, Path: path, Err: err})
	}
}

func (c *checker) warn(path string, err error) {
	c.add(Finding{Severity: Warning, Path: path, Err: err})
}

func (c *checker) finished() bool { return c.ctx.Err() != nil }

// mirrors compares structures with their backup copies.
func (c *checker) mirrors() {
	d := c.g.devices[0]
	for _, m := range []struct {
		structure string
		off       int64
		size      int
		version   int // offset of the version field; 0 if upgrades do not update the backup copy
	}{
		{"volume header", offHeader, sizeUnit, 0},
		{"core control", offCore, sizeCore, coreVersion},
		{"volume control", offVolumes, sizeVolumes, volsVersion},
		{"root block", offRoot, sizeTable, blockVersion},
		{"redo control", offRedo, sizeUnit, redoVersion},
	} {
		if m.off == offRedo && c.g.head.software < 2 {
			continue
		}
		first, second := make([]byte, m.size), make([]byte, m.size)
		if d.readChecked(first, m.off, m.structure) != nil {
			continue // already reported when the group was opened
		}
		if err := d.readChecked(second, m.off+offBackup, "backup of "+m.structure); err != nil {
			c.warn("", err)
			continue
		}
		if m.version != 0 && !bytes.Equal(first, second) {
			c.warn("", d.corrupt(m.off+offBackup, "backup of "+m.structure, "", "differs: it has version %d, but the primary copy has %d",
				u64(second, m.version), u64(first, m.version)))
		}
	}
}

// volumes compares the group's volume metadata with the actual volumes.
func (c *checker) volumes() {
	g, inUse := c.g, uint32(0)
	entry := g.devices[0]
	low := int64(g.core.firstUnit()) * g.core.auSize
	for i, def := range g.volumes.defs {
		if def.state == VolumeFree {
			continue
		}
		inUse++
		a := g.core.attrs[i]
		bad := func(field, format string, args ...any) {
			c.fault("", entry.corrupt(offCore+coreAttrs+int64(i)*attrSize, "core control: volume_attrs["+itoa(i)+"]", field, format, args...))
		}
		if def.state != VolumeInUse {
			c.warn("", &NoticeError{entry.place(offVolumes+volsDefs+int64(i)*defSize, "volume control: defs["+itoa(i)+"]", "flag"),
				"is " + def.state.String() + ": the change was not finished"})
		}
		if a.id != i {
			bad("id", "is %d", a.id)
		}
		if a.hwm < low || a.hwm > a.size || a.hwm%g.core.auSize != 0 {
			bad("hwm", "is %d, want a multiple of %d from %d to %d", a.hwm, g.core.auSize, low, a.size)
		} else if a.free != a.size-a.hwm {
			bad("free", "is %d, want %d (size minus hwm)", a.free, a.size-a.hwm)
		}
		switch d := g.devices[i]; {
		case d == nil:
			c.warn("", &ReadError{Place{def.path, i, 0, "volume", ""}, ErrMissingVolume})
		case d.size < a.size:
			c.fault("", d.corrupt(d.size, "volume", "size", "ends here, but the group records a size of %d bytes", a.size))
		}
	}
	if inUse != g.core.count {
		c.warn("", entry.corrupt(offCore, "core control", "volume_count", "is %d, but the volume control block has %d", g.core.count, inUse))
	}
}

// log checks the redo log for unapplied changes and marks the log's allocation units as in use.
func (c *checker) log() {
	r, err := c.g.Redo()
	if c.g.head.software < 2 || c.g.redo != nil { // an unreadable redo control structure was already reported when the group was opened
		c.fault("", err)
	}
	if r != nil {
		for _, b := range r.Pending {
			c.warn("", &NoticeError{b.Place, fmt.Sprintf("lsn %d with %d changes was written but not applied", b.LSN, len(b.Entries))})
		}
	}
	if c.g.redo == nil {
		return
	}
	for i, a := range c.g.redo.areas {
		at := c.g.redo.place
		at.Field = "redo_start_au[" + itoa(i) + "]"
		for off := int64(0); off < a.size; off += c.g.core.auSize {
			id := MakeID(a.start.Volume(), a.start.AU()+uint64(off/c.g.core.auSize), 0, 0)
			if !c.claim(unitRedo, id, c.g.core.auSize, "", at) {
				break
			}
		}
	}
}

// freeNodes follows the list of free nodes of the file table.
func (c *checker) freeNodes() {
	list := c.g.root.free
	at := c.g.root.dir.place
	at.Field = "ft_root.free_list"
	b := make([]byte, sizeTable)
	id := list.first
	for i := uint64(0); i < list.count && !c.finished(); i++ {
		place, err := c.g.readTable(b, id, at)
		if err == nil && b[blockFlags] == flagUsed {
			place.Field = "flags"
			err = &CorruptError{place, "the block is in use but is on the free list"}
		}
		if err != nil {
			c.fault("", c.listError(err, id, at, i, list.count))
			return
		}
		if !c.claim(unitTable, id, sizeTable, "", at) {
			return
		}
		c.done.FreeNodes++
		place.Field = "next"
		at, id = place, idAt(b, tableNode+nodeNext)
	}
	c.listEnd(list, id, at)
}

// freeBlocks follows a list of free blocks of the file space.
func (c *checker) freeBlocks(list freeList, structure, field string, kind uint32, size int64, next int) {
	at := c.g.devices[0].place(offCore, "core control", field+".free")
	b := make([]byte, size)
	use := unitSpace
	if kind == typeAux {
		use = unitAux
	}
	id := list.first
	for i := uint64(0); i < list.count && !c.finished(); i++ {
		d, off, err := c.g.locate(id, size, structure, at)
		if err == nil {
			err = d.readChecked(b, off, structure)
		}
		if err == nil {
			err = checkBlock(d, b, off, structure, kind, id)
		}
		if err == nil && b[blockFlags] == flagUsed {
			err = d.corrupt(off, structure, "flags", "the block is in use but is on the free list")
		}
		if err != nil {
			c.fault("", c.listError(err, id, at, i, list.count))
			return
		}
		if !c.claim(use, id, size, "", at) {
			return
		}
		c.done.FreeBlocks++
		at, id = d.place(off, structure, "next"), idAt(b, next)
	}
	if list.count > 0 {
		c.listEnd(list, id, at)
	}
}

// listError returns the error to report when a list cannot be traversed. If the list ends early,
// the error includes the number of missing entries.
func (c *checker) listError(err error, id ID, at Place, seen, count uint64) error {
	if id == NoID {
		return &CorruptError{at, fmt.Sprintf("the list ends early: %d of %d entries are missing", count-seen, count)}
	}
	return err
}

// listEnd checks that a list ends after the recorded number of entries. A list whose root was
// initially zeroed ends with 0, which is never a valid entry.
func (c *checker) listEnd(list freeList, id ID, at Place) {
	if id != NoID && id != 0 && !c.finished() {
		c.fault("", &CorruptError{at, fmt.Sprintf("is %v after %d entries, want none", id, list.count)})
	}
}
