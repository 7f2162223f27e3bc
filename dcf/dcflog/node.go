// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcflog

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/internal/clib/libdcf"
)

// Constants for reading the library's status reports. The report for a stream with ten nodes is
// about 2 kB.
const (
	maxInfo     = 4 << 20
	queryFailed = 801 // ERR_QUERY_DCF_INFO_ERR
)

// Node is a node of a DCF group that runs in this process, from [Start] to [Node.Close]. It is safe
// for concurrent use.
type Node struct {
	cfg   Config
	lib   *libdcf.Library
	logs  map[int]*Log
	queue *queue
	early map[int]bool // the nodes of the group when this node was started

	calls   sync.RWMutex // read-locked during each library call
	once    sync.Once
	closing chan struct{} // closed when Close begins
	closed  error
	readers sync.WaitGroup
	late    atomic.Bool // a request timed out and its response may still arrive; see ask

	buffers sync.Pool // pool of *[]byte buffers used by Read
}

// Start loads the library and starts the node. It returns when the library has read its log and is
// listening, which can take a few seconds. A leader is elected later; see [Log.AwaitLeader]. Start
// cannot be interrupted. A failed start may already have stored its Group in DataDir.
//
// A library runs only one node per process ([ErrInUse]). Copies of the library file count as
// separate libraries, so that tests can run several nodes in one process.
func Start(cfg Config) (*Node, error) {
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, err
	}
	lib, err := libdcf.Open(cfg.Library, cfg.Events.Log != nil)
	if errors.Is(err, libdcf.ErrInUse) {
		return nil, &Error{Op: "start", Text: cfg.Library, Err: ErrInUse}
	}
	if err != nil {
		return nil, fmt.Errorf("dcflog: start: %w", err)
	}
	n := &Node{cfg: cfg, lib: lib, logs: map[int]*Log{}, queue: newQueue(maxWaiting), closing: make(chan struct{})}
	n.buffers.New = func() any { b := make([]byte, 64<<10); return &b }
	var seed [8]byte
	_, _ = rand.Read(seed[:]) // never fails
	for _, stream := range cfg.Group.Streams() {
		log := &Log{node: n, stream: stream, writes: writes{next: binary.NativeEndian.Uint64(seed[:]), byKey: map[uint64]*write{}}}
		log.applied.at = cfg.Applied[stream]
		n.logs[stream] = log
	}
	n.readers.Go(n.takeEntries)
	n.readers.Go(n.takeNotices)
	n.readers.Go(n.apply)
	if err := n.start(); err != nil {
		return nil, errors.Join(err, n.Close())
	}
	return n, nil
}

// start sets the parameters and starts the library.
func (n *Node) start() error {
	for _, p := range n.cfg.params() {
		if err := n.setParam(p); err != nil {
			return err
		}
	}
	for stream, index := range n.cfg.Applied {
		n.lib.Skip(stream, index)
		// Old versions of the library lack this function. They also deliver the entries that were
		// already applied, and Skip filters those out.
		if r := n.lib.Do(libdcf.Call{Op: libdcf.OpSetApplied, Stream: stream, X: index}); r.Ret != 0 && r.Missing == "" {
			return problem(n.lib, "start", stream, r, false)
		}
	}
	list := n.cfg.Group.Canonical()
	r := n.lib.Do(libdcf.Call{Op: libdcf.OpStart, Node: n.cfg.Node, Buf: append([]byte(list), 0)})
	if r.Ret != 0 {
		return problem(n.lib, "start", 0, r, false)
	}
	info, err := n.Cluster()
	n.early = map[int]bool{}
	for _, s := range info.Streams {
		for _, node := range s.Nodes {
			n.early[node.ID] = true
		}
	}
	return err
}

// setParam passes a parameter to the library. An old library may not know the parameter, so a
// failure is reported only if the user set that parameter. Errors omit the value, which may be a
// secret.
func (n *Node) setParam(p param) error {
	r := n.lib.Do(libdcf.Call{Op: libdcf.OpSetParam, Buf: []byte(p.library + "\x00" + p.value + "\x00")})
	if r.Ret != 0 && p.given {
		return &Error{Op: "set " + p.name, Code: r.Code, Text: "the library rejected the value or does not know the parameter"}
	}
	return nil
}

// Close stops the node and returns when the library has stopped its threads, which takes 5 to 7 s.
// Other nodes notice only then that this node is gone, so a leader should first hand over with
// [Log.Promote]. Waiting calls fail with [ErrClosed]. Entries that Events.Entry has not yet
// received are delivered to the next node started with the same DataDir. Further calls to Close
// return the same result.
func (n *Node) Close() error {
	n.once.Do(func() {
		close(n.closing)
		n.calls.Lock() // waits for the last library call to return
		defer n.calls.Unlock()
		r := n.lib.Do(libdcf.Call{Op: libdcf.OpStop})
		if r.Ret != 0 {
			n.closed = problem(n.lib, "stop", 0, r, false)
		}
		n.release()
	})
	return n.closed
}

