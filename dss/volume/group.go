// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package volume

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"
)

// Source provides the bytes of a volume, from a device or an image.
type Source struct {
	Name   string // the path, used in errors
	Reader io.ReaderAt
	Size   int64 // in bytes
}

// Group is an open volume group. It holds a snapshot of the control structures taken when the group
// was opened; reopen the group to see changes. Directories, blocks and data are read from the
// volumes on demand. A Group is safe for concurrent use if its sources are.
type Group struct {
	head    header
	core    *core
	volumes *volumeControl
	root    *tableRoot
	redo    *redoControl // nil if the structure is damaged or the format version is below 2
	devices [maxVolumes]*device
	nodes   uint64 // bitmap of the cluster's nodes
	notes   []Finding
	closers []io.Closer

	mu     sync.Mutex
	parent map[ID]ID // parent directory of each node that does not store its parent on disk
}

// Info holds the general properties of a group.
type Info struct {
	Name           string
	Entry          string // path of the entry volume on the group's servers
	AllocationUnit int64  // bytes
	Created        time.Time
	Software       uint32 // version of the format, 0 to 2
	Protocol       uint32
	CoreVersion    uint64 // increases with every allocation
	VolumesVersion uint64 // increases with every change to the list of volumes
	TableVersion   uint64 // increases with every change to the file table's root
	NextFID        uint64 // ID to assign to the next new file
	Instances      uint64 // bitmap of the cluster's instances
}

// Open opens a volume group from some or all of its volumes, in any order. The entry volume must be
// among them. All problems with the sources are reported in one error; see [ErrNotVolume],
// [ErrNoEntry], [ErrUnsupported] and [CorruptError]. [Group.Findings] lists the structures whose
// backup copy was used.
func Open(sources ...Source) (*Group, error) {
	g := &Group{parent: map[ID]ID{}}
	first, err := g.readHeaders(sources)
	if err != nil {
		return nil, err
	}
	entry := g.devices[0]
	if entry == nil {
		return nil, fmt.Errorf("%w: that volume holds the metadata of group %s; got volume %d, %s", ErrNoEntry, g.head.group, first.id, first.name)
	}
	if err := g.readControl(entry); err != nil {
		return nil, err
	}
	var errs []error
	for _, d := range g.devices {
		if d != nil && g.volumes.defs[d.id].state == VolumeFree {
			errs = append(errs, d.corrupt(offHeader, "volume header", "id", "the group has no volume %d", d.id))
		}
	}
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	return g, nil
}

// readHeaders identifies the volumes and returns the first one. It takes the group header from the
// entry volume, or from another volume if the entry volume is missing.
func (g *Group) readHeaders(sources []Source) (first *device, err error) {
	if len(sources) == 0 {
		return nil, fmt.Errorf("%w: no volume given", ErrNoEntry)
	}
	var errs []error
	for _, s := range sources {
		d := &device{name: s.Name, id: -1, r: s.Reader, size: s.Size}
		h, note, err := readHeader(d)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		if note != nil {
			g.notes = append(g.notes, *note)
		}
		d.id = h.id
		if first == nil {
			first, g.head = d, h
		}
		if other := g.devices[h.id]; other != nil {
			errs = append(errs, d.corrupt(offHeader, "volume header", "id", "is also the id of %s", other.name))
			continue
		}
		if h.group != g.head.group {
			errs = append(errs, d.corrupt(offHeader, "volume header", "vg_name", "is %s, but %s belongs to %s", h.group, first.name, g.head.group))
			continue
		}
		g.devices[h.id] = d
		if h.entry {
			g.head = h
		}
	}
	return first, errors.Join(errs...)
}

