// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package hosts contains only tests. One sets up three hosts as a new user would, each with etcd,
// `gausskit member` and the configuration from the manual, with HAProxy in front and an application
// that knows only HAProxy's address. It measures how long the application's writes are blocked
// while hosts are maintained, fail or are disconnected:
//
//	go test -C test -tags long -v -timeout 3h ./hosts -rounds 5 -away 60s
//	go test -C test -tags long -v -timeout 3h ./hosts -rounds 3 -away 60s -system patroni
//
// -v also prints what explains each gap: HAProxy's view of the members, and the application's
// errors. The second command runs the same test with Patroni, if Debian's package is installed.
//
// The package also tests the embedded store, the Go client, the proxy and the recipes of
// docs/deploy/applications.md.
package hosts
