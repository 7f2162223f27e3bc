// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package latest passes on values of which only the latest matters. A slow receiver misses intermediate
// values, but never the last one.
package latest

import "time"

// Send replaces the value that waits in a channel with a buffer of one. The caller must be the only
// sender.
func Send[T any](c chan T, v T) {
	select {
	case <-c:
	default:
	}
	c <- v
}

// Combine sends the combination of the latest values of a and b after each change of either, from the
// first value of a on. It closes the result when both are closed.
func Combine[A, B any](a <-chan A, b <-chan B, combine func(A, B) A) <-chan A {
	out := make(chan A, 1)
	go func() {
		defer close(out)
		var last *A
		var addition B
		for a != nil || b != nil {
			select {
			case v, ok := <-a:
				if !ok {
					a = nil
					continue
				}
				last = &v
			case v, ok := <-b:
				if !ok {
					b = nil
					continue
				}
				addition = v
			}
			if last != nil {
				Send(out, combine(*last, addition))
			}
		}
	}()
	return out
}

// Poll forwards the latest value of a, combined with the result of a periodic check that no change of a
// announces. It closes the result when a is closed.
type Poll[A, B any] struct {
	Every  time.Duration
	Needed func(A, B) bool // whether to schedule the next check
	// Check returns the next result, and whether it differs from the previous one.
	Check   func(last A, previous B) (B, bool)
	Combine func(A, B) A
}

// Forward starts the goroutine that reads a.
func (p Poll[A, B]) Forward(a <-chan A) <-chan A {
	out := make(chan A, 1)
	go func() {
		defer close(out)
		var last A
		var result B
		var due <-chan time.Time
		for {
			changed := true
			select {
			case v, ok := <-a:
				if !ok {
					return
				}
				last = v
			case <-due:
				var next B
				if next, changed = p.Check(last, result); changed {
					result = next
				}
				due = nil
			}
			if due == nil && p.Needed(last, result) {
				due = time.After(p.Every)
			}
			if changed {
				Send(out, p.Combine(last, result))
			}
		}
	}()
	return out
}

// Map sends the result of f for the latest value of a, until a is closed.
func Map[A, B any](a <-chan A, f func(A) B) <-chan B {
	out := make(chan B, 1)
	go func() {
		defer close(out)
		for v := range a {
			Send(out, f(v))
		}
	}()
	return out
}
