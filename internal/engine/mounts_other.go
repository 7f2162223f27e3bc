// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package engine

// onMountChange does nothing outside Linux.
func onMountChange(func()) (stop func()) { return func() {} }

// freezeMounts does nothing outside Linux.
func freezeMounts([]string) bool { return false }

// confineWrites does nothing outside Linux.
func confineWrites([]string) (bool, error) { return false, nil }
