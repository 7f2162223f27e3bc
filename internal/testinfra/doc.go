// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package testinfra groups what only tests and development tools use: helpers, simulated hosts and clocks, stand-ins for
// servers and C libraries, the rules for the repository's layout, and the programs under cmd.
//
// Doubles for users of the SDK are public packages instead, such as ha/hatest.
package testinfra
