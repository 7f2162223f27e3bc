// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package fenceagent powers a host off with a ClusterLabs fence agent, such as fence_ipmilan.
//
// An agent takes no arguments. It reads its action and options as lines of name=value from standard input,
// and reports the result in its exit status; see doc/FenceAgentAPI.md in github.com/ClusterLabs/fence-agents.
package fenceagent
