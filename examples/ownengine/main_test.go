// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/hatest"
)

func Example() {
	main()
	// Output:
	// another member is the primary: true
	// it has the row: true
}

func TestEngine(t *testing.T) {
	hatest.TestEngine(t, func(testing.TB) hatest.EngineCluster { return cluster{newNetwork(names()...)} })
}

func names() []ha.MemberID { return []ha.MemberID{"m1", "m2", "m3"} }

type cluster struct{ *network }

func (c cluster) Member(i int) hatest.EngineMember { return member{c.servers[names()[i]]} }

// member gives the suite a client, and injects its faults.
type member struct{ *server }

func (m member) Engine() ha.Engine     { return engine(m) }
func (m member) Twin() ha.Engine       { return engine(m) } // an engine has no state of its own
func (m member) Upstream() ha.Upstream { return ha.Upstream{Member: m.name, Address: m.address()} }

func (m member) Write(_ context.Context, key string) error       { return m.write(key) }
func (m member) Has(_ context.Context, key string) (bool, error) { return m.has(key), nil }

func (m member) Kill() error   { return m.inject(func() { m.running, m.frozen = false, false }) }
func (m member) Freeze() error { return m.inject(func() { m.frozen = true }) }
func (m member) Thaw() error   { return m.inject(func() { m.frozen = false }) }
func (m member) Wipe() error   { return m.inject(func() { m.disk = disk{} }) }

func (m member) inject(fault func()) error {
	return m.change(func() error {
		fault()
		return nil
	})
}
