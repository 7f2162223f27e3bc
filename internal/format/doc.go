// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package format groups the packages that read, write or check the files and texts of a database server: its WAL, its
// configuration and access rules, its release numbers, and quoted strings.
//
// Code that runs or queries a server belongs under internal/engine instead.
package format
