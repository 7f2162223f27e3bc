// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package gsproc finds the processes of an openGauss server, from postmaster.pid and the process table,
// and removes the lock files that they leave behind.
//
// It opens no connection. A process that cannot be inspected is an error, never a stopped server.
package gsproc
