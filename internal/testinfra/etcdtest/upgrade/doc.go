// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package upgrade tests a rolling upgrade: managers of a released version and of the current one
// run one cluster together, on real servers, while an application writes.
package upgrade
