// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package freeport_test

import (
	"context"
	"fmt"
	"net"
	"os/exec"
	"sync"
	"testing"

	"github.com/gausskit/gausskit/internal/host/freeport"
)

// TestPortIsFreeWhileProgramsStart checks that a child process cannot keep the socket that has probed a port.
func TestPortIsFreeWhileProgramsStart(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	var starters sync.WaitGroup
	defer starters.Wait()
	defer cancel()
	for range 4 {
		starters.Go(func() {
			for ctx.Err() == nil {
				_ = exec.Command("true").Run() // only the fork matters
			}
		})
	}
	for range 500 {
		ports, err := freeport.Take(1)
		if err != nil {
			t.Fatal(err)
		}
		l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", ports[0]))
		if err != nil {
			t.Fatal(err)
		}
		l.Close()
	}
}
