// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcflog

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/internal/clib/libdcf"
)

// Log is this node's copy of the replicated log of one stream. It is safe for concurrent use.
type Log struct {
	node    *Node
	stream  int
	writes  writes
	applied progress
	group   group
}

// Polling intervals.
const (
	readyInterval  = 5 * time.Millisecond
	leaderInterval = 20 * time.Millisecond
)

// rejections is the retry limit for a write that the library rejects without a reason. The write is
// retried if the leader then reports that it is ready, because it may have become ready just after
// the rejection.
const rejections = 3

// Write appends an entry to the log and returns its index once a majority has it on disk. From then
// on, no election can lose it. Only the leader can write ([ErrNotLeader]). On a new leader, Write
// first waits until the existing entries are applied.
//
// [ErrLost] means that the entry was overwritten by another leader. [ErrUncertain], combined with
// the context's error, means that the outcome is unknown and the entry may still be committed. The
// library cannot withdraw an entry, and a leader without a majority keeps accepting entries for a
// few seconds, so the context should have a deadline.
func (l *Log) Write(ctx context.Context, data []byte) (uint64, error) {
	if err := l.checkEntry("write", data); err != nil {
		return 0, err
	}
	for refused := 0; ; {
		w := l.writes.begin(false)
		r, err := l.node.call("write", l.stream, true, libdcf.Call{Op: libdcf.OpWrite, X: w.key, Buf: data})
		if err == nil {
			l.writes.placed(w, r.N)
			return l.outcome(ctx, "write", w)
		}
		l.writes.forget(w)
		switch {
		case errors.Is(err, ErrNotReady):
		case r.Ready && r.Code == 0 && refused < rejections:
			refused++
		default:
			return 0, err
		}
		if err := l.sleep(ctx, "write", readyInterval, err); err != nil {
			return 0, err
		}
	}
}

// Forward is like Write, but sends the entry to the leader. It works on any node except a logger,
// which receives no log events. It waits up to 3 s for the leader's response, even if the context
// expires earlier.
func (l *Log) Forward(ctx context.Context, data []byte) (uint64, error) {
	if err := l.checkEntry("forward", data); err != nil {
		return 0, err
	}
	if role, _, err := l.Role(); err != nil {
		return 0, err
	} else if role == dcf.RoleLogger {
		return 0, fmt.Errorf("dcflog: cannot forward on stream %d, because this node is a logger: %w", l.stream, errors.ErrUnsupported)
	}
	w := l.writes.begin(true)
	r, err := l.node.ask("forward", l.stream, libdcf.Call{Op: libdcf.OpForward, X: w.key, Buf: data})
	if err == nil {
		l.writes.placed(w, r.N)
		return l.outcome(ctx, "forward", w)
	}
	select {
	case <-w.done: // the response was lost, but the entry is committed
		return w.index, nil
	default:
		l.writes.forget(w)
		return 0, err
	}
}

// outcome waits until an entry is committed or lost.
func (l *Log) outcome(ctx context.Context, op string, w *write) (uint64, error) {
	var why error
	select {
	case <-w.done:
		if w.lost && w.forwarded && l.node.late.Load() {
			// The index may come from a late response for an earlier entry.
			return 0, &Error{Op: op, Stream: l.stream, Err: ErrUncertain}
		}
		if w.lost {
			return 0, &Error{Op: op, Stream: l.stream, Err: ErrLost}
		}
		return w.index, nil
	case <-ctx.Done():
		why = ctx.Err()
	case <-l.node.closing:
		why = ErrClosed
	}
	l.writes.forget(w)
	return 0, &Error{Op: op, Stream: l.stream, Err: fmt.Errorf("%w: %w", ErrUncertain, why)}
}

// Submit passes an entry to the library on the leader and returns immediately, with the index that
// the entry will have if it is committed. The outcome is known when Events.Entry receives the entry
// at that index: the submitted entry was committed if the keys match. The program chooses the key
// for this purpose.
func (l *Log) Submit(key uint64, data []byte) (uint64, error) {
	if err := l.checkEntry("submit", data); err != nil {
		return 0, err
	}
	r, err := l.node.call("submit", l.stream, true, libdcf.Call{Op: libdcf.OpWrite, X: key, Buf: data})
	return r.N, err
}

func (l *Log) checkEntry(op string, data []byte) error {
	if limit := l.node.cfg.maxEntry(); len(data) == 0 || len(data) > limit {
		return fmt.Errorf("dcflog: %s: stream %d: an entry must have 1 to %d bytes (a quarter of dcf_mem_pool_max_size), not %d",
			op, l.stream, limit, len(data))
	}
	return nil
}

// Read returns the data of an entry that this node has, whether or not it is committed; see
// [Log.Info] for the commit index. It also works on loggers. A leader's internal entries contain
// the member list. The error is [ErrNoEntry] if this node has no entry at index.
func (l *Log) Read(index uint64) ([]byte, error) {
	buf := l.node.buffers.Get().(*[]byte)
	defer l.node.buffers.Put(buf)
	r, err := l.node.call("read", l.stream, false, libdcf.Call{Op: libdcf.OpRead, X: index, Y: uint64(l.node.cfg.maxEntry()), Buf: *buf})
	if err != nil {
		var e *Error
		if errors.As(err, &e) && e.Code == 0 && e.Err == nil {
			e.Err = ErrNoEntry
		}
		return nil, err
	}
	return append(make([]byte, 0, len(r.Data)), r.Data...), nil
}

