// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package latest_test

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/ha/internal/latest"
)

func TestCombineKeepsOnlyTheLatestValue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := make(chan int), make(chan int)
		out := latest.Combine(a, b, func(x, y int) int { return x + y })
		b <- 10
		synctest.Wait()
		if len(out) != 0 {
			t.Errorf("Combine sent %d before the first value of a, want nothing", <-out)
		}
		a <- 1
		a <- 2
		close(a)
		b <- 20
		close(b)
		synctest.Wait()
		if got := <-out; got != 22 {
			t.Errorf("combined value = %d, want 22", got)
		}
		if got, open := <-out; open {
			t.Errorf("received %d after both inputs were closed, want a closed channel", got)
		}
	})
}

func TestWriterSkipsIntermediateValues(t *testing.T) {
	var w latest.Writer[int]
	var written []int
	release := make(chan struct{})
	w.Set(1)
	if !w.Begin() {
		t.Fatal("Begin() = false for a new value, want true")
	}
	w.Flush(func(v int) error {
		<-release
		written = append(written, v)
		return nil
	}, time.Hour)
	w.Set(2)
	w.Set(3)
	if w.Begin() {
		t.Error("Begin() = true during a write, want false")
	}
	close(release)
	w.Wait()
	if want := []int{1, 3}; !slices.Equal(written, want) {
		t.Errorf("written values = %v, want %v", written, want)
	}
	if w.Begin() {
		t.Error("Begin() = true after the last value was written, want false")
	}
}

func TestWriterRetriesOnlyAfterTheDelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var w latest.Writer[int]
		w.Set(1)
		w.Begin()
		w.Flush(func(int) error { return errors.New("disk full") }, time.Minute)
		w.Wait()
		if w.Begin() {
			t.Error("Begin() = true immediately after a failure, want false")
		}
		<-time.After(time.Minute)
		if !w.Begin() {
			t.Error("Begin() = false after the delay, want true")
		}
	})
}
