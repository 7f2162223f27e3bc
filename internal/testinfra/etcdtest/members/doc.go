// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package members tests the command gausskit member as its users run it: as a program of
// its own beside each server, with a configuration file, real servers and a real etcd.
package members
