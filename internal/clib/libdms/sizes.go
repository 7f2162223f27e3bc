// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package libdms

// Sizes holds the inputs of the memory estimate. None may be 0, because the library divides by the
// page size.
type Sizes struct {
	Buffers, Pool                     uint64 // bytes
	Channels, Workers, Sessions, Page uint32
}

// Answer is the library's memory estimate.
type Answer struct {
	Total   uint64 // bytes
	Unknown bool   // the offset of the size fields in the library's profile struct is unknown
	Failed  bool   // the estimate failed; the error fields are set
	Code    int
	Text    string
}
