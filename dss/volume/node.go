// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package volume

import (
	"fmt"
	"strings"
	"time"
)

// NodeType distinguishes directories, files and links (gft_item_type_t in
// src/common/persist/dss_file_def.h).
type NodeType uint32

// The types of nodes.
const (
	Directory NodeType = iota
	RegularFile
	Link
)

// String returns "directory", "file" or "link".
func (t NodeType) String() string {
	switch t {
	case Directory:
		return "directory"
	case RegularFile:
		return "file"
	case Link:
		return "link"
	}
	return fmt.Sprintf("NodeType(%d)", uint32(t))
}

// NodeFlags are the flags of a node (DSS_FT_NODE_FLAG in
// src/common/persist/dss_file_def.h).
type NodeFlags uint32

// The flags of nodes.
const (
	FlagSystem       NodeFlags = 1 << iota // a system node: the .recycle directory
	FlagDeleted                            // deleted while open, or waiting to be cleaned
	FlagNormal                             // any other node
	FlagInvalidSpace                       // a server must reread the file's blocks
	FlagTracked      NodeFlags = 1 << 31   // unwritten ranges read as zeros (INNER_INITED)
)

// Node is an entry of the file table: a directory, a file or a link. Sizes are
// in bytes.
type Node struct {
	ID        ID
	Parent    ID // [NoID] in groups that predate this field
	Next      ID // the next entry in the same directory
	Prev      ID
	Type      NodeType
	Flags     NodeFlags
	Name      string
	FID       uint64 // the file's number; unlike an ID, it is never reused
	Created   time.Time
	Updated   time.Time
	Allocated int64  // allocated size in bytes; a multiple of the allocation unit
	Written   int64  // the length of a file
	Inited    int64  // if FlagTracked is set, all bytes below this offset have been written
	Version   uint64 // increases when the file is truncated
	Entry     ID     // for a file or link, the first block of its allocation map (file space)
	Children  uint32 // number of entries in a directory; First and Last point to its first and last entry
	First     ID
	Last      ID

	recycled bool
	place    Place // location of the block that contains the node
}

// Length returns the number of readable bytes of a file, which is its written length. Data moved to
// the recycle area by a truncation has no written length, so Length returns its allocated size. The
// length of directories and links is 0.
func (n *Node) Length() int64 {
	switch {
	case n.Type != RegularFile:
		return 0
	case n.recycled && n.Written == 0:
		return n.Allocated
	}
	return n.Written
}

// Deleted reports whether the node is marked as deleted. Servers hide such nodes.
func (n *Node) Deleted() bool { return n.Flags&FlagDeleted != 0 }

// corrupt returns an error for a field of the node.
func (n *Node) corrupt(field, format string, args ...any) *CorruptError {
	p := n.place
	p.Structure, p.Field = "node "+quoteName(n.Name), field
	return &CorruptError{p, fmt.Sprintf(format, args...)}
}

func quoteName(name string) string {
	if validName(name) {
		return name
	}
	return fmt.Sprintf("%q", name)
}

// validName reports whether name is a valid file name (dss_check_name in src/common/dss_file.c).
func validName(name string) bool {
	if name == "" || name == "." || name == ".." || len(name) >= nameSize {
		return false
	}
	for i := range len(name) {
		if !validNameChar(name[i]) {
			return false
		}
	}
	return true
}

func validNameChar(c byte) bool {
	return c >= '0' && c <= '9' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || strings.IndexByte("-_.", c) >= 0
}

// parseNode parses the node with the given ID from its 256 bytes, b. The place argument locates the
// block that contains the node.
func parseNode(b []byte, id ID, place Place) (*Node, error) {
	n := &Node{
		ID: idAt(b, nodeID), Parent: idAt(b, nodeParent), Next: idAt(b, nodeNext), Prev: idAt(b, nodePrev),
		Type: NodeType(u32(b, nodeType)), Flags: NodeFlags(u32(b, nodeFlags)),
		FID: u64(b, nodeFID), Version: u64(b, nodeVersion),
		Created: time.Unix(int64(u64(b, nodeCreated)), 0), Updated: time.Unix(int64(u64(b, nodeUpdated)), 0),
		Allocated: int64(u64(b, nodeBytes)), Written: int64(u64(b, nodeWritten)), Inited: int64(u64(b, nodeMinInited)),
		place: place,
	}
	var ended bool
	if n.Name, ended = text(b[nodeName : nodeName+nameSize]); !ended {
		return nil, n.corrupt("name", "is not NUL-terminated")
	}
	switch {
	case n.ID != id:
		return nil, n.corrupt("id", "is %v, want %v", n.ID, id)
	case !validName(n.Name):
		return nil, n.corrupt("name", "is %q, not a name", n.Name)
	case n.Type > Link:
		return nil, n.corrupt("type", "is %d: not a directory, file or link", uint32(n.Type))
	case n.Allocated < 0:
		return nil, n.corrupt("size", "is %d", uint64(n.Allocated))
	case n.Written < 0 || n.Type == RegularFile && n.Written > n.Allocated:
		return nil, n.corrupt("written_size", "is %d with %d bytes allocated", uint64(n.Written), n.Allocated)
	}
	if n.Type == Directory {
		n.Children = u32(b, nodeChildren)
		n.First = idAt(b, nodeFirst)
		n.Last = idAt(b, nodeLast)
		n.Entry = NoID
	} else {
		n.Entry = idAt(b, nodeEntry)
		n.First = NoID
		n.Last = NoID
	}
	return n, nil
}
