// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package pgformat reads PostgreSQL's small text formats for both the engine and the monitor:
// connection strings, password files and timeline history files.
package pgformat
