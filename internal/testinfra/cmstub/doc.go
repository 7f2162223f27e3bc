// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package cmstub builds a stand-in for libclient.so, CM's client library, for tests. It is original
// C code with the seven functions, the timeouts and the weaknesses of the real library: it takes
// the next response as the answer to its last request; requests made while disconnected are sent
// before it identifies itself again; and an idle connection is closed after 5 s.
//
// It writes no log and needs only GAUSSHOME.
package cmstub
