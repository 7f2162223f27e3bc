// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package cmstub builds a stand-in for libclient.so, CM's client library, for tests. It is original
// C code with the same seven functions, timeouts and weaknesses as the real library:
//
//   - It treats the next response as the answer to its latest request.
//   - After reconnecting, it sends queued requests before it registers again.
//   - An idle connection is closed after 5 s.
//
// It writes no log and needs only GAUSSHOME.
package cmstub
