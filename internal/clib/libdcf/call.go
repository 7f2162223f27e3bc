// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package libdcf

import "errors"

// ErrInUse means that the library is already running a node. It can run only one.
var ErrInUse = errors.New("libdcf: the library is already in use")

// Op is a function of the library.
type Op int

// The functions. Each comment lists the fields of [Call] that the function uses.
const (
	OpStart       Op = iota // Node; Buf: the list of nodes and a NUL byte
	OpStop                  //
	OpSetParam              // Buf: name, NUL, value, NUL
	OpGetParam              // Buf: X bytes for the value, name, NUL
	OpWrite                 // Buf; X: key. N: index
	OpForward               // Buf; X: key. N: index
	OpRead                  // Buf; X: index, Y: bytes at most. Data: the entry
	OpTruncate              // X: the first index to keep
	OpSetApplied            // X: index, before OpStart
	OpLastIndex             // N: index
	OpLeaderIndex           // N: index
	OpMinApplied            // N: index
	OpCommitIndex           // X: 1 for this node, 2 for the leader, 3 for the leader with a leadership check. N: index
	OpNodeIndex             // Node. N: index
	OpRole                  // Role, Ready, N: term
	OpClusterInfo           // Buf gets the text, N: its length with a NUL byte
	OpStreamInfo            // same fields as OpClusterInfo
	OpStatistics            // same fields as OpClusterInfo
	OpConnected             // Node. Ret: 0 if connected
	OpWorkMode              // X: mode, Y: votes
	OpPromote               // Node; X: milliseconds to wait
	OpDemote                //
	OpChange                // Buf: JSON and a NUL byte; X: milliseconds to wait
	OpAdd                   // Node; Buf: IP and a NUL byte; Y: port and, from bit 16, role; X: milliseconds to wait
	OpRemove                // Node; X: milliseconds to wait
	OpPriority              // X
	OpPause                 // Node; X: microseconds
	OpSend                  // Node, Buf
	OpBroadcast             // Buf
	OpResume                //
	NumOps
)

// Call specifies a function and its arguments.
type Call struct {
	Op           Op
	Stream, Node int
	X, Y         uint64
	Buf          []byte
}

// Result is the result of a function. Ret is 0 on success and 1 after a timeout. After a failure,
// Code and Text hold the library's error, often 0 and "", and Role and Ready describe the node
// immediately afterwards.
type Result struct {
	Ret     int
	Code    int
	Text    string
	Missing string // the function that the library lacks
	Role    int
	Ready   bool // the node is the leader and may write
	N       uint64
	Data    []byte // result of OpRead
}

// The event lanes: one for log entries and one for everything else.
const (
	LaneEntries = iota
	LaneNotices
)

// EventKind is the type of an [Event].
type EventKind uint32

// The kinds.
const (
	EventWritten   EventKind = iota // an entry that this node wrote in its current term as leader: Index, Key, Data
	EventAgreed                     // any other entry, with the same fields
	EventRole                       // Index: this node's new role
	EventLeader                     // Index: the new leader's node
	EventException                  // Index: the kind of exception
	EventMessage                    // Index: the node that sent Data
	EventLog                        // Index: line; Key: type<<32 | level; Data: file, NUL, text
)

// Event is a notification from the library's threads.
type Event struct {
	Kind       EventKind
	Stream     int
	Index, Key uint64
	Data       []byte // C memory, valid until the next Take on the lane
}

// Slots is the number of libraries that a process can have open at a time.
const Slots = 8
