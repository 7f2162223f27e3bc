// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcflog

import (
	"bytes"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/internal/clib/libdcf"
	"github.com/gausskit/gausskit/internal/message/enum"
)

// Events holds the callbacks of a [Node]. Any of them may be nil. Entry runs on its own goroutine,
// and the others share one. A callback may block: it delays only later callbacks on the same
// goroutine, not the library. To receive events on a channel, send to it from the callback. A
// callback must not call [Node.Close], which waits for the callbacks to return.
type Events struct {
	// Entry receives each committed entry once, in log order, on leaders, followers and passive
	// nodes. A logger receives none. A follower learns that an entry is committed when the next entry
	// arrives, or after one second at most.
	Entry func(Entry)
	// Role is called when this node becomes leader or returns to follower.
	Role func(stream int, role dcf.Role)
	// Leader is called on non-leader nodes with the ID of the current leader.
	Leader func(stream, node int)
	// Exception reports a fault on this node. It is called once a second until the program calls
	// [Log.Resume].
	Exception func(stream int, what Exception)
	// Message receives what another node has sent with [Log.Send] or [Log.Broadcast].
	Message func(stream, from int, text []byte)
	// Log receives the lines that the library would otherwise write to files under LogDir. If Log
	// is set, no files are written. Lines are dropped if the callback is too slow.
	Log func(LogLine)
	// Stalled is called when an entry cannot be reread from the log. Entries are reread if more
	// than 64 MiB of entries were already queued for the Entry callback. The read is retried every
	// second, and no entry is skipped.
	Stalled func(error)
}

// Entry is a committed entry of the log.
type Entry struct {
	Stream int
	Index  uint64 // position in the log; there are gaps, because a leader starts its term with an internal entry
	Key    uint64 // the key passed to [Log.Submit], or a number that [Log.Write] chose
	Own    bool   // this node was the leader of the term in which the entry was written
	Data   []byte
}

// Exception identifies a fault that the library has detected on a node.
type Exception uint8

// The exceptions. The values match dcf_exception_t in the DCF library.
const (
	ExceptionNone       Exception = iota
	ExceptionMissingLog           // the leader has truncated entries that this node needs; copy another node's data (see Config.Applied)
)

// String returns "none" or "missing log".
func (e Exception) String() string { return enum.Name(e, []string{"none", "missing log"}) }

// LogLine is a line of the library's log.
type LogLine struct {
	Kind  LogKind
	Level LogLevel
	File  string // the library's source file
	Line  int
	Text  string
}

// LogKind identifies which of the library's logs a line belongs to.
type LogKind uint8

// LogLevel is the severity of a line.
type LogLevel uint8

// The kinds of log. The values match log_type_t in the DCF library.
const (
	LogRun LogKind = iota
	LogDebug
	LogAlarm
	LogAudit
	LogOper
	LogMEC
	LogTrace
	LogProfile
)

// The log levels. The values match log_level_t in the DCF library.
const (
	LogError LogLevel = iota
	LogWarning
	LogInfo
)

// String returns "error", "warning" or "info".
func (l LogLevel) String() string { return enum.Name(l, []string{"error", "warning", "info"}) }

// takeEntries receives committed entries from the library and uses them to mark pending writes as
// committed or lost. It never waits for the application's callbacks.
func (n *Node) takeEntries() {
	defer n.queue.close()
	for {
		events, more := n.lib.Take(libdcf.LaneEntries)
		if !more {
			return
		}
		for e := range events {
			log := n.logs[e.Stream]
			if log == nil {
				continue
			}
			log.writes.delivered(e.Index, e.Key)
			if n.cfg.Events.Entry == nil {
				log.applied.reach(e.Index)
				continue
			}
			n.queue.put(e)
		}
	}
}

// apply delivers committed entries to the Events.Entry callback.
func (n *Node) apply() {
	for {
		e, ok := n.queue.take()
		if !ok {
			return
		}
		if e.Data == nil && !n.readAgain(&e) {
			return
		}
		n.cfg.Events.Entry(e)
		n.logs[e.Stream].applied.reach(e.Index)
	}
}

// takeNotices runs the callbacks for all other events.
func (n *Node) takeNotices() {
	for {
		events, more := n.lib.Take(libdcf.LaneNotices)
		if !more {
			return
		}
		for e := range events {
			n.notice(e)
		}
	}
}

func (n *Node) notice(e libdcf.Event) {
	f := &n.cfg.Events
	switch {
	case e.Kind == libdcf.EventRole && f.Role != nil:
		f.Role(e.Stream, dcf.Role(e.Index))
	case e.Kind == libdcf.EventLeader && f.Leader != nil:
		f.Leader(e.Stream, int(e.Index))
	case e.Kind == libdcf.EventException && f.Exception != nil:
		f.Exception(e.Stream, Exception(e.Index))
	case e.Kind == libdcf.EventMessage && f.Message != nil:
		f.Message(e.Stream, int(e.Index), bytes.Clone(e.Data))
	case e.Kind == libdcf.EventLog && f.Log != nil:
		file, text, _ := bytes.Cut(e.Data, []byte{0})
		f.Log(LogLine{Kind: LogKind(e.Key >> 32), Level: LogLevel(e.Key), File: string(file), Line: int(e.Index), Text: string(text)})
	}
}
