// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package cmhosts contains only tests, which run the hosts of a resource-pooling cluster as
// processes. Each host has an agent (ha/cmagent) with its own connection to etcd, and programs that
// use CM's client library as dssserver and gaussdb do. The tests kill and freeze agents, freeze
// programs and cut networks.
//
// By default the tests use a fake client library (internal/testinfra/cmstub). To use the real
// libclient.so, set GAUSSKIT_LIBCMCLIENT to its path.
//
// With the address sanitizer:
//
//	GAUSSKIT_STUB_CFLAGS="-fsanitize=address -fno-omit-frame-pointer" go test -C test -tags long -asan ./cmhosts
package cmhosts
