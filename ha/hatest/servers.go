// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/gausskit/gausskit/ha"
)

// Servers is a set of simulated, in-process database servers that replicate to each other
// instantly. It lets real nodes run without a database, in real time or inside testing/synctest: in
// examples, and in tests of programs that embed ha. [NewServers] returns servers with streaming
// replication, [NewGroup] a DCF group, and [NewPool] servers on shared storage. For random faults,
// use [Cluster].
//
// Replication delay, disk faults and SQL are not modeled. A WAL entry is a string. Commits are
// acknowledged as on a real server, including synchronous sets.
type Servers struct {
	mode serverMode // nil with streaming replication
	mu   struct {
		sync.Mutex
		changed chan struct{} // closed and replaced at every change
		byName  map[ha.MemberID]*Server
		nextID  uint64
	}
}

// serverMode is the part of a set in which the database chooses its primary. The set's mutex guards its state.
type serverMode interface {
	// configure sets the arbitration, and the engine if the server is a member. It needs no lock.
	configure(*Server, *ha.Config)
	// settleLocked lets the servers react to a change.
	settleLocked()
	// commitsLocked reports whether a primary acknowledges commits, instead of waiting.
	commitsLocked(primary *Server) bool
}

// NewServers returns an empty set with streaming replication. Clusters that follow each other can
// share a set if all their member names differ.
func NewServers() *Servers {
	s := &Servers{}
	s.mu.changed = make(chan struct{})
	s.mu.byName = map[ha.MemberID]*Server{}
	return s
}

// Server is one simulated server and its data directory. It implements [ha.Engine] and the optional
// interfaces named in its method comments. For a group or a pool, take the engine from [Server.Config].
type Server struct {
	*serverState
	holds bool // whether this engine has claimed the server; guarded by set.mu
}

// serverState holds the state of a simulated server. It is shared by all engines for that server.
type serverState struct {
	set  *Servers
	name ha.MemberID

	// All fields below are guarded by set.mu.
	data     ha.DataState
	systemID string
	off      bool // the host has no power
	running  bool
	frozen   bool
	standby  bool // the data directory is that of a standby
	clean    bool
	unserved bool // created by Init, and only ever started as a standby without an upstream
	claimed  bool
	note     string
	timeline uint32
	log      []serverRow
	upstream ha.Upstream
	sync     ha.SyncSet
	pokes    []chan struct{}
	pending  bool // a changed setting requires a restart
}

// serverRow is one WAL entry. Its ID is unique in the set, so two logs agree up to an entry if they
// have the same ID at that position.
type serverRow struct {
	id    uint64
	text  string
	begin bool // marks the start of a timeline instead of a row
}

// rowSize is how many bytes of WAL an entry takes.
const rowSize = 0x60

// Server returns the named server, creating it with an empty data directory if it does not exist.
func (s *Servers) Server(name ha.MemberID) *Server {
	s.mu.Lock()
	defer s.mu.Unlock()
	v := s.mu.byName[name]
	if v == nil {
		v = &Server{serverState: &serverState{set: s, name: name, data: ha.DataNone}}
		s.mu.byName[name] = v
	}
	return v
}

// distinct returns the named servers, each once.
func (s *Servers) distinct(names []ha.MemberID) (all []*Server) {
	for i, name := range names {
		if !slices.Contains(names[:i], name) {
			all = append(all, s.Server(name))
		}
	}
	return all
}

// Twin returns a second engine for the same server and data. Use it to simulate a second manager on
// the same machine.
func (v *Server) Twin() *Server { return &Server{serverState: v.serverState} }

// Address returns the host:port at which the other servers reach this one.
func (v *Server) Address() string { return string(v.name) + ":5432" }

// Upstream returns the connection details that standbys use to replicate from this server.
func (v *Server) Upstream() ha.Upstream { return ha.Upstream{Member: v.name, Address: v.Address()} }

// Wipe empties the data directory of a stopped server.
func (v *Server) Wipe() {
	v.set.mu.Lock()
	defer v.set.mu.Unlock()
	if !v.running {
		v.data = ha.DataNone
		v.systemID = ""
		v.timeline = 0
		v.log = nil
		v.standby = false
		v.clean = false
		v.unserved = false
		v.upstream = ha.Upstream{}
		v.sync = ha.SyncSet{}
	}
}

// changedLocked sends new WAL to all standbys and wakes the goroutines that are waiting for a
// change.
func (s *Servers) changedLocked() {
	if s.mode != nil {
		s.mode.settleLocked()
	}
	for again := true; again; { // repeat until the WAL has reached all cascade standbys
		again = false
		for _, v := range s.mu.byName {
			again = s.receiveLocked(v) || again
		}
	}
	close(s.mu.changed)
	s.mu.changed = make(chan struct{})
}

// receiveLocked gives a standby the WAL of its upstream.
func (s *Servers) receiveLocked(v *Server) bool {
	up := s.streamLocked(v)
	if up == nil || (len(v.log) == len(up.log) && v.timeline == up.timeline) {
		return false
	}
	v.log = append(v.log, up.log[len(v.log):]...)
	v.timeline = up.timeline
	return true
}

// serverLocked returns the server that an upstream names, or nil. Servers of other clusters are
// found by address.
func (s *Servers) serverLocked(up ha.Upstream) *Server {
	if up.Member != "" {
		return s.mu.byName[up.Member]
	}
	return s.addressLocked(up.Address)
}

func (s *Servers) addressLocked(address string) *Server {
	for _, v := range s.mu.byName {
		if v.Address() == address {
			return v
		}
	}
	return nil
}

