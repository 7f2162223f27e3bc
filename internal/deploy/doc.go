// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package deploy and the packages below it implement "gausskit apply".
//
// A run reads the cluster file (clusterfile), and opens one session to each host (agent), in which the gausskit
// program serves requests (host). Package rollout asks the hosts for their state, derives each member's configuration
// (keys), and turns the difference into a plan. Package archive reads openGauss's archive.
//
// No progress is kept where the command runs. Each host has a record of what is unfinished there, so the plan of
// the next run, from any machine, consists of the remaining steps.
package deploy
