// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package setaside moves a stopped member's database, tablespaces, store and saved state out of the
// way, so that the member starts as on a new host. It can also move them back. It deletes nothing.
//
// The files are renamed one by one, because they can be on several volumes. A journal in the run
// directory lets the next attempt finish an interrupted one, and keeps the member from starting until then.
package setaside
