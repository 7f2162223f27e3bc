// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package logqueue keeps a log's destination from blocking or failing the program that writes to it.
package logqueue
