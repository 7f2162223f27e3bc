// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postmaster_test

import (
	"context"
	"errors"
	"os"
	"runtime"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/engine/postmaster"
)

// TestThreadExit waits for a thread to exit while its process keeps running.
func TestThreadExit(t *testing.T) {
	tids, leave := make(chan int), make(chan struct{})
	var live func()
	live = func() {
		runtime.LockOSThread() // the thread exits with the goroutine
		if syscall.Gettid() == os.Getpid() {
			go live() // retry on another thread, because the main thread never exits
			<-leave
			return
		}
		tids <- syscall.Gettid()
		<-leave
	}
	go live()
	tid := <-tids
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if err := postmaster.WaitThreadGone(ended, os.Getpid(), tid); !errors.Is(err, context.Canceled) {
		t.Errorf("waiting for one that lives: %v", err)
	}
	close(leave)
	limited, stop := context.WithTimeout(t.Context(), 10*time.Second)
	defer stop()
	if err := postmaster.WaitThreadGone(limited, os.Getpid(), tid); err != nil {
		t.Error(err)
	}
}
