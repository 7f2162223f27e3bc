// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/wal"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/datadir"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/table"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/xlog"
)

// Kinds of WAL records.
const (
	kindChanges    = KindChanges
	kindTerm       = 't' // written by a new primary, or by gs_write_term_log
	kindCheckpoint = 'k'
)

// KindChanges is the kind of a record that holds changes: []table.Op in JSON.
const KindChanges = 'c'

// phase identifies the state transition that a server is going through.
type phase uint8

const (
	steady phase = iota
	starting
	demoting
	waitPromoting
	promoting
)

// Server is a running gaussdb.
type Server struct {
	dir        datadir.Dir
	cfg        *config
	log        *xlog.Log
	db         *table.DB
	out        *logger
	started    time.Time
	systemID   uint64
	control    opengauss.ControlData // as read at startup
	opened     uint64                // WAL end position at startup
	writer     chan struct{}         // the writer lock; holds a token while no transaction writes
	events     chan func()           // work queue of the postmaster
	replayAt   atomic.Uint64         // the WAL is applied up to here
	bin        string                // the program's directory
	secret     [16]byte              // used to derive salts for nonexistent users
	maintained bool                  // started for a switchover between clusters
	promotes   bool                  // a promotion was requested but has not started; accessed only by the postmaster

	ctx    context.Context // canceled when the server stops
	cancel context.CancelCauseFunc
	tasks  sync.WaitGroup
	dcf    *consensus // nil unless enable_dcf
	dms    *sharing   // nil unless ss_enable_dms

	mu struct {
		sync.Mutex
		mode       opengauss.ServerMode
		phase      phase
		main       bool // started as main standby, see mainstandby.go
		rebuild    opengauss.Rebuild
		term       uint64
		visible    uint64           // readers see changes up to here
		syncAt     [levels]uint64   // synchronously replicated positions, by level
		receiver   *receiver        // nil unless a standby
		senders    map[*sender]bool // the WAL senders
		sessions   map[uint32]*session
		nextID     uint32
		conns      map[net.Conn]bool
		closing    bool
		draining   bool // a fast shutdown has begun
		changed    chan struct{}
		role       context.Context // canceled when the server's role changes
		endRole    context.CancelCauseFunc
		saved      opengauss.StateFile
		lastXact   time.Time
		received   uint64 // WAL position received since startup
		promotedAt uint64
		disconn    datadir.Disconnect
		redoDone   bool              // a standby without an upstream has applied all its WAL
		woken      chan struct{}     // closed by a reload, see nap
		lag        map[string]uint64 // position of each slot's standby
		parting    parting

		failedLogins map[string]int // consecutive failures by user
	}
	roleTasks sync.WaitGroup
}

// Options holds the command line of gaussdb.
type Options struct {
	Release Release

	Dir  string
	Mode opengauss.ServerMode // ModeNormal without -M; ModeMainStandby means that it was started as a main standby
	Argv []string
	Port int               // -p; 0 means the configured port
	Set  map[string]string // -c
	// Following corresponds to the option -z cluster_standby. It means that the servers on this
	// shared storage form a standby cluster.
	Following bool
}

var (
	errShutdown  = errors.New("terminating connection due to administrator command")
	errImmediate = errors.New("immediate shutdown")
	errRoleEnded = errors.New("the role of the server changed")
)

