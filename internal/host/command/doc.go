// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package command runs database programs. A program inherits no environment variables and can run
// as another user if this process is root. It gets its own process group, which is killed when the
// context is done. On Linux it is also killed when this process dies. On Windows, which has none of
// these protections, no program is run.
//
// Do not pass secrets as arguments: every user on the machine can read them.
package command
