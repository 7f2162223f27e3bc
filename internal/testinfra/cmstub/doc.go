// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package cmstub builds a stand-in of libclient.so, CM's client library, for
// tests: own code, in C, with the seven functions, the times and the weaknesses of
// the real one. It takes the next answer that comes for the answer to its last
// question; what is asked while it has no link is sent before it says again who it
// is; a link without traffic is given up after 5 s.
//
// It writes no log, and needs GAUSSHOME only.
package cmstub
