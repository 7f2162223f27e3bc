// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package hostcheck finds what would keep a database server from running on a Linux host. Each result is a
// sentence with the remedy. What cannot be read, as on another system, is not reported.
package hostcheck
