// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/exchange"
)

// ErrBusy means that another check of the cluster is running.
var ErrBusy = errors.New("another gausskit verify is running; if it was killed, try again in 15 seconds")

const (
	silenceLimit = 20 * time.Second // a manager that is silent for this long has stopped
	// The store keeps old revisions until it is compacted, so the messages of a check are limited to
	// storeRate bytes per second after the first storeBurst bytes.
	storeRate  = 128 << 10
	storeBurst = 8 << 20
)

// channel carries the messages of one check through the store.
type channel struct {
	store dcs.Store
	keys  keys
	lease dcs.LeaseID

	mu  sync.Mutex
	due time.Time // when the messages so far would have been sent at storeRate
}

// withChannel takes the cluster's lock and runs work. It cancels work if the lease is lost.
func withChannel(ctx context.Context, store dcs.Store, cluster string, work func(context.Context, *channel) error) error {
	k, locked := keys(cluster), false
	err := exchange.Renewing(ctx, store, leaseTTL, func(ctx context.Context, lease dcs.LeaseID) error {
		if _, err := exchange.Put(ctx, store, k.lock(), lease, struct{}{}, dcs.Cond{Key: k.lock()}); err != nil {
			return err
		}
		locked = true
		return work(ctx, &channel{store: store, keys: k, lease: lease})
	})
	switch {
	case locked:
		return err
	case errors.Is(err, dcs.ErrConflict):
		return ErrBusy
	}
	return fmt.Errorf("cannot start the check: %w", err)
}

// spend accounts for a message, and waits if the check has written too much to the store.
func (x *channel) spend(ctx context.Context, bytes int) error {
	x.mu.Lock()
	if earliest := time.Now().Add(-storeBurst / storeRate * time.Second); x.due.Before(earliest) {
		x.due = earliest
	}
	x.due = x.due.Add(time.Duration(bytes) * time.Second / storeRate)
	delay := time.Until(x.due)
	x.mu.Unlock()
	return sleep(ctx, delay)
}

// link is the connection to one member's agent. It is not safe for concurrent use.
type link struct {
	*channel
	member  string
	number  int64
	replies <-chan dcs.Update
}

// linkTo returns a link that works until ctx is done.
func (x *channel) linkTo(ctx context.Context, member string) *link {
	return &link{channel: x, member: member, replies: x.store.Watch(ctx, x.keys.reply(member))}
}

// call sends a request and waits for the reply.
func (l *link) call(ctx context.Context, q request) (reply, error) {
	l.number++
	q.Version, q.Number = protocolVersion, l.number
	sent, err := put(ctx, l.store, l.keys.request(l.member), l.lease, q)
	if err != nil {
		return reply{}, fmt.Errorf("cannot write the request to the store: %w", err)
	}
	silent := errors.New("the manager has stopped answering")
	if l.number == 1 {
		silent = errors.New("the manager does not answer; if it runs an older gausskit, upgrade gausskit first")
	}
	waiting, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silence := time.AfterFunc(silenceLimit, func() { cancel(silent) })
	defer silence.Stop()
	var a reply
	var e dcs.Entry
	err = exchange.Await(waiting, l.replies, 0, func(s dcs.Snapshot) (bool, error) {
		a = reply{}
		e, _ = s.Get(l.keys.reply(l.member))
		if e.Lease != l.lease || json.Unmarshal(e.Value, &a) != nil || a.Number != l.number {
			return false, nil
		}
		silence.Reset(silenceLimit)
		return !a.Working, nil
	})
	if err != nil {
		return reply{}, err
	}
	return a, l.spend(ctx, sent+len(e.Value))
}
