// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package colsync makes the files of column tables durable on a server that replays WAL.
//
// Replay writes those files directly, and neither it nor a restartpoint syncs them (xlog.cpp: heap_xlog_bcm_new_page).
// Once a restartpoint has passed the record, a power loss would therefore remove the rows from that member for good.
//
// A primary syncs the files before each commit. They are left alone there, because an old kernel reports a write error
// only to the first process that syncs the file.
package colsync
