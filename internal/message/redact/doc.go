// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package redact removes secrets and rows from what goes into a bundle for support.
//
// Settings and the database server's log can hold anything, so only what is known to be harmless is kept from
// them. The project's own messages are kept, without the known secrets and the parts that quote another program.
package redact
