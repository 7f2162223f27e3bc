// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package test runs the operator on a real Kubernetes cluster with three nodes, and compares the data
// with what clients were told. The tests run in the network of that cluster. They need root:
//
//	go test -C operator -tags long -v -timeout 0 ./test
//
// OLDPGBIN and PGBIN add upgrades, and GAUSSHOME adds openGauss. -duration 30m adds a random run, which
// -seed repeats, and -rounds 9 measures outages. See docs/internals/real-programs.md#the-operator.
package test
