// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package cmlab contains only tests. They run gausskit beside openGauss's real cluster manager (CM)
// and gs_om, on three or five hosts with real servers. They need root, and are skipped unless GAUSSHOME,
// GAUSSKIT_CM_HOME and GAUSSKIT_OM_HOME are set. See docs/internals/testing.md.
//
// CM finds and kills processes by name, and logs in to the other hosts with ssh. Each host therefore
// has its own processes, host name, /etc, /opt and sshd, in addition to its own network.
package cmlab
