// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package deadlink keeps TCP's backoff from outlasting a failed link.
//
// TCP doubles the pause between its attempts to connect and to retransmit (RFC 6298, section 5), so it can stay silent
// after a repair for as long as the failure has lasted. A new connection works at once.
package deadlink
