// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package supervise runs a member's manager as a child process and starts it again when it exits.
// It replaces systemd and init in a container, where the exit of process 1 would end the database
// server too.
//
// [Supervisor.Run] is the parent. The manager calls [Attach] to get its [Link] to the parent.
package supervise