// release stops the goroutines and releases the library.
func (n *Node) release() {
	n.queue.close()
	n.lib.CloseEvents()
	n.readers.Wait()
	n.lib.Release()
}

// call calls the library, unless the node is closed.
func (n *Node) call(op string, stream int, leaderOnly bool, c libdcf.Call) (libdcf.Result, error) {
	c.Stream = stream
	n.calls.RLock()
	defer n.calls.RUnlock()
	select {
	case <-n.closing:
		return libdcf.Result{}, &Error{Op: op, Stream: stream, Err: ErrClosed}
	default:
	}
	r := n.lib.Do(c)
	if r.Ret != 0 {
		return r, problem(n.lib, op, stream, r, leaderOnly)
	}
	return r, nil
}

// ask is like [Node.call], but for requests that the library sends to the leader. The library
// abandons a request after 3 s and may mistake a late response for the response to another request,
// because it has only 256 request numbers (universal_write_ack_proc in dcf_interface.c).
func (n *Node) ask(op string, stream int, c libdcf.Call) (libdcf.Result, error) {
	r, err := n.call(op, stream, false, c)
	if r.Ret == timedOut {
		n.late.Store(true)
	}
	return r, err
}

const timedOut = 1

// text calls a library function that fills a buffer with text, and returns that text. If the buffer
// is too small, the library returns the same error as for any other failed query.
func (n *Node) text(op string, stream int, c libdcf.Op) (string, error) {
	pooled := n.buffers.Get().(*[]byte)
	defer n.buffers.Put(pooled)
	buf := *pooled
	r, err := n.call(op, stream, false, libdcf.Call{Op: c, Buf: buf})
	if r.Code == queryFailed {
		buf = make([]byte, maxInfo)
		r, err = n.call(op, stream, false, libdcf.Call{Op: c, Buf: buf})
	}
	if err != nil {
		return "", err
	}
	text, _, _ := strings.Cut(string(buf[:min(r.N, uint64(len(buf)))]), "\x00")
	return text, nil
}

// ID returns the ID of the node in its group.
func (n *Node) ID() int { return n.cfg.Node }

// Version returns the library's version string, such as "DCF Release 8ad714e8... compiled at ...",
// or "" if it reports none.
func (n *Node) Version() string {
	n.calls.RLock()
	defer n.calls.RUnlock()
	select {
	case <-n.closing:
		return ""
	default:
		return n.lib.Version()
	}
}

// Streams returns the numbers of the group's streams, sorted.
func (n *Node) Streams() []int { return slices.Sorted(maps.Keys(n.logs)) }

// Log returns the log of a stream, or nil if Config.Group has no such stream. Most groups have only
// [dcf.ServerStream].
func (n *Node) Log(stream int) *Log { return n.logs[stream] }

// Cluster returns the node's view of all streams.
func (n *Node) Cluster() (dcf.ClusterInfo, error) {
	text, err := n.text("query cluster", 0, libdcf.OpClusterInfo)
	if err != nil {
		return dcf.ClusterInfo{}, err
	}
	return dcf.ParseClusterInfo(text)
}

// Statistics returns the library's measurements. The library collects them while "dcf_log_level"
// includes PROFILE, which is the default.
func (n *Node) Statistics() ([]dcf.Statistic, error) {
	text, err := n.text("query statistics", 0, libdcf.OpStatistics)
	if err != nil {
		return nil, err
	}
	return dcf.ParseStatistics(text)
}

// Set changes parameters of the running node, by their names in postgresql.conf. Only parameters
// that need no restart are allowed. If any parameter fails validation, nothing is changed. The
// error names each parameter that the library rejects.
func (n *Node) Set(settings dcf.Settings) error {
	var errs []error
	var list []param
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		p, ok := dcf.ParamByName(name)
		switch {
		case !ok || p.Library == "":
			errs = append(errs, fmt.Errorf("dcflog: set %s: not a parameter of the library", name))
		case p.Apply != dcf.ApplyReload:
			errs = append(errs, fmt.Errorf("dcflog: set %s: the parameter can be set only before the node starts", name))
		default:
			errs = append(errs, p.Check(settings[name]))
			list = append(list, param{name, p.Library, settings[name], true})
		}
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	n.calls.RLock()
	defer n.calls.RUnlock()
	select {
	case <-n.closing:
		return &Error{Op: "set", Err: ErrClosed}
	default:
	}
	for _, p := range list {
		errs = append(errs, n.setParam(p))
	}
	return errors.Join(errs...)
}

// readAgain reads an entry's data from the log, for an entry that was queued without data. It
// returns false if the node was closed in the meantime.
func (n *Node) readAgain(e *Entry) bool {
	for {
		data, err := n.logs[e.Stream].Read(e.Index)
		if err == nil {
			e.Data = data
			return true
		}
		if errors.Is(err, ErrClosed) {
			return false
		}
		if f := n.cfg.Events.Stalled; f != nil {
			f(err)
		}
		if !n.pause(time.Second) {
			return false
		}
	}
}

// pause waits, and reports whether the node is still open.
func (n *Node) pause(d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-n.closing:
		return false
	}
}
