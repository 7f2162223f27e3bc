// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dsstest

import (
	"strings"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/internal/clib/dsscall"
)

// DSS reports one mistake with different codes, depending on the call. The codes in this file are those
// in dss/dssapi/testdata/answers.txt.

const (
	maxName    = 63
	maxLinks   = 8 // links followed in one path
	nameChars  = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-_."
	recycleDir = ".recycle"
)

// place is a resolved path. The node is nil if the name does not exist, and the directory is nil for
// a volume group.
type place struct {
	dir  *node
	name string
	node *node
}

// split returns the volume group and the other names of a path.
func split(path string) ([]string, *failure) {
	names := strings.FieldsFunc(strings.TrimPrefix(path, "+"), func(r rune) bool { return r == '/' })
	if len(names) == 0 {
		return nil, &failure{dss.CodeBadPath, path}
	}
	for _, name := range names {
		if len(name) > maxName || strings.Trim(name, nameChars) != "" {
			return nil, &failure{dss.CodeBadPath, path}
		}
	}
	return names, nil
}

// walk resolves a path whose last name need not exist. It follows a link there only if follow is true.
func (s *Server) walk(path string, follow bool, links int) (place, *failure) {
	names, failed := split(path)
	if failed != nil {
		return place{}, failed
	}
	at := place{name: names[0], node: s.groups[names[0]]}
	if at.node == nil {
		return place{}, &failure{dss.CodeVolumeGroupNotExist, path}
	}
	for i, name := range names[1:] {
		switch {
		case at.node == nil:
			return place{}, &failure{dss.CodeNotExist, path}
		case at.node.kind != dss.TypeDir:
			return place{}, &failure{dss.CodeWrongType, path}
		}
		at = place{dir: at.node, name: name, node: at.node.entries[name]}
		isLink := at.node != nil && at.node.kind == dss.TypeLink
		isLast := i == len(names)-2
		if !isLink || (isLast && !follow) {
			continue
		}
		if links == maxLinks {
			return place{}, &failure{dss.CodeNotExist, path}
		}
		if at, failed = s.walk(at.node.target, true, links+1); failed != nil {
			return place{}, failed
		}
	}
	return at, nil
}

// find resolves a path that must exist.
func (s *Server) find(path string, follow bool) (place, *failure) {
	at, failed := s.walk(path, follow, 0)
	if failed == nil && at.node == nil {
		failed = &failure{dss.CodeNotExist, path}
	}
	return at, failed
}

// findKind resolves a path that must lead to a file, or to a directory. A dangling link has the wrong type.
func (s *Server) findKind(path string, kind dss.FileType) (place, *failure) {
	if _, failed := s.find(path, false); failed != nil {
		if failed.code == dss.CodeWrongType {
			failed.code = dss.CodeNotExist
		}
		return place{}, failed
	}
	at, failed := s.find(path, true)
	if failed != nil || at.node.kind != kind {
		return place{}, &failure{dss.CodeWrongType, path}
	}
	return at, nil
}

// byPath executes a call that names a file, a directory or a link.
func (s *Server) byPath(c dsscall.Call) dsscall.Result {
	switch c.Op {
	case dsscall.OpMkdir, dsscall.OpCreate, dsscall.OpSymlink:
		return outcome(s.create(c))
	case dsscall.OpRmdir, dsscall.OpRemove, dsscall.OpUnlink:
		return outcome(s.remove(c.A))
	case dsscall.OpRename:
		return outcome(s.rename(c.A, c.B))
	case dsscall.OpReadDir:
		return s.list(c.A)
	case dsscall.OpReadlink:
		return s.readlink(c.A)
	case dsscall.OpStat, dsscall.OpLstat:
		at, failed := s.find(c.A, c.Op == dsscall.OpStat)
		if failed != nil {
			return failed.result()
		}
		return dsscall.Result{Data: at.node.stat(at.name)}
	}
	return missing("for this call")
}

// creation describes how a call creates a node, and its codes for paths that name no new entry.
type creation struct {
	kind                           dss.FileType
	path                           string
	group, trailingSlash, longName dss.Code
}

