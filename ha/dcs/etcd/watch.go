// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/gausskit/gausskit/ha/dcs"
)

// firstEventTimeout is the initial timeout for loading a watch's entries and subscribing to
// changes. It is short so that a hung etcd member is skipped quickly. In case all members are slow,
// the timeout doubles each time they have all been tried, up to three times.
const firstEventTimeout = 500 * time.Millisecond

// Watch implements [dcs.Store]. It loads the entries once and then applies events. If the event
// stream ends (lost connection, compaction, lost leader), it loads them again.
func (s *Store) Watch(ctx context.Context, prefix string) <-chan dcs.Update {
	w := &watch{store: s, prefix: prefix, out: make(chan dcs.Update, 2)}
	go w.run(ctx)
	return w.out
}

// watch holds the state of one Watch call. It is owned by the goroutine that runs it.
type watch struct {
	store  *Store
	prefix string
	out    chan dcs.Update // holds a snapshot, an error, or a snapshot and then an error
	last   dcs.Snapshot    // the last snapshot that was delivered
}

func (w *watch) run(ctx context.Context) {
	defer close(w.out)
	joined, leave := w.store.join(ctx)
	defer leave()
	pauses, failures := newBackoff(), 0
	pauses.MaxInterval = firstEventTimeout // a failover waits for the watches after the store has returned
	if w.store.dial != nil {               // the embedded store has few clients
		pauses.MaxInterval /= 4
	}
	for joined.Err() == nil {
		began := time.Now()
		rounds := failures / w.store.attempts()
		followed, err := w.follow(joined, firstEventTimeout<<min(rounds, 3))
		switch {
		case joined.Err() != nil:
		case followed:
			// The watch worked until now, so it will probably recover immediately. Report an error
			// only if that fails.
			failures = 0
			if time.Since(began) > livenessIdle {
				pauses.Reset()
			}
			pause(joined, pauses)
		default:
			if rounds > 0 || code(err) != codes.DeadlineExceeded {
				w.fail((&callError{err: err}).explain(ctx, "watch"))
			}
			failures++
			pause(joined, pauses)
		}
	}
	if ctx.Err() == nil {
		w.fail(fmt.Errorf("dcs: watch: %w", dcs.ErrClosed))
		<-ctx.Done()
	}
}

// follow loads the entries and delivers changes until something fails. It reports whether it
// reached the point of waiting for changes.
func (w *watch) follow(ctx context.Context, timeout time.Duration) (followed bool, err error) {
	ctx, cancel := context.WithCancel(clientv3.WithRequireLeader(ctx))
	defer cancel() // closes the stream
	life := newLivenessCheck(timeout, cancel)
	defer func() {
		if life.stop() && err != nil && classify(err) == lost {
			err = status.Error(codes.DeadlineExceeded, "no response in time: "+err.Error())
		}
	}()

	// Fail fast without a connection, so that the outage is reported to the receiver.
	resp, err := w.store.kv.Range(ctx, w.store.rangeOf(w.prefix), grpc.MaxCallRecvMsgSize(math.MaxInt32))
	if err != nil {
		return false, err
	}
	snap := w.store.snapshot(resp)
	if snap.Revision < w.last.Revision {
		return false, fmt.Errorf("%w from %d to %d: it is another etcd cluster, or was restored from a backup", dcs.ErrWentBack, w.last.Revision, snap.Revision)
	}
	w.deliver(snap)

	stream, err := w.store.watch.Watch(ctx, grpc.MaxCallRecvMsgSize(math.MaxInt32))
	if err != nil {
		return false, err
	}
	// Start at the current revision instead of the next one. An idle etcd does not answer progress
	// requests for a watch that starts at a future revision (etcd pull request 20286).
	key, end := w.store.span(w.prefix)
	if err := stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{
		CreateRequest: &pb.WatchCreateRequest{Key: key, RangeEnd: end, StartRevision: int64(snap.Revision)},
	}}); err != nil {
		_, err = stream.Recv() // Recv returns the real error
		return false, err
	}
	ask := func() {
		// If this send fails, so does the next Recv.
		_ = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_ProgressRequest{ProgressRequest: &pb.WatchProgressRequest{}}})
	}
	for {
		resp, err := stream.Recv()
		switch {
		case err != nil:
			return followed, err
		case resp.GetCanceled():
			return followed, cancelled(resp)
		}
		life.beat(ask)
		followed = true
		news := slices.DeleteFunc(resp.GetEvents(), func(ev *mvccpb.Event) bool { return dcs.Revision(ev.GetKv().GetModRevision()) <= w.last.Revision })
		if len(news) > 0 {
			w.deliver(w.store.apply(w.last, news))
		}
	}
}

// cancelled returns the reason why etcd canceled a watch. etcd sends the text of a gRPC error
// without its code.
func cancelled(resp *pb.WatchResponse) error {
	reason := resp.GetCancelReason()
	if _, desc, ok := strings.Cut(reason, " desc = "); ok {
		reason = desc
	}
	if resp.GetCompactRevision() != 0 {
		reason = fmt.Sprintf("compacted at revision %d", resp.GetCompactRevision())
	}
	return status.Error(codes.FailedPrecondition, reason)
}

// apply returns the snapshot after applying events. Its revision is that of the last event, because
// etcd never splits the events of one revision across responses.
func (s *Store) apply(before dcs.Snapshot, events []*mvccpb.Event) dcs.Snapshot {
	after := dcs.Snapshot{Revision: before.Revision, Entries: slices.Clone(before.Entries)}
	for _, ev := range events {
		e := s.entry(ev.GetKv())
		after.Revision = max(after.Revision, e.Modified)
		i, ok := slices.BinarySearchFunc(after.Entries, e.Key, func(e dcs.Entry, key string) int { return strings.Compare(e.Key, key) })
		switch {
		case ev.GetType() == mvccpb.Event_DELETE && ok:
			after.Entries = slices.Delete(after.Entries, i, i+1)
		case ev.GetType() == mvccpb.Event_DELETE:
		case ok:
			after.Entries[i] = e
		default:
			after.Entries = slices.Insert(after.Entries, i, e)
		}
	}
	return after
}

// deliver replaces any update that the receiver has not taken yet. The send cannot block, because
// only this goroutine sends and it has just drained the channel.
func (w *watch) deliver(snap dcs.Snapshot) {
	w.last = snap
	w.drain()
	w.out <- dcs.Update{Snapshot: snap}
}

// fail sends an error to the receiver. A snapshot that is still waiting is delivered first.
func (w *watch) fail(err error) {
	var pending *dcs.Snapshot
	for _, u := range w.drain() {
		if u.Err == nil {
			pending = &u.Snapshot
		}
	}
	if pending != nil {
		w.out <- dcs.Update{Snapshot: *pending}
	}
	w.out <- dcs.Update{Err: err}
}

// drain removes and returns the updates that the receiver has not taken.
func (w *watch) drain() []dcs.Update {
	var updates []dcs.Update
	for {
		select {
		case u := <-w.out:
			updates = append(updates, u)
		default:
			return updates
		}
	}
}
