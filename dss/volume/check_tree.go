// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package volume

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
)

// branch is a directory that is still to be read.
type branch struct {
	dir  *Node
	path string
}

// tree checks all directories and their contents.
func (c *checker) tree() {
	c.done.Directories++
	todo := []branch{{c.g.root.dir, "+" + c.g.head.group}}
	recycle := false
	for len(todo) > 0 && !c.finished() {
		next := todo[len(todo)-1]
		todo = todo[:len(todo)-1]
		for _, n := range c.directory(next) {
			recycle = recycle || n.ID == c.g.core.recycle
			if n.Type == Directory {
				todo = append(todo, branch{n, next.path + "/" + n.Name})
			}
		}
	}
	if !recycle && !c.finished() {
		c.fault("", c.g.devices[0].corrupt(offCore, "core control", "au_root.free_root", "is %v, which is not a directory in the tree", c.g.core.recycle))
	}
}

// directory checks one directory and its files, and returns its subdirectories.
func (c *checker) directory(b branch) []*Node {
	var dirs []*Node
	names := map[string]ID{}
	list := chain{c: c, b: b, prev: NoID}
	for n, err := range c.g.Entries(b.dir) {
		if c.finished() {
			return nil
		}
		if err != nil {
			c.fault(b.path, err)
			list.broken = true
			continue
		}
		path := b.path + "/" + n.Name
		list.next(n, path)
		if !c.claim(unitTable, n.ID, sizeTable, path, n.fieldPlace("id")) {
			continue
		}
		if !n.Deleted() && !n.recycled { // deleted and recycled entries may share a name
			if other, known := names[n.Name]; known {
				c.fault(path, n.corrupt("name", "is also the name of %v", other))
			}
			names[n.Name] = n.ID
		}
		c.count(n)
		if n.Type == Directory {
			dirs = append(dirs, n)
			continue
		}
		c.content(n, path)
	}
	if !c.finished() {
		list.end()
	}
	return dirs
}

func (c *checker) count(n *Node) {
	switch {
	case n.recycled:
		c.done.Recycled++
	case n.Deleted():
		c.done.Deleted++
	case n.Type == Directory:
		c.done.Directories++
	case n.Type == RegularFile:
		c.done.Files++
	default:
		c.done.Links++
	}
}

// chain checks that a directory's entry list is linked correctly in both directions.
type chain struct {
	c      *checker
	b      branch
	prev   ID
	last   *Node
	broken bool // entries are missing, so neighbors cannot be compared
}

func (l *chain) next(n *Node, path string) {
	if !l.broken && n.Prev != l.prev {
		l.c.fault(path, n.corrupt("prev", "is %v, want %v", n.Prev, l.prev))
	}
	l.prev, l.last = n.ID, n
}

func (l *chain) end() {
	if l.broken {
		return
	}
	if l.last != nil && l.last.Next != NoID {
		l.c.fault(l.b.path, l.last.corrupt("next", "is %v after the last of %d entries", l.last.Next, l.b.dir.Children))
	}
	if l.b.dir.Last != l.prev {
		l.c.fault(l.b.path, l.b.dir.corrupt("items.last", "is %v, but the last entry is %v", l.b.dir.Last, l.prev))
	}
}

// content checks the blocks of a file or link, and a link's target.
func (c *checker) content(n *Node, path string) {
	auSize := c.g.core.auSize
	if n.Allocated%auSize != 0 {
		c.fault(path, n.corrupt("size", "is %d, want a multiple of %d", n.Allocated, auSize))
	}
	if n.Entry == NoID && n.Allocated == 0 {
		return // the file is being created or deleted
	}
	units, whole := c.space(n, path)
	if whole && units != n.Allocated/auSize {
		c.fault(path, n.corrupt("size", "is %d, but %d allocation units of %d belong to it", n.Allocated, units, auSize))
	}
	if n.Type == Link && whole && units > 0 && !n.recycled {
		c.link(n, path)
	}
}

// space marks a file's blocks and allocation units as in use. It returns the number of units and
// whether all could be read. Each block is marked before it is read, so it is read only once even
// if many slots point to it.
func (c *checker) space(n *Node, path string) (units int64, whole bool) {
	entry := c.block(n.Entry, n, indexEntry, n.fieldPlace("entry"), path)
	if entry == nil {
		return 0, false
	}
	whole = true
	for i := range entry.used() {
		if c.finished() {
			return units, false
		}
		second := c.block(entry.slot(i), n, i, entry.slotPlace(i), path)
		if second == nil {
			whole = false
			continue
		}
		if used := second.used(); used < spaceSlots && i < entry.used()-1 && !n.recycled {
			p := second.place
			p.Field = "used_num"
			c.fault(path, &CorruptError{p, fmt.Sprintf("is %d of %d in a block that is not the last", used, spaceSlots)})
		}
		for j := range second.used() {
			whole = c.unit(n, second, j, path) && whole
			units++
		}
	}
	return units, whole
}

// block marks a file space block as in use and reads it. It returns nil on failure.
func (c *checker) block(id ID, n *Node, index int, at Place, path string) *spaceBlock {
	_, _, err := c.g.locate(id, sizeSpace, "file space block", at)
	if err == nil && !c.claim(unitSpace, id, sizeSpace, path, at) {
		return nil
	}
	var s *spaceBlock
	if err == nil {
		s, err = c.g.readSpace(id, n, index, at)
	}
	if err != nil {
		c.fault(path, err)
		return nil
	}
	return s
}

// unit marks one of a file's allocation units as in use.
func (c *checker) unit(n *Node, second *spaceBlock, j int, path string) bool {
	id, at := second.slot(j), second.slotPlace(j)
	if id.Item()&itemAux != 0 && id < initID && n.Flags&FlagTracked != 0 {
		_, _, err := c.g.locate(id.block(), sizeAux, "auxiliary block", at)
		if err == nil && !c.claim(unitAux, id.block(), sizeAux, path, at) {
			return false
		}
		var aux *auxBlock
		if err == nil {
			aux, err = c.g.readAux(id, n, j, at)
		}
		if err != nil {
			c.fault(path, err)
			return false
		}
		id, at = aux.data, aux.place
	}
	if _, _, err := c.g.locate(id, c.g.core.auSize, "data", at); err != nil {
		c.fault(path, err)
		return false
	}
	return c.claim(unitData, id.unit(), c.g.core.auSize, path, at)
}

// maxFollowed limits how many links a check follows, because each needs a walk from the root.
const maxFollowed = 1000

// link checks that a link's target is a valid path, and warns if it does not exist.
func (c *checker) link(n *Node, path string) {
	target, err := c.g.LinkTarget(n)
	if err != nil {
		c.fault(path, err)
		return
	}
	c.followed++
	if c.followed > maxFollowed {
		return
	}
	name, err := c.g.inGroup(target)
	if err != nil || n.Deleted() {
		return // the target is in another group
	}
	if !strings.Contains("/"+name+"/", "/"+recycleName+"/") {
		_, err = c.fs.Stat(name)
	}
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, ErrLinkLoop) || errors.Is(err, fs.ErrInvalid) {
		c.warn(path, &NoticeError{n.fieldPlace("target"), "is " + target + ", which does not exist"})
	}
}
