// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package privilege keeps a command that root runs from acting on the word of the database's operating system
// user. That user can rewrite the files in its directories, and replace any of them with a symbolic link.
// The command therefore works there with that user's file permissions, so the kernel checks each step.
//
// Nothing is restricted in a process that does not run as root, or on a system other than Linux.
package privilege
