// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package check proves that the newest backup can be restored. It chooses that backup, and lets package restore replay and
// read it in a scratch directory.
package check
