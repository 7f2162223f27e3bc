// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package hosts has no code of its own, only a test: three hosts as a new user sets them
// up, each with etcd and `gausskit member` and the configuration of the manual, HAProxy
// in front, and an application that knows HAProxy's address only. It measures how long
// the application's writes stand still while hosts are worked on, fail or are cut off:
//
//	go test -C internal/testinfra/etcdtest -v -timeout 3h ./hosts -rounds 5 -away 60s
//	go test -C internal/testinfra/etcdtest -v -timeout 3h ./hosts -rounds 3 -away 60s -system patroni
//
// -v also tells what explains a gap: what HAProxy says of the members, and the application's
// errors. The second command does the same with Patroni, where Debian's package is installed, and
// with the configuration of its manual.
package hosts
