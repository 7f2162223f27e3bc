// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package volume

import "iter"

// recycleName is the directory of deleted files, DSS_RECYLE_DIR_NAME.
const recycleName = ".recycle"

// Root returns the root directory, which has the group's name.
func (g *Group) Root() *Node { return g.root.dir }

// Recycle returns the directory of deleted files, whose blocks are reused when space is needed.
func (g *Group) Recycle() (*Node, error) {
	at := g.devices[0].place(offCore, "core control", "au_root.free_root")
	n, err := g.node(g.core.recycle, at)
	if err != nil {
		return nil, err
	}
	if n.Type != Directory {
		return nil, n.corrupt("type", "is %v: %v names it as the recycle area", n.Type, at)
	}
	return n, nil
}

// Entries yields the entries of a directory in list order, including deleted entries and .recycle.
// If the list is broken, it yields an error and continues from the other end of the list. Every
// entry is yielded once.
func (g *Group) Entries(dir *Node) iter.Seq2[*Node, error] {
	return func(yield func(*Node, error) bool) {
		if dir.Type != Directory {
			yield(nil, dir.corrupt("type", "is %v, which cannot have entries", dir.Type))
			return
		}
		w := &walk{g: g, dir: dir, seen: idSet{}, yield: yield}
		if end, more := w.forward(); more && w.left > 0 {
			w.backward(end)
		}
	}
}

// deleted yields the entries of the recycle area, and then the deleted entries in other directories
// that have not yet been moved to the recycle area.
func (g *Group) deleted(recycle *Node) iter.Seq2[*Node, error] {
	return func(yield func(*Node, error) bool) {
		for n, err := range g.Entries(recycle) {
			if !yield(n, err) {
				return
			}
		}
		seen := idSet{}
		for todo := []*Node{g.root.dir}; len(todo) > 0; {
			dir := todo[len(todo)-1]
			todo = todo[:len(todo)-1]
			for n, err := range g.Entries(dir) {
				switch {
				case err != nil || n.Deleted() && n.ID != recycle.ID:
					if !yield(n, err) {
						return
					}
				case n.Type == Directory && n.ID != recycle.ID && seen.add(n.ID, uint32(g.core.auSize/sizeTable)):
					todo = append(todo, n)
				}
			}
		}
	}
}

// walk is one traversal of a directory.
type walk struct {
	g     *Group
	dir   *Node
	seen  idSet
	left  uint32 // number of entries not yet visited
	yield func(*Node, error) bool
}

// forward follows the list from its first entry. It returns false if the caller stopped iterating
// or no entries remain.
func (w *walk) forward() (end ID, more bool) {
	at := w.dir.fieldPlace("items.first")
	id := w.dir.First
	for w.left = w.dir.Children; w.left > 0; w.left-- {
		n, err := w.step(id, at)
		if err != nil {
			return id, w.yield(nil, err)
		}
		if !w.yield(n, nil) {
			return id, false
		}
		at, id = n.fieldPlace("next"), n.Next
	}
	return id, false
}

// backward follows the list from its last entry to the point where the forward pass stopped. The
// error in the list has already been reported.
func (w *walk) backward(broken ID) {
	at := w.dir.fieldPlace("items.last")
	for id := w.dir.Last; w.left > 0 && id != broken && id != NoID; w.left-- {
		n, err := w.step(id, at)
		if err != nil || !w.yield(n, nil) {
			return
		}
		at, id = n.fieldPlace("prev"), n.Prev
	}
}

// step reads an entry. An error ends the traversal in this direction. Finding an entry that belongs
// to another directory is also an error. Without this check, a corrupt volume could cause the same
// long list to be read for many directories.
func (w *walk) step(id ID, at Place) (*Node, error) {
	if id == NoID {
		return nil, &CorruptError{at, "the list ends early: " + itoa(w.left) + " of " + itoa(w.dir.Children) + " entries are missing"}
	}
	n, err := w.g.node(id, at)
	switch {
	case err != nil:
		return nil, err
	case !w.seen.add(id, uint32(w.g.core.auSize/sizeTable)):
		return nil, &CorruptError{at, "is " + id.String() + ": the list is a loop"}
	case n.Parent != w.dir.ID && n.Parent != NoID:
		return nil, n.corrupt("parent", "is %v, but the node is listed in %v, %s", n.Parent, w.dir.ID, quoteName(w.dir.Name))
	case n.Parent == NoID && !w.g.claim(id, w.dir.ID):
		return nil, n.corrupt("parent", "is unset, but two directories list this entry")
	}
	return n, nil
}

// claim records the parent directory of a node that does not store its parent on disk. It returns
// false if the node was already found in a different directory. This prevents loops in the tree.
func (g *Group) claim(id, parent ID) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if p, known := g.parent[id]; known {
		return p == parent
	}
	g.parent[id] = parent
	return true
}

// fieldPlace returns the location of a field of the node.
func (n *Node) fieldPlace(field string) Place {
	p := n.place
	p.Structure, p.Field = "node "+quoteName(n.Name), field
	return p
}

// hidden reports whether n is a deleted entry or the recycle directory. Servers show such entries
// only when listing the root directory.
func (g *Group) hidden(n *Node) bool { return n.Deleted() || n.ID == g.core.recycle }
