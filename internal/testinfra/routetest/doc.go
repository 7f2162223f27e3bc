// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package routetest provides managers whose reports a test controls, for the tests of the packages
// that follow them. The tests in internal/testinfra/etcdtest/hosts use real managers.
package routetest
