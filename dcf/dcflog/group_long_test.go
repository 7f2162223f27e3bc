// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package dcflog_test

import (
	"testing"

	"github.com/gausskit/gausskit/dcf/dcflog"
)

// start starts a node, and closes it at the end of the test.
func start(t testing.TB, cfg dcflog.Config) *member {
	t.Helper()
	m := &member{machine: newMachine(), cfg: cfg}
	m.cfg.Events = m.events()
	var err error
	if m.Node, err = dcflog.Start(m.cfg); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := m.Close(); err != nil {
			t.Error(err)
		}
	})
	return m
}
