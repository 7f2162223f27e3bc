// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package dssfiles contains only a test. It runs the file scenario of package controlplane on a real
// dssserver. It is a package of its own because its process cannot stay root.
package dssfiles
