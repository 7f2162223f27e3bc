// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package engine has what the engines for PostgreSQL and for openGauss share: the
// operating system's user, files and logs of a server, which server was seen,
// synchronous names, sessions that ignore the environment, and the probe that writes.
package engine