// readControl reads the control structures from the entry volume and reports all damage in one
// error. Damage to the redo control structure is recorded as a finding instead, because files can
// be read without it.
func (g *Group) readControl(d *device) error {
	var errs []error
	if err := loadInto(g, d, sizeCore, offCore, "core control", parseCore, &g.core); err != nil {
		errs = append(errs, err)
	}
	if err := loadInto(g, d, sizeVolumes, offVolumes, "volume control", parseVolumes, &g.volumes); err != nil {
		errs = append(errs, err)
	}
	if err := loadInto(g, d, sizeTable, offRoot, "root block", parseRoot, &g.root); err != nil {
		errs = append(errs, err)
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	if g.head.software >= 2 {
		if err := loadInto(g, d, sizeUnit, offRedo, "redo control", parseRedoControl, &g.redo); err != nil {
			g.notes = append(g.notes, Finding{Severity: Fault, Err: err})
		}
	}
	b := make([]byte, sizeUnit)
	if err := d.read(b, offGlobal, "global control"); err != nil {
		g.notes = append(g.notes, Finding{Severity: Warning, Err: err})
	}
	g.nodes = u64(b, 0)
	return nil
}

// loadInto reads and parses a structure that has a backup copy.
func loadInto[T any](g *Group, d *device, n int, off int64, structure string, parse func(*device, []byte, int64) (*T, error), into **T) error {
	b, note, err := d.readMirrored(n, off, structure)
	if err != nil {
		return err
	}
	if note != nil {
		g.notes = append(g.notes, *note)
		off += offBackup
	}
	*into, err = parse(d, b, off)
	return err
}

// Close closes any files or devices that were opened by [OpenFiles] or [OpenGroup].
func (g *Group) Close() error {
	var errs []error
	for _, c := range g.closers {
		errs = append(errs, c.Close())
	}
	g.closers = nil
	return errors.Join(errs...)
}

// Findings returns the problems found while opening the group, mainly structures whose backup copy
// is used. [Group.Check] is more thorough.
func (g *Group) Findings() []Finding { return slices.Clone(g.notes) }

// Info returns the general properties of the group.
func (g *Group) Info() Info {
	return Info{
		Name: g.head.group, Entry: g.head.path, AllocationUnit: g.core.auSize, Created: g.head.created,
		Software: g.head.software, Protocol: g.head.proto,
		CoreVersion: g.core.version, VolumesVersion: g.volumes.version, TableVersion: g.root.version,
		NextFID: g.root.nextFID, Instances: g.nodes,
	}
}

// Volumes returns the volumes of the group in ID order, including those that were not passed to
// [Open].
func (g *Group) Volumes() []Volume {
	var list []Volume
	for i, def := range g.volumes.defs {
		if def.state == VolumeFree {
			continue
		}
		a := g.core.attrs[i]
		v := Volume{ID: i, Path: def.path, State: def.state, Size: a.size, HighWater: a.hwm, Free: a.free}
		if d := g.devices[i]; d != nil {
			v.Device = d.name
		}
		list = append(list, v)
	}
	return list
}

// Usage is the space usage of a group in bytes, counted as dsscmd lsvg does.
type Usage struct {
	Size     int64
	Free     int64 // space that was never allocated, plus the recycled space
	Recycled int64 // held by deleted files and reused when needed
	Used     int64
}

// Usage returns the total space usage of the active volumes and of the recycle area. If it returns
// an error, the result covers only what could be read.
func (g *Group) Usage() (Usage, error) {
	var u Usage
	for _, v := range g.Volumes() {
		if v.State == VolumeInUse {
			u.Size, u.Free = u.Size+v.Size, u.Free+v.Free
		}
	}
	var errs errorList
	recycle, err := g.Recycle()
	if err != nil {
		errs.add(err)
	} else {
		for n, err := range g.Entries(recycle) {
			if err != nil {
				errs.add(err)
				continue
			}
			u.Recycled += n.Allocated
		}
	}
	u.Free += u.Recycled
	u.Used = u.Size - u.Free
	return u, errs.err()
}

// errorList keeps the first few errors and counts the rest.
type errorList struct {
	first []error
	more  int
}

func (l *errorList) add(err error) {
	if len(l.first) < 8 {
		l.first = append(l.first, err)
	} else {
		l.more++
	}
}

func (l *errorList) err() error {
	if l.more > 0 {
		return errors.Join(append(slices.Clone(l.first), fmt.Errorf("dss/volume: and %d more errors", l.more))...)
	}
	return errors.Join(l.first...)
}
