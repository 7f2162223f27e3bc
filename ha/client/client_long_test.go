// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package client_test

import (
	"testing"

	"github.com/gausskit/gausskit/ha/client"
)

func TestPoolWaitsOutADeadPrimary(t *testing.T) {
	l := newLab(t)
	l.primary.Kill()
	db, name := l.open(client.Options{}), ""
	done := make(chan error, 1)
	go func() { done <- db.Primary().QueryRow(t.Context(), "SHOW cluster_name").Scan(&name) }()
	l.standby.SQL("SELECT pg_promote()")
	l.managers[1].Set(2, "s")
	if err := <-done; name != "s" {
		t.Errorf("reached %q: %v; want \"s\"", name, err)
	}
}
