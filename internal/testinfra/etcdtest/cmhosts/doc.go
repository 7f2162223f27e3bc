// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package cmhosts has no code of its own, only tests: hosts of a resource-pooling
// cluster as processes. On each runs an agent (ha/cmagent) with its own way to
// etcd, and programs with CM's client library, as dssserver and gaussdb have it.
// Agents are killed and frozen, programs are frozen, networks cut.
//
// The library is a stand-in (internal/testinfra/cmstub), or the real libclient.so that
// GAUSSKIT_LIBCMCLIENT names.
package cmhosts
