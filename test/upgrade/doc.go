// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package upgrade tests a rolling upgrade. A cluster of real servers runs with a mix of released
// and current manager versions while an application writes to it.
//
// From the newest release, and from every release:
//
//	go test -C test -tags long ./upgrade -run '^TestRollingUpgrade$/^newest$'
//	go test -C test -tags long -timeout 1h ./upgrade
package upgrade
