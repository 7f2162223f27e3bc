// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package freeport reserves ports for test servers.
//
// Asking the kernel for a free port is not enough. Before a server's first start and during each
// restart, its port can be taken by an outgoing connection, another server of the same test, or a
// concurrent test of another package. This package therefore picks ports below the ephemeral range,
// and reserves each one until the process exits.
package freeport

import (
	"errors"
	"fmt"
	"math/rand/v2"
)

var errTaken = errors.New("the port is taken")

// Take reserves n unused ports until this process exits. No other call on this machine returns them
// meanwhile. For each port, it also reserves the ports at the given offsets above it.
func Take(n int, beside ...int) ([]int, error) {
	const first, count, patience = 10000, 22000, 20000
	var ports []int
	last := errTaken
	for range patience {
		if len(ports) == n {
			return ports, nil
		}
		port := first + rand.IntN(count)
		if err := take(port, beside); err != nil {
			last = err
			continue
		}
		ports = append(ports, port)
	}
	return nil, fmt.Errorf("freeport: cannot reserve %d free ports: %w", n, last)
}

// take reserves a port and the ports at the given offsets: all of them, or none.
func take(port int, beside []int) error {
	var undo []func()
	for _, above := range append([]int{0}, beside...) {
		release, err := reserve(port + above)
		if err == nil {
			undo = append(undo, release)
			err = probe(port + above)
		}
		if err != nil {
			for _, release := range undo {
				release()
			}
			return err
		}
	}
	return nil
}
