// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package slowstart releases connections to a server that has just become available at a rate that
// the server can take. Each login costs the server a process and a password check. If hundreds start
// together, all of them finish late, and they delay the standbys for which the first commit waits.
//
// A window limits the logins in progress on each server. It starts small, grows, and is removed
// once the waiting connections are released, so it has no effect on a server in steady operation,
// however slow the network or the authentication is.
package slowstart