func creationOf(c dsscall.Call) creation {
	switch c.Op {
	case dsscall.OpMkdir:
		return creation{kind: dss.TypeDir, path: c.A, group: codeCreateDir, trailingSlash: dss.CodeBadPath, longName: codeCreateDir}
	case dsscall.OpSymlink:
		return creation{kind: dss.TypeLink, path: c.B, group: codeNoReason, trailingSlash: dss.CodeBadPath, longName: codeCreateLink}
	}
	return creation{kind: dss.TypeFile, path: c.A, group: dss.CodeBadPath, trailingSlash: codeCreateFile, longName: dss.CodeBadPath}
}

// cutLast splits a path at its last slash, as text.
func cutLast(path string) (dir, name string, found bool) {
	i := strings.LastIndexByte(path, '/')
	return path[:max(i, 0)], path[i+1:], i >= 0
}

func (s *Server) create(c dsscall.Call) *failure {
	how := creationOf(c)
	switch _, name, inDir := cutLast(how.path); {
	case !inDir:
		return &failure{how.group, how.path}
	case name == "":
		return &failure{how.trailingSlash, how.path}
	case len(name) > maxName:
		return &failure{how.longName, how.path}
	}
	at, failed := s.walk(how.path, false, 0)
	switch {
	case failed != nil:
		return failed
	case at.node != nil:
		return &failure{dss.CodeExist, how.path}
	}
	n := newNode(how.kind, at.dir.space)
	n.zeroed = c.Flags != 0
	if how.kind == dss.TypeLink {
		n.target = c.A
		if failed := n.allocate(allocationUnit, s.capacity); failed != nil {
			return failed
		}
	}
	at.dir.entries[at.name] = n
	return nil
}

func (s *Server) remove(path string) *failure {
	at, failed := s.find(path, false)
	switch {
	case failed != nil:
		return failed
	case len(at.node.entries) > 0: // a volume group always has its recycle directory
		return &failure{dss.CodeNotEmpty, path}
	case at.name == recycleDir && at.node.kind == dss.TypeDir:
		return &failure{codeSystemFile, path}
	}
	at.node.release()
	delete(at.dir.entries, at.name)
	return nil
}

// checkRename compares the two paths as text.
func checkRename(from, to string) *failure {
	source, failed := split(from)
	if failed != nil {
		return failed
	}
	target, failed := split(to)
	if failed != nil {
		return failed
	}
	fromDir, _, _ := cutLast(from)
	toDir, _, _ := cutLast(to)
	switch {
	case source[0] != target[0]:
		return &failure{codeRenameToGroup, to}
	case len(source) == 1 || len(target) == 1:
		return &failure{codeNoReason, to}
	case from == to || fromDir != toDir:
		return &failure{codeRename, to}
	}
	return nil
}

// rename renames a file in its directory. For a link, it renames the link's target.
func (s *Server) rename(from, to string) *failure {
	if failed := checkRename(from, to); failed != nil {
		return failed
	}
	source, failed := s.findKind(from, dss.TypeFile)
	if failed != nil {
		return failed
	}
	if target, failed := s.find(to, true); failed == nil && target.node == source.node {
		return &failure{dss.CodeNotExist, from} // DSS would first remove the file that it replaces
	}
	_, name, _ := cutLast(to)
	switch old := source.dir.entries[name]; {
	case name == "":
		return &failure{dss.CodeBadPath, to}
	case old == nil:
	case old.kind != dss.TypeFile:
		return &failure{dss.CodeWrongType, to}
	case old != source.node:
		old.release()
	}
	delete(source.dir.entries, source.name)
	source.dir.entries[name] = source.node
	return nil
}

func (s *Server) list(path string) dsscall.Result {
	at, failed := s.findKind(path, dss.TypeDir)
	if failed != nil {
		return failed.result()
	}
	var b []byte
	for name, n := range at.node.entries {
		b = append(b, byte(n.kind), byte(len(name)))
		b = append(b, name...)
	}
	return dsscall.Result{Data: b}
}

func (s *Server) readlink(path string) dsscall.Result {
	at, failed := s.find(path, false)
	switch {
	case failed == nil && at.node.kind == dss.TypeLink:
		return dsscall.Result{Data: []byte(at.node.target)}
	case failed != nil && (failed.code == dss.CodeBadPath || failed.code == dss.CodeVolumeGroupNotExist):
		return failed.result()
	}
	return outcome(&failure{dss.CodeNotLink, path})
}
