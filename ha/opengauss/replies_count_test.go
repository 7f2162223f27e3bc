// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"errors"
	"net"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// TestOnlyAChangedCountIsAReply observes a standby once per second.
func TestOnlyAChangedCountIsAReply(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r replies
		for _, step := range []struct {
			name   string
			port   int
			count  uint64
			err    error
			hears  bool
			silent time.Duration
		}{
			{name: "the kernel has no counts", err: errors.ErrUnsupported},
			{name: "a temporary failure", err: syscall.EMFILE, silent: unknownSilence},
			{name: "the first count", count: 5, hears: true, silent: unknownSilence},
			{name: "a reply", count: 6, hears: true, silent: time.Second},
			{name: "no reply", count: 6, hears: true, silent: 2 * time.Second},
			{name: "a new connection", port: 1, count: 7, hears: true, silent: unknownSilence},
			{name: "its reply", port: 1, count: 8, hears: true, silent: time.Second},
			{name: "it is closed", port: 1, err: net.ErrClosed, hears: true, silent: unknownSilence},
			{name: "the counts are no longer available", err: errors.ErrUnsupported, hears: true, silent: unknownSilence},
		} {
			<-time.After(time.Second) // virtual time
			senders := []Downstream{{Name: "m2", Sender: Sender{State: SenderStreaming, Channel: Channel{Remote: Endpoint{Port: step.port}}}}}
			receivers := receiversOf(senders)
			hears := r.update(senders, receivers, func(Channel) (uint64, error) { return step.count, step.err })
			if hears != step.hears || receivers[0].Silent != step.silent {
				t.Errorf("%s: hears: %t, silent for %v; want %t and %v", step.name, hears, receivers[0].Silent, step.hears, step.silent)
			}
		}
	})
}
