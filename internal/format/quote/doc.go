// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package quote quotes text for a shell, an SQL statement or the server's configuration files.
// Package pgformat quotes the values of connection strings.
package quote
