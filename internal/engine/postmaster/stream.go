// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postmaster

import (
	"context"
	"math"
	"sync"
	"time"
)

// Stream notifies a manager when a standby's WAL receiver exits or has received nothing for too
// long, so that the manager need not observe the whole server several times a second. Create it
// with NewStream.
type Stream struct {
	ends    chan struct{}
	life    context.Context
	workers *sync.WaitGroup

	mu struct {
		sync.Mutex
		listeners int
		id        int                // ID of the watched receiver; 0 if none
		stop      context.CancelFunc // stops watching the receiver
		sign      time.Time          // when the upstream was last known to be alive
		alarm     time.Duration      // notify the listener after this long without data; 0 disables that
		due       *time.Timer        // fires after the alarm duration without data; stays stopped after the notification
		before    func() time.Duration
	}
}

// Receiver is a process or thread that receives WAL.
type Receiver struct {
	ID   int
	Gone func(ctx context.Context) error // returns nil once the receiver has exited
	// Silence returns the time since the receiver last received data. It returns false if the
	// receiver is not known to be streaming. Leave it nil if this time cannot be measured, which
	// disables inactivity notifications.
	Silence func() (time.Duration, bool)
	// Before is the callback that replaces Silence after the receiver has exited. It returns the
	// time between the last received data and the exit. It must return quickly.
	Before func() time.Duration
}

// NewStream creates a Stream. Its goroutines exit when the given context is done.
func NewStream(life context.Context, workers *sync.WaitGroup) *Stream {
	return &Stream{ends: make(chan struct{}, 1), life: life, workers: workers}
}

// Ends returns the channel to use as [Watcher.Also].
func (s *Stream) Ends() <-chan struct{} { return s.ends }

// Listen declares that the caller is reading from the [Stream.Ends] channel until ctx is done. The
// WAL receiver is monitored only while there is such a listener.
func (s *Stream) Listen(ctx context.Context) {
	s.mu.Lock()
	s.mu.listeners++
	s.mu.Unlock()
	context.AfterFunc(ctx, func() {
		s.mu.Lock()
		s.mu.listeners--
		s.mu.Unlock()
	})
}

// Watched returns the ID of the WAL receiver being monitored (0 if none) and reports whether a
// listener is registered.
func (s *Stream) Watched() (id int, heard bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.mu.id, s.mu.listeners > 0
}

// Watch starts monitoring a WAL receiver. The sign argument is the time at which the receiver last
// received data, and the alarm argument is the inactivity timeout.
//
// The first result is true if the listener will be notified of the receiver's exit, including an
// exit that has already happened. The second result is true if the listener will be notified when
// the timeout expires; it is false if the timeout has already expired.
//
// If sign is computed from a query result, base it on the time at which the query started.
// Otherwise a receiver that timed out would look as if its upstream had disconnected.
func (s *Stream) Watch(r Receiver, sign time.Time, alarm time.Duration) (watched, alarmed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.mu.listeners == 0 || s.life.Err() != nil {
		return false, false
	}
	if r.Silence == nil {
		alarm = math.MaxInt64
	}
	if s.mu.id != r.ID {
		s.begin(r)
	}
	s.mu.alarm = alarm
	return true, s.note(sign)
}

// begin switches to another receiver.
func (s *Stream) begin(r Receiver) {
	if s.mu.stop != nil {
		s.mu.stop()
	}
	ctx, stop := context.WithCancel(s.life)
	due := time.NewTimer(time.Hour)
	due.Stop()
	s.mu.id = r.ID
	s.mu.stop = stop
	s.mu.due = due
	s.mu.before = r.Before
	s.workers.Go(func() {
		defer stop()
		s.awaitEnd(ctx, r)
	})
	if r.Silence != nil {
		s.workers.Go(func() {
			defer due.Stop()
			s.awaitSilence(ctx, r, due)
		})
	}
}

// note records when data last arrived. If the inactivity timeout has not expired since then, it
// resets the timer and returns true.
func (s *Stream) note(sign time.Time) bool {
	s.mu.sign = sign
	silent := time.Since(sign)
	if s.mu.alarm == 0 || silent >= s.mu.alarm {
		return false
	}
	s.mu.due.Reset(s.mu.alarm - silent)
	return true
}

// ended records that the WAL receiver has exited. If the receiver exited before its inactivity
// timeout, the upstream must have closed the connection, so the upstream counts as alive until now.
func (s *Stream) ended() {
	if s.mu.id == 0 {
		return
	}
	s.mu.id = 0
	switch now := time.Now(); {
	case s.mu.before != nil:
		s.mu.sign = now.Add(-s.mu.before())
	case s.mu.alarm == 0:
		s.mu.sign = time.Time{} // periodic observations give a better estimate
	case now.Sub(s.mu.sign) < s.mu.alarm-s.mu.alarm/50: // with a margin, because the clocks are not read simultaneously
		s.mu.sign = now
	}
}

// Silence returns the time since the upstream was last known to be alive, or 0 if that is unknown.
// It is meant for a standby that has stopped streaming, and uses the most recently monitored WAL
// receiver.
func (s *Stream) Silence() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ended()
	if s.mu.sign.IsZero() {
		return 0
	}
	return max(time.Since(s.mu.sign), 1)
}

func (s *Stream) notify() {
	select {
	case s.ends <- struct{}{}:
	default:
	}
}

// awaitEnd sends a notification when the receiver exits.
func (s *Stream) awaitEnd(ctx context.Context, r Receiver) {
	if r.Gone(ctx) != nil {
		return // another receiver is being watched, or the engine was closed
	}
	s.mu.Lock()
	if s.mu.id == r.ID {
		s.ended()
	}
	s.mu.Unlock()
	s.notify()
}

// awaitSilence notifies the listener when the receiver has received no data for too long. Whenever
// the timeout may have expired, it queries the server for the time since the last message. A failed
// query also triggers a notification, so that the manager checks the server.
func (s *Stream) awaitSilence(ctx context.Context, r Receiver, due *time.Timer) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-due.C:
		}
		asked := time.Now()
		silent, streams := r.Silence()
		if ctx.Err() != nil {
			return // awaitEnd reports the exit
		}
		s.mu.Lock()
		speaks := streams && s.mu.id == r.ID && s.note(asked.Add(-silent)) // the receiver may have exited meanwhile
		s.mu.Unlock()
		if !speaks {
			s.notify()
		}
	}
}
