// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package server

// nameThread needs Linux, as the simulated server does.
func nameThread(string) bool { return true }
