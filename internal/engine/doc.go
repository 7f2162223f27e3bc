// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package engine contains code shared by the PostgreSQL and openGauss engines: the operating system
// account, server files and logs, tracking of the last known server, synchronous standby names,
// connections that ignore the environment, and the write probe.
package engine
