// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postmaster

import (
	"context"
	"sync"
	"time"
)

// Watcher notifies a listener when a server exits or appears.
type Watcher struct {
	PID     func() int      // returns the server's process ID, or 0 if none
	Ended   func()          // called after the server exits, before the notification
	Also    <-chan struct{} // optional source of additional notifications for the listener
	Workers *sync.WaitGroup
}

// Notify returns a channel that is signaled whenever the server exits or appears after Notify
// returns. The channel is closed when either context is done. An exit is detected immediately if
// the kernel has pidfds (Linux 5.3) and within 50 ms otherwise. A server started by another program
// is detected within 250 ms.
func (w Watcher) Notify(ctx, until context.Context) <-chan struct{} {
	poke := make(chan struct{}, 1)
	running := w.PID() // read before Notify returns, so that no later exit is missed
	w.Workers.Add(1)
	go func() {
		defer w.Workers.Done()
		defer close(poke)
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		defer context.AfterFunc(until, cancel)()
		changed := func() {
			select {
			case poke <- struct{}{}:
			default:
			}
		}
		var also sync.WaitGroup
		also.Go(func() { w.forward(ctx, changed) })
		w.watch(ctx, running, changed)
		also.Wait()
	}()
	return poke
}

// forward invokes the callback for each value received from the w.Also channel.
func (w Watcher) forward(ctx context.Context, changed func()) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-w.Also:
			changed()
		}
	}
}

// watch invokes the callback when the process with the given ID exits, and whenever another server
// starts or exits.
func (w Watcher) watch(ctx context.Context, known int, changed func()) {
	const appears = 250 * time.Millisecond
	tick := time.NewTicker(appears)
	defer tick.Stop()
	for ctx.Err() == nil {
		if known == 0 {
			if known = w.PID(); known != 0 {
				changed()
			}
		}
		if known != 0 && WaitGone(ctx, known) == nil {
			w.Ended()
			known = 0
			changed()
		}
		select {
		case <-ctx.Done():
		case <-tick.C:
		}
	}
}