// Truncate discards this node's entries whose index is lower than first. Other nodes keep theirs. A
// node that still needs a discarded entry cannot continue unless another leader has that entry
// ([ExceptionMissingLog]). Before truncating, check ClusterMinApplied in the leader's [Log.Info].
// Entries that Events.Entry has not yet received are never discarded.
func (l *Log) Truncate(first uint64) error {
	if applied := l.applied.now(); first > applied+1 {
		return fmt.Errorf("dcflog: truncate: stream %d: entry %d is not applied yet; the last applied entry is %d", l.stream, first-1, applied)
	}
	_, err := l.node.call("truncate", l.stream, false, libdcf.Call{Op: libdcf.OpTruncate, X: first})
	return err
}

// Applied returns the index of the last entry that the Events.Entry callback has finished
// processing.
func (l *Log) Applied() uint64 { return l.applied.now() }

// Await waits until the Events.Entry callback has processed the entry at index or a later one. Call
// it after Write to ensure that the program's state includes the write.
func (l *Log) Await(ctx context.Context, index uint64) error {
	if err := l.applied.await(ctx, l.node.closing, index); err != nil {
		return &Error{Op: "await", Stream: l.stream, Err: err}
	}
	return nil
}

// Barrier waits until this node has applied everything that the leader had committed at the time of
// the call, so that the program's state is as recent as the leader's was. It returns the index of
// the last such entry. The leader must have heard from a majority within the election timeout.
// After a [Log.Promote], or after another node enters minority mode, a former leader may briefly
// still respond as leader. If that is not acceptable, write an entry instead.
func (l *Log) Barrier(ctx context.Context) (uint64, error) {
	const consensus = 3
	question := libdcf.Call{Op: libdcf.OpCommitIndex, X: consensus}
	applied := l.Applied()
	r, err := l.node.ask("barrier", l.stream, question)
	// This may be a late response to an earlier request. The response is certainly late if its index
	// is lower than the index that this node has already applied.
	for late := l.node.late.Load(); err == nil && ctx.Err() == nil && (late || r.N != 0 && r.N < applied); late = false {
		first := r.N
		r, err = l.node.ask("barrier", l.stream, question)
		r.N = max(r.N, first)
	}
	if err != nil {
		return 0, err
	}
	if r.N == 0 { // the responding node is not the leader
		return 0, &Error{Op: "barrier", Stream: l.stream, Err: ErrNotLeader}
	}
	if r.N < applied { // ctx expired first
		return 0, &Error{Op: "barrier", Stream: l.stream, Err: context.Cause(ctx)}
	}
	return r.N, l.Await(ctx, r.N)
}

// Info returns the node's view of the stream.
func (l *Log) Info() (dcf.StreamInfo, error) {
	text, err := l.node.text("query stream", l.stream, libdcf.OpStreamInfo)
	if err != nil {
		return dcf.StreamInfo{}, err
	}
	return dcf.ParseStreamInfo(text)
}

// Role returns this node's current role and term. It is much faster than Info. The first version of
// the library does not report the term, which is then 0.
func (l *Log) Role() (dcf.Role, uint64, error) {
	r, err := l.node.call("query role", l.stream, false, libdcf.Call{Op: libdcf.OpRole})
	return dcf.Role(r.Role), r.N, err
}

// AwaitLeader waits until the node knows a leader, which may be itself.
func (l *Log) AwaitLeader(ctx context.Context) (dcf.Leader, error) {
	for {
		info, err := l.Info()
		if err != nil {
			return dcf.Leader{}, err
		}
		if info.Leader != nil {
			return *info.Leader, nil
		}
		if err := l.sleep(ctx, "await leader", leaderInterval, nil); err != nil {
			return dcf.Leader{}, err
		}
	}
}

// AwaitWritable waits until this node is the leader and accepts entries.
func (l *Log) AwaitWritable(ctx context.Context) error {
	for {
		r, err := l.node.call("await writable", l.stream, false, libdcf.Call{Op: libdcf.OpRole})
		if err != nil || r.Ready && dcf.Role(r.Role) == dcf.RoleLeader {
			return err
		}
		if err := l.sleep(ctx, "await writable", leaderInterval, nil); err != nil {
			return err
		}
	}
}

// sleep waits before a retry. If the wait is interrupted, the error holds the reason and the error
// of the last attempt.
func (l *Log) sleep(ctx context.Context, op string, d time.Duration, last error) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	why := ErrClosed
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		why = ctx.Err()
	case <-l.node.closing:
	}
	if last != nil {
		return fmt.Errorf("%w: %w", last, why)
	}
	return &Error{Op: op, Stream: l.stream, Err: why}
}
