// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package cmlab contains only tests. They run gausskit beside openGauss's real cluster manager (CM)
// and gs_om, on three or five hosts with real servers. They need root, and are skipped unless GAUSSHOME,
// GAUSSKIT_CM_HOME and GAUSSKIT_OM_HOME are set. See docs/internals/real-programs.md.
//
// CM finds and kills processes by name, and logs in to the other hosts with ssh. Each host therefore
// has its own processes, host name, /etc, /opt and sshd, in addition to its own network.
//
// The outages of a switchover and of a lost host under CM and under gausskit, nine times each:
//
//	go test -C test -tags long -v -timeout 2h ./cmlab -run TestCompare -runs 9
package cmlab
