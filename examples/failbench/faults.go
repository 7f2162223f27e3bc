// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
)

// fault is a failure injected on the primary.
type fault uint8

// The faults.
const (
	killServer fault = iota
	killManager
	killNode // kills the server and the manager, and drops the member's network traffic
	freezeManager
	freezeNode
	stopEtcd
	switchover // not a failure, but it blocks writes briefly
	nothing    // baseline: measures the write gaps that occur without any fault
	numFaults
)

var faultNames = [numFaults]string{ // read-only
	"kill-server", "kill-manager", "kill-node", "freeze-manager", "freeze-node", "stop-etcd", "switchover", "nothing",
}

// String returns the fault's name.
func (f fault) String() string { return faultNames[f] }

func allFaults() []fault {
	var all []fault
	for f := range numFaults {
		all = append(all, f)
	}
	return all
}

// defaultFaults returns all faults except the baseline.
func defaultFaults() []fault { return allFaults()[:nothing] }

// lasts reports whether the fault continues until another member takes over or a timeout expires.
func (f fault) lasts() bool {
	return f == killManager || f == killNode || f == freezeManager || f == freezeNode
}

// excused reports whether mode m is allowed to violate the write safety checks during this fault.
// It is always true for Patroni, for which the benchmark asserts no guarantees.
func (f fault) excused(m mode) bool {
	return m.patroni() || m == modeLease && (f == killManager || f == freezeManager || f == freezeNode)
}

// system is a cluster into which faults can be injected.
type system interface {
	// open starts everything and returns once the cluster is healthy.
	open(ctx context.Context) error
	// close stops everything.
	close() error

	// members returns the members in no particular order.
	members() []node
	// primary returns the member that accepts writes.
	primary(ctx context.Context) (node, error)
	// settle waits until all members have their expected roles.
	settle(ctx context.Context) error
	// isolate drops all of a member's network traffic.
	isolate(m node) (heal func())
	// stopEtcd stops etcd.
	stopEtcd() (start func() error)
	// switchOver moves the primary role to another member and waits for the switchover to finish.
	switchOver(ctx context.Context, from node) error
}

// node is a member of a system.
type node interface {
	Name() ha.MemberID
	// start starts the manager, which starts the server.
	start(ctx context.Context) error
	killServer() error
	killManager() error
	freezeManager() (thaw func() error, err error)
	freezeServer() (thaw func() error, err error)
	// appConfig returns the application's connection settings, which also work for a standby.
	appConfig() (*pgx.ConnConfig, error)
	// ownConfig returns superuser connection settings that bypass the simulated network.
	ownConfig() (*pgx.ConnConfig, error)
}

// inflict injects a fault on the primary and returns a function that undoes it, if one is needed.
func inflict(ctx context.Context, s system, f fault, m node) (undo func() error, err error) {
	switch f {
	case killServer:
		return nil, m.killServer()
	case killManager:
		return func() error { return m.start(ctx) }, m.killManager()
	case killNode:
		// Isolate first, so that no peer sees its connection close.
		heal := s.isolate(m)
		err := errors.Join(m.killManager(), m.killServer())
		return func() error { heal(); return m.start(ctx) }, err
	case freezeManager:
		return m.freezeManager()
	case freezeNode:
		thawManager, err := m.freezeManager()
		if err != nil {
			return nil, err
		}
		thawServer, err := m.freezeServer()
		if err != nil {
			return thawManager, err
		}
		// Resume the server first, which is the more dangerous order.
		return func() error { return errors.Join(thawServer(), thawManager()) }, nil
	case stopEtcd:
		return s.stopEtcd(), nil
	case switchover:
		return nil, s.switchOver(ctx, m)
	case nothing:
		return func() error { return nil }, nil
	}
	return nil, fmt.Errorf("fault %d", f)
}
