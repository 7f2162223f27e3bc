// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dsstest

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/internal/clib/dsscall"
)

// oldContent is what a volume holds before a file is written there.
const oldContent = 0xee

// space counts the bytes that the files of a volume group occupy.
type space struct{ used int64 }

// node is a file, a directory or a link.
type node struct {
	kind             dss.FileType
	space            *space
	allocated        int64
	created, updated int64 // in Unix seconds

	content []byte           // of a file
	target  string           // of a link
	zeroed  bool             // unwritten ranges read as zeros
	entries map[string]*node // of a directory
}

func newNode(kind dss.FileType, in *space) *node {
	now := time.Now().Unix()
	n := &node{kind: kind, space: in, created: now, updated: now}
	if kind == dss.TypeDir {
		n.entries = map[string]*node{}
	}
	return n
}

// stat returns the node's dss_stat_t.
func (n *node) stat(name string) []byte {
	const size, nameAt, typeAt = 104, 32, 96
	b := make([]byte, 0, size)
	for _, number := range []int64{n.allocated, int64(len(n.content)), n.created, n.updated} {
		b = binary.NativeEndian.AppendUint64(b, uint64(number))
	}
	b = b[:size]
	copy(b[nameAt:], name)
	binary.NativeEndian.PutUint32(b[typeAt:], uint32(n.kind))
	return b
}

// access executes a call on an open file.
func (n *node) access(c dsscall.Call, capacity int64) dsscall.Result {
	length := int64(len(n.content))
	switch c.Op {
	case dsscall.OpRead:
		return dsscall.Result{N: int64(copy(c.Buf[:c.Y], n.content[min(c.X, length):]))}
	case dsscall.OpWrite:
		if c.X > length && c.Flags&dsscall.WriteGap == 0 {
			return dsscall.Result{}
		}
		if failed := n.resize(max(length, c.X+c.Y), capacity); failed != nil {
			return failed.result()
		}
		return dsscall.Result{N: int64(copy(n.content[c.X:], c.Buf[:c.Y]))}
	case dsscall.OpTruncate:
		return outcome(n.resize(c.X, capacity))
	case dsscall.OpAllocate:
		return outcome(n.resize(max(length, c.X+c.Y), capacity))
	case dsscall.OpAllocated:
		return dsscall.Result{N: n.allocated}
	case dsscall.OpUnit:
		return dsscall.Result{N: allocationUnit}
	}
	return dsscall.Result{Data: n.stat("")}
}

// allocate gives the node the whole allocation units for a number of bytes.
func (n *node) allocate(length, capacity int64) *failure {
	needed := (length + allocationUnit - 1) / allocationUnit * allocationUnit
	if needed > n.allocated && needed-n.allocated > capacity-n.space.used {
		return &failure{dss.CodeNoSpace, "file"}
	}
	n.space.used += needed - n.allocated
	n.allocated = needed
	return nil
}

// resize sets the length of the content.
func (n *node) resize(length, capacity int64) *failure {
	if failed := n.allocate(length, capacity); failed != nil {
		return failed
	}
	n.updated = time.Now().Unix()
	old := len(n.content)
	if int(length) <= old {
		n.content = n.content[:length]
		return nil
	}
	n.content = slices.Grow(n.content, int(length)-old)[:length]
	gap := n.content[old:]
	clear(gap)
	if !n.zeroed {
		for i := range gap {
			gap[i] = oldContent
		}
	}
	return nil
}

// release frees the space of a removed node. Its open handles remain usable.
func (n *node) release() {
	n.space.used -= n.allocated
	n.space = &space{used: n.allocated}
}
