// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package wal defines write-ahead log positions ([LSN]) and sizes ([Bytes]). The server, file and
// high-availability packages share these types. This package depends only on the standard library.
// Package ha exposes the same types as ha.LSN and ha.Bytes, which is why errors start with "ha:".
package wal
