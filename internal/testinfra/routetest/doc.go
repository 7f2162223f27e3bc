// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package routetest provides fake managers for testing the client and the proxy. The test sets what each
// manager reports. The tests in test/hosts use real managers.
package routetest
