// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package pair has the pure decisions that let a store of two voters survive the loss of one. The survivor continues
// alone after a device has confirmed that the other host is off. docs/internals/two-hosts-proof.md has the proof.
//
// [Voter] runs in the store node. It doubts its own records after a boot or a suspension. [Decide] runs in the manager, and
// chooses the calls of the devices, so that the primary wins, only one host is powered off, and a host that is itself
// reported as off does not continue. The simulator runs both.
package pair
