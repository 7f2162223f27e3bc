// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package libcm binds the seven functions of CM's client library, libclient.so, that dssserver and
// gaussdb use. Tests use it to talk to package ha/cmagent in the same way as those programs. The
// SDK itself does not use it. It is here, not with the tests, because only packages below
// internal/clib may use cgo.
//
// The library connects to its agent at $GAUSSHOME/bin/agent.socket and logs below $GAUSSLOG. Its
// threads run until the process exits, so it stays loaded, and a process can represent only one
// instance.
package libcm