// streamLocked returns the server that v streams from, or nil.
func (s *Servers) streamLocked(v *Server) *Server {
	if !v.running || v.frozen || !v.standby {
		return nil
	}
	up := s.serverLocked(v.upstream)
	if up == nil || !up.running || up.frozen || up.data != ha.DataPresent || up.systemID != v.systemID || !v.prefixOf(up) {
		return nil
	}
	return up
}

// prefixOf reports whether v's WAL is a prefix of the upstream's WAL.
func (v *Server) prefixOf(up *Server) bool {
	n := len(v.log)
	return v.timeline <= up.timeline && n <= len(up.log) && (n == 0 || v.log[n-1].id == up.log[n-1].id)
}

// beginLocked begins a timeline, which takes one WAL entry.
func (v *Server) beginLocked(timeline uint32) {
	v.timeline = timeline
	v.set.mu.nextID++
	v.log = append(v.log, serverRow{id: v.set.mu.nextID, begin: true})
}

func (v *Server) lsn() ha.LSN { return ha.LSN(0x1000000 + rowSize*len(v.log)) }

func (v *Server) responds() bool { return v.running && !v.frozen }

// joinLocked starts a server whose role the database chooses.
func (v *Server) joinLocked() error {
	if v.data != ha.DataPresent {
		return errServerNoData
	}
	if !v.running {
		v.running = true
		v.standby = true
		v.clean = false
		v.unserved = false
		v.pending = false
	}
	return nil
}

// writable reports whether a commit could be acknowledged.
func (v *Server) writable() bool { return v.running && !v.standby && !v.frozen }

// ErrServerGone means that the connection to the server was lost, so a write in progress may or may
// not have committed.
var ErrServerGone = errors.New("hatest: server closed the connection unexpectedly")

// Write writes a row and returns once it is acknowledged: immediately with asynchronous
// replication, and otherwise when enough synchronous standbys have it. In a pool, it waits for a
// pending reform, and in a group for a majority. After [ErrServerGone] or the end of ctx, the write is in doubt:
// the row may be committed later.
func (v *Server) Write(ctx context.Context, row string) error {
	s := v.set
	s.mu.Lock()
	if !v.writable() {
		s.mu.Unlock()
		return fmt.Errorf("hatest: write to %s: not a running primary", v.name)
	}
	s.mu.nextID++
	entry := serverRow{id: s.mu.nextID, text: row}
	v.log = append(v.log, entry)
	at := len(v.log)
	s.changedLocked()
	defer s.mu.Unlock()
	for {
		if !v.writable() || len(v.log) < at || v.log[at-1].id != entry.id {
			return ErrServerGone
		}
		if v.ackedLocked(at) {
			return nil
		}
		wait := s.mu.changed
		s.mu.Unlock()
		select {
		case <-wait:
			s.mu.Lock()
		case <-ctx.Done():
			s.mu.Lock()
			return fmt.Errorf("hatest: write to %s: %w", v.name, context.Cause(ctx))
		}
	}
}

// ackedLocked reports whether enough standbys have received the first n WAL entries.
func (v *Server) ackedLocked(n int) bool {
	if mode := v.set.mode; mode != nil {
		return mode.commitsLocked(v)
	}
	have := 0
	for _, m := range v.sync.Members {
		if o := v.set.mu.byName[m]; o != nil && v.set.streamLocked(o) == v && len(o.log) >= n {
			have++
		}
	}
	return have >= v.sync.K
}

// Rows returns the rows in the server's WAL, even if the server is stopped.
func (v *Server) Rows() []string {
	v.set.mu.Lock()
	defer v.set.mu.Unlock()
	out := make([]string, 0, len(v.log))
	for _, r := range v.log {
		if !r.begin {
			out = append(out, r.text)
		}
	}
	return out
}

// Kill kills the server's process, like kill -9.
func (v *Server) Kill() {
	v.set.mu.Lock()
	defer v.set.mu.Unlock()
	v.exitLocked()
	v.set.changedLocked()
}

// exitLocked ends the server's process without a checkpoint.
func (v *Server) exitLocked() {
	if v.running {
		v.running = false
		v.frozen = false
		v.clean = false
		v.pokeLocked()
	}
}

// ChangeSetting changes a setting that requires a restart.
func (v *Server) ChangeSetting() {
	v.set.mu.Lock()
	defer v.set.mu.Unlock()
	v.pending = v.running
}

// Freeze suspends the server's process, like SIGSTOP.
func (v *Server) Freeze() { v.freeze(true) }

// Thaw resumes a frozen server.
func (v *Server) Thaw() { v.freeze(false) }

func (v *Server) freeze(is bool) {
	v.set.mu.Lock()
	defer v.set.mu.Unlock()
	v.frozen = is && v.running
	v.set.changedLocked()
}

func (v *Server) pokeLocked() {
	for _, p := range v.pokes {
		select {
		case p <- struct{}{}:
		default:
		}
	}
}

// Writable reports whether the server currently accepts writes.
func (v *Server) Writable() bool {
	v.set.mu.Lock()
	defer v.set.mu.Unlock()
	return v.writable()
}

var _ interface {
	ha.Engine
	ha.Initialiser
	ha.SyncSetter
	ha.Checkpointer
	ha.Claimer
	ha.NoteKeeper
	ha.Notifier
} = (*Server)(nil)

var (
	errServerNoData     = errors.New("no database in the data directory")
	errServerNotRunning = errors.New("server is not running")
	errServerNotStandby = errors.New("server is not a standby")
	errServerFrozen     = errors.New("server does not answer")
	errServerAlien      = errors.New("data of another database")
)
