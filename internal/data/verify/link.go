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

// exchange carries the messages of one check through the store.
type exchange struct {
	store dcs.Store
	keys  keys
	lease dcs.LeaseID

	mu  sync.Mutex
	due time.Time // when the messages so far would have been sent at storeRate
}

// withExchange takes the cluster's lock and runs work. It cancels work if the lease is lost.
func withExchange(ctx context.Context, store dcs.Store, cluster string, work func(context.Context, *exchange) error) error {
	x := &exchange{store: store, keys: keys(cluster)}
	setup, cancelSetup := context.WithTimeout(ctx, storeTimeout)
	defer cancelSetup()
	var err error
	if x.lease, err = store.Grant(setup, leaseTTL); err != nil {
		return fmt.Errorf("cannot start the check: %w", err)
	}
	defer func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), storeTimeout)
		defer cancel()
		_ = store.Revoke(ctx, x.lease) // the lease also expires by itself
	}()
	_, err = store.Commit(setup, dcs.Txn{If: []dcs.Cond{{Key: x.keys.lock()}}, Then: []dcs.Op{{Key: x.keys.lock(), Value: []byte("{}"), Lease: x.lease}}})
	if errors.Is(err, dcs.ErrConflict) {
		return ErrBusy
	} else if err != nil {
		return fmt.Errorf("cannot start the check: %w", err)
	}
	var renewer sync.WaitGroup
	defer renewer.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	renewer.Go(func() {
		for sleep(ctx, heartbeat) == nil {
			renewal, stop := context.WithTimeout(ctx, heartbeat)
			if err := store.KeepAlive(renewal, x.lease); errors.Is(err, dcs.ErrLeaseNotFound) {
				cancel(errors.New("the lease of the check has expired, because the store was unreachable"))
			}
			stop()
		}
	})
	return work(ctx, x)
}

// spend accounts for a message, and waits if the check has written too much to the store.
func (x *exchange) spend(ctx context.Context, bytes int) error {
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
	*exchange
	member  string
	number  int64
	replies <-chan dcs.Update
}

// linkTo returns a link that works until ctx is done.
func (x *exchange) linkTo(ctx context.Context, member string) *link {
	return &link{exchange: x, member: member, replies: x.store.Watch(ctx, x.keys.reply(member))}
}

// call sends a request and waits for the reply.
func (l *link) call(ctx context.Context, q request) (reply, error) {
	l.number++
	q.Version, q.Number = protocolVersion, l.number
	sent, err := put(ctx, l.store, l.keys.request(l.member), l.lease, q)
	if err != nil {
		return reply{}, fmt.Errorf("cannot write the request to the store: %w", err)
	}
	silence := time.NewTimer(silenceLimit)
	defer silence.Stop()
	for {
		select {
		case <-ctx.Done():
			return reply{}, context.Cause(ctx)
		case <-silence.C:
			if l.number == 1 {
				return reply{}, errors.New("the manager does not answer; if it runs an older gausskit, upgrade gausskit first")
			}
			return reply{}, errors.New("the manager has stopped answering")
		case u, open := <-l.replies:
			if !open {
				return reply{}, errors.Join(dcs.ErrClosed, context.Cause(ctx))
			}
			var a reply
			e, _ := u.Snapshot.Get(l.keys.reply(l.member))
			if e.Lease != l.lease || json.Unmarshal(e.Value, &a) != nil || a.Number != l.number {
				continue
			}
			silence.Reset(silenceLimit)
			if !a.Working {
				return a, l.spend(ctx, sent+len(e.Value))
			}
		}
	}
}
