// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package members tests "gausskit member" as users run it: as a separate process next to each
// server, with a configuration file, real servers and a real etcd.
//
//	go test -C test -tags long -timeout 1h ./members
package members