// open reads the configuration, the control file and the WAL from the data directory, and applies
// the WAL.
func open(o Options, stderr io.Writer) (*Server, error) {
	s := &Server{dir: datadir.Dir(o.Dir), db: table.New(), started: time.Now(), out: &logger{w: stderr},
		writer: make(chan struct{}, 1), events: make(chan func(), 100)}
	s.writer <- struct{}{}
	for i := range s.secret {
		s.secret[i] = byte(rand.Uint32())
	}
	s.ctx, s.cancel = context.WithCancelCause(context.Background())
	s.mu.senders, s.mu.sessions = map[*sender]bool{}, map[uint32]*session{}
	s.mu.conns, s.mu.lag = map[net.Conn]bool{}, map[string]uint64{}
	s.mu.failedLogins = map[string]int{}
	s.mu.changed, s.mu.woken = make(chan struct{}), make(chan struct{})
	s.mu.role, s.mu.endRole = context.WithCancelCause(s.ctx)
	s.mu.phase = starting
	s.mu.nextID = 1
	if len(o.Argv) > 0 {
		s.bin = filepath.Dir(o.Argv[0])
	}
	s.maintained = s.dir.Exists(maintenanceFile)
	var err error
	if s.cfg, err = loadConfig(s.dir.Path(datadir.ConfFile), o.Release); err != nil {
		s.out.raw(" 0 [BACKEND] FATAL:  configuration file %q contains errors\n", s.dir.Path(datadir.ConfFile))
		return nil, err
	}
	if o.Port != 0 {
		s.cfg.now["port"], s.cfg.atStart["port"] = fmt.Sprint(o.Port), fmt.Sprint(o.Port)
	}
	maps.Copy(s.cfg.now, o.Set) // these are also the server's values at startup
	if s.control, err = s.dir.ReadControl(); err != nil {
		return nil, fmt.Errorf("control file: %w", err)
	}
	if i, err := os.Stat(s.dir.Path(datadir.ArchiveStatus)); err == nil && !i.IsDir() { // a missing directory is created
		return nil, fmt.Errorf("required WAL directory %q does not exist", datadir.ArchiveStatus)
	}
	if s.cfg.bool("ss_enable_dms") {
		if s.dms, err = newSharing(s, o.Following); err != nil {
			return nil, fmt.Errorf("dms_init: %w", err)
		}
	} else if s.log, err = xlog.Open(s.dir.Path(datadir.XLogDir)); err != nil {
		return nil, fmt.Errorf("log: %w", err)
	}
	s.systemID = s.control.SystemID
	end := s.log.End()
	s.opened = end.LSN
	s.mu.term = max(end.Term, 1)
	s.replayAt.Store(s.log.Base())
	if s.cfg.bool("enable_dcf") {
		if s.dcf, err = newConsensus(s); err != nil {
			return nil, err
		}
		end.LSN = s.dcf.committedAtStart()
	}
	return s, s.replay(end.LSN)
}

// replay applies the WAL up to a position.
func (s *Server) replay(to uint64) error {
	for from := s.replayAt.Load(); from < to; {
		b, next, err := s.log.Read(from, to, 1<<20)
		if err != nil {
			return err
		}
		records, err := s.log.Records(from, b)
		if err != nil {
			return err
		}
		if err := s.apply(records); err != nil {
			return err
		}
		from = next
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mu.visible = max(s.mu.visible, to)
	return nil
}

// apply applies records to the tables, in order.
func (s *Server) apply(records []xlog.Record) error {
	for _, r := range records {
		if r.Kind == kindChanges {
			var ops []table.Op
			if err := json.Unmarshal(r.Payload, &ops); err != nil {
				return fmt.Errorf("record at %s: %w", wal.LSN(r.Start), err)
			}
			if err := s.db.Replay(ops, r.End); err != nil {
				return fmt.Errorf("record at %s: %w", wal.LSN(r.Start), err)
			}
			s.mu.Lock()
			s.mu.lastXact = time.Now()
			s.mu.Unlock()
		}
		if r.Kind == kindBarrier {
			s.mu.Lock()
			s.mu.parting.barrier = r.End
			s.mu.Unlock()
		}
		s.replayAt.Store(r.End)
	}
	return nil
}

// changedLocked wakes all goroutines that wait for a change under s.mu.
func (s *Server) changedLocked() {
	close(s.mu.changed)
	s.mu.changed = make(chan struct{})
}

// wait blocks until cond is true. It calls cond with s.mu locked.
func (s *Server) wait(ctx context.Context, cond func() bool) error {
	for {
		s.mu.Lock()
		ok, changed := cond(), s.mu.changed
		s.mu.Unlock()
		if ok {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// post queues work for the postmaster.
func (s *Server) post(do func()) {
	select {
	case s.events <- do:
	case <-s.ctx.Done():
	}
}

// logger writes to the server's standard error until that is redirected to the log file.
type logger struct {
	mu sync.Mutex
	w  io.Writer
}

func (l *logger) raw(format string, args ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	fmt.Fprintf(l.w, format, args...)
}

func (l *logger) printf(format string, args ...any) {
	l.raw("%s [unknown] [unknown] localhost %d 0[0:0#0]  0 [BACKEND] LOG:  %s\n",
		time.Now().UTC().Format("2006-01-02 15:04:05.000"), 140000000000000+os.Getpid(), fmt.Sprintf(format, args...))
}

func (l *logger) to(w io.Writer) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.w = w
}
