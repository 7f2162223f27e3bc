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
		sign      time.Time          // latest known sign of life from the upstream
		alarm     time.Duration      // silence that triggers a notification; 0 for none
		due       *time.Timer        // fires when the silence reaches alarm; stays stopped once the silence has been reported
		before    func() time.Duration
	}
}

// Receiver is a process or thread that receives WAL.
type Receiver struct {
	ID   int
	Gone func(ctx context.Context) error // returns nil once the receiver has exited
	// Silence returns how long the receiver has received nothing, and false if it is not known to
	// be streaming. The function is nil if silence cannot be measured; no notifications about silence
	// are then sent.
	Silence func() (time.Duration, bool)
	// Before is called instead of Silence once the receiver has exited. It returns how long the
	// receiver had received nothing when it exited. The function must return quickly.
	Before func() time.Duration
}

// NewStream creates a Stream whose goroutines exit when life is done.
func NewStream(life context.Context, workers *sync.WaitGroup) *Stream {
	return &Stream{ends: make(chan struct{}, 1), life: life, workers: workers}
}

// Ends returns the channel to use as [Watcher.Also].
func (s *Stream) Ends() <-chan struct{} { return s.ends }

// Listen registers a listener on Ends until ctx is done. Nothing is watched while there are no
// listeners.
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

// Watched returns the currently watched receiver, or 0, and whether there is a listener.
func (s *Stream) Watched() (id int, heard bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.mu.id, s.mu.listeners > 0
}

// Watch starts watching a receiver. The sign argument is the time at which the receiver last
// received data. The watched result reports whether the listener will be told of the receiver's
// exit, even if the receiver has already exited. The alarmed result reports whether the listener
// will be told of a silence that lasts for the alarm duration; it is false if the receiver has
// already been silent that long.
//
// If sign is derived from a query result, it must be measured from before the query. Otherwise a
// receiver that timed out would look as if its upstream had disconnected.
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
	s.mu.id, s.mu.stop, s.mu.due, s.mu.before = r.ID, stop, due, r.Before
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

// note records when data last arrived and reports whether the silence since then is below the alarm
// threshold. If so, it resets the timer.
func (s *Stream) note(sign time.Time) bool {
	s.mu.sign = sign
	silent := time.Since(sign)
	if s.mu.alarm == 0 || silent >= s.mu.alarm {
		return false
	}
	s.mu.due.Reset(s.mu.alarm - silent)
	return true
}

// ended records the end of the stream. The receiver may have timed out on a silent upstream. If the
// silence was shorter than the timeout, the upstream closed the connection itself, so it was alive
// until now.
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

// Silence returns the time since the last sign of life on the most recently watched stream, or 0 if
// that is unknown. It applies to a server that is no longer streaming.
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

// awaitSilence sends a notification when nothing has arrived for too long. It asks the server only
// for the time since the last message, and only when the threshold may have been reached. If the
// query fails, the manager must investigate.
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
		speaks := streams && s.note(asked.Add(-silent))
		s.mu.Unlock()
		if !speaks {
			s.notify()
		}
	}
}
