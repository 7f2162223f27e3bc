// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package pair has the pure decisions that let a store of two voters survive the loss of one. The survivor continues
// alone after a device has confirmed that the other host is off. docs/internals/two-hosts-proof.md has the proof.
//
// Safety depends only on [Voter], which runs in the store node. [Decide] runs in the manager, and chooses when to call the device,
// so that the primary wins and only one host is powered off. The simulator runs both.
package pair
