// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package upgrade has the test of a rolling upgrade: managers of a released
// version and today's run one cluster side by side, on real servers, while an
// application writes.
package upgrade
