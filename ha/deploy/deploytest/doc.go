// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package deploytest simulates hosts for package deploy, without processes or a network.
//
// The hosts begin with the database's programs, and without gausskit. Any file can serve as the program to install.
// Members become healthy at once, if their files and secrets let them replicate. A request that would interrupt
// writes on real hosts, such as stopping the primary of a cluster that continues, fails.
// A cluster file with fence devices needs their agents on this machine. OM's servers are not simulated.
package deploytest
