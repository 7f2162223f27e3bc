// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package priority lets a manager or a store node run promptly on a host whose processors are
// saturated. Each session of a database server is a process, and when the server stops, all of them
// become runnable at once. At the default priority, the manager then waits for seconds.
package priority
