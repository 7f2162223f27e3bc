// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package postmaster contains code shared by engines whose database runs as a postmaster process
// with child processes. It finds the processes of a data directory, waits for them to exit, and
// locks directories. It also serializes operations on the server, lets a stop request cancel them,
// and maintains the database session used to query other members.
package postmaster
