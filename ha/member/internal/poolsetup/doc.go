// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package poolsetup creates the instances of a new openGauss resource pool for "gausskit init". It describes the pool
// to package respool, and runs those steps of its plan that belong to this host.
package poolsetup
