// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package hosts contains only tests. One sets up three hosts as a new user would, each with etcd,
// `gausskit member` and the configuration from the manual, with HAProxy in front and an application
// that knows only HAProxy's address. It measures how long the application's writes are blocked
// while hosts are maintained, fail or are disconnected:
//
//	go test -C test -tags long -v -timeout 3h ./hosts -run TestFaultsBehindHAProxy -rounds 5 -away 60s
//	go test -C test -tags long -v -timeout 3h ./hosts -run TestFaultsBehindHAProxy -rounds 3 -away 60s -system patroni
//
// -v also prints what explains each gap: HAProxy's view of the members, and the application's
// errors. The second command runs the same test with Patroni, if Debian's package is installed.
//
// The package also tests the embedded store, the Go client, the proxy and the recipes of
// docs/deploy/applications.md. TestManualAsPrinted types the commands of the everyday tasks, and compares
// their output with the manual's. It needs OLDPGBIN and PGBIN, as the upgrades below do.
//
// # Long versions
//
// All need root. With GAUSSHOME, they include openGauss. -pgbouncer selects that
// program.
//
// The outages that applications see beside Patroni, on a small database and on a busy one, and the cost
// while nothing fails. This takes about two hours, 16 GiB of memory and 55 GiB of disk. The figures are
// in the lines with RESULT, and -tls encrypts the small database's connections:
//
//	go test -C test -tags long -v -timeout 5h ./hosts -run 'Outages|Throughput|ManagerCost|IdleCost|FullLoad' \
//		-rounds 9 -scales 100,1000 -idle 90s -calm 30m
//
// Faults while the Go client transfers money; -seed repeats them:
//
//	go test -C test -tags long -v -timeout 0 ./hosts -run TestTransfers -duration 10m
//
// TLS together with other features. PGBIN and NEWPGBACKREST add a major upgrade:
//
//	go test -C test -tags long -v -timeout 1h ./hosts -run '^TestSecured' -tls
//
// Logical slots that follow a failover, with PostgreSQL 18 in the directory PGBIN:
//
//	PATH=$PGBIN:$PATH go test -C test -tags long -v -timeout 20m ./hosts -run '^TestLogicalSubscriber$'
//
// The next three need PostgreSQL 15, an older minor release of it in OLDPGBIN, and version 18 in PGBIN.
// They test upgrades, run applications through two PgBouncers during 50 planned changes, and maintain a
// cluster with 1 GiB of data from the Debian package that packaging/build has left in dist:
//
//	go test -C test -tags long -v -timeout 1h ./hosts -run '^TestUpgrade'
//	go test -C test -tags long -v -timeout 1h ./hosts -run '^TestPlannedChanges|^TestPgBouncer' -changes 50
//	go test -C test -tags long -v -timeout 1h ./hosts -run TestJourney -scale 70 -deb "$PWD"/dist/*.deb
package hosts
