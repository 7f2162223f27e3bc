// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package routetest

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/gausskit/gausskit/ha/route"
)

// Manager is a fake manager. It answers every request immediately with the report that the test set
// most recently.
type Manager struct {
	*httptest.Server
	name   string
	report atomic.Pointer[route.Report]
	done   chan string // values of route.HeaderDone
}

// New starts a fake manager that initially reports no term.
func New(t testing.TB, name string) *Manager {
	m := &Manager{name: name, done: make(chan string, 1)}
	m.Set(0, "")
	m.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case m.done <- r.Header.Get(route.HeaderDone):
		default: // the next poll repeats it
		}
		_ = json.NewEncoder(w).Encode(m.report.Load()) // the router may have disconnected
	}))
	t.Cleanup(m.Close)
	return m
}

// Announce adds a change to the report until the next call of Set, and waits for a client to confirm it.
func (m *Manager) Announce(c route.Change) {
	report, want := *m.report.Load(), c.ID
	report.Change = c
	if c.Hold {
		want += " hold"
	}
	for m.report.Store(&report); <-m.done != want; {
	}
}

// Set sets the term and the primary that the fake manager reports. The member is a standby if
// another member is the primary.
func (m *Manager) Set(term uint64, primary string) {
	m.report.Store(&route.Report{
		Cluster: "orders", Member: m.name, Term: term, Holder: primary, Promoted: primary != "",
		Primary: primary == m.name, Replica: primary != m.name && primary != "",
	})
}
