// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package openfiles raises the limit of open files for the programs that a process starts.
package openfiles
