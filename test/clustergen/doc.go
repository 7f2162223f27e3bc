// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package clustergen tests the monitor on random untidy clusters of real servers.
//
// Each trial builds a cluster with a few oddities, such as a delayed replica or co-primaries, and
// starts a monitor and a client. It records the monitor's prediction, injects a fault or runs a
// switchover, and compares the prediction with the outcome and with the acknowledged rows.
//
//	go test -C test -tags long ./clustergen -run Random -clusters 70 -seed 1000 -timeout 1h
//
// runs 70 clusters of each database, and of openGauss if GAUSSHOME is set. A trial's name is its seed, and its log begins with a scenario
// such as "delayed@2 events stall". To repeat a trial, pass its seed with -clusters 1, or its scenario:
//
//	go test -C test -tags long ./clustergen -run MariaDBRegressions -scenario 'delayed@2 events stall'
//
// A short run has two clusters of each database:
//
//	go test -C test -tags long ./clustergen -run '^TestRandomClusters$' -clusters 2 -seed 1
package clustergen
