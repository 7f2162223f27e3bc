// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package etcdtest

// Exported for the tests of the packet loss model.
var (
	Lateness  = lateness
	Handshake = handshake
)

const (
	SegmentSize = segmentSize
	FirstRTO    = firstRTO
	SynRTO      = synRTO
)
