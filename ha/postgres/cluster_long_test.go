// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"crypto/rand"
	"testing"
	"time"
)

// withFsync turns fsync on before the first start, for tests that expect no alarms.
func (m *member) withFsync() *member {
	m.t.Helper()
	m.cfg.Parameters["fsync"] = "on"
	m.replaceEngine()
	return m
}

// stopwatch accumulates the time spent in one phase of a benchmark.
type stopwatch struct{ total time.Duration }

func (s *stopwatch) time(f func()) {
	began := time.Now()
	f()
	s.total += time.Since(began)
}

func (s *stopwatch) report(b *testing.B, unit string) {
	b.ReportMetric(float64(s.total.Microseconds())/1000/float64(b.N), unit)
}

// rowKey returns an unused row key.
func rowKey() string { return rand.Text() }
