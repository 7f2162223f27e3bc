// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package libdcf

import "errors"

// ErrInUse means that the library is already running a node. It can run only one.
var ErrInUse = errors.New("libdcf: the library is already in use")

// Op identifies a libdcf function to call.
type Op int

// The functions. Each comment lists the fields of [Call] that the function uses.
const (
	OpStart       Op = iota // takes Node, and the NUL-terminated list of nodes in Buf
	OpStop                  //
	OpSetParam              // takes the name and the value in Buf, each NUL-terminated
	OpGetParam              // Buf holds X bytes of space for the value, followed by the NUL-terminated name
	OpWrite                 // takes the entry in Buf and its key in X; returns its index in N
	OpForward               // takes the entry in Buf and its key in X; returns its index in N
	OpRead                  // takes Buf, the index in X and the size limit in Y; returns the entry in Data
	OpTruncate              // takes the first index to keep in X
	OpSetApplied            // takes the applied index in X; call it before OpStart
	OpLastIndex             // returns the index in N
	OpLeaderIndex           // returns the index in N
	OpMinApplied            // returns the index in N
	OpCommitIndex           // X selects this node (1), the leader (2) or a verified leader (3); returns the index in N
	OpNodeIndex             // takes Node; returns the index in N
	OpRole                  // returns Role, Ready, and the term in N
	OpClusterInfo           // returns the text in Buf, and its length including the NUL in N
	OpStreamInfo            // same fields as OpClusterInfo
	OpStatistics            // same fields as OpClusterInfo
	OpConnected             // takes Node; Ret is 0 if that node is connected
	OpWorkMode              // takes the mode in X and the number of votes in Y
	OpPromote               // takes Node, and a timeout in milliseconds in X
	OpDemote                //
	OpChange                // takes NUL-terminated JSON in Buf, and a timeout in milliseconds in X
	OpAdd                   // takes Node, the NUL-terminated IP in Buf, role<<16 | port in Y, and a timeout in ms in X
	OpRemove                // takes Node, and a timeout in milliseconds in X
	OpPriority              // takes the priority in X
	OpPause                 // takes Node, and a duration in microseconds in X
	OpSend                  // takes Node, and the message in Buf
	OpBroadcast             // takes the message in Buf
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

// Result is the result of a library call. Ret is 0 on success and 1 after a timeout. After a
// failure, Code and Text hold the library's error, although the library often leaves them unset.
// Role and Ready then hold the node's state immediately after the failed call.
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

// Events are delivered through two queues, called lanes: one for log entries and one for all other
// events.
const (
	LaneEntries = iota
	LaneNotices
)

// EventKind is the type of an [Event].
type EventKind uint32

// The kinds of events.
const (
	EventWritten   EventKind = iota // this node wrote an entry in its current term as leader; sets Index, Key and Data
	EventAgreed                     // an entry that EventWritten does not cover; sets Index, Key and Data
	EventRole                       // Index is this node's new role
	EventLeader                     // Index is the new leader's node ID
	EventException                  // Index is the kind of exception
	EventMessage                    // Index is the node that sent Data
	EventLog                        // Index is the line number, Key is type<<32 | level, and Data is the file name, a NUL and the text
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
