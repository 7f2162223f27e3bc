// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package server

// nameThread does nothing on this platform. The simulated server runs only on Linux.
func nameThread(string) bool { return true }
