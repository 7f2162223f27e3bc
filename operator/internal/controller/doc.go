// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package controller reconciles Cluster resources. Each pass reads the cluster's objects and its
// store, repairs the objects, asks package decide for one step, and reports the result:
//
//	pass.go      the order of the following
//	observe.go   the objects and the store, as plain values
//	image.go     the check of a new image
//	ensure.go    Services and Pods
//	claims.go    volume claims
//	wal.go       the volume claims for WAL
//	mount.go     the check of a backup volume that blocks a Pod
//	admit.go     the check of a new Pod
//	quota.go     its comparison with a resource quota
//	moved.go     members with new addresses
//	routes.go    role labels, and the repair of the EndpointSlices
//	pooler.go    PgBouncer
//	health.go    the condition Healthy
//	secrets.go   passwords, certificates and member files
//	act.go       the steps
//	status.go    conditions and events
//	session.go   the connection to the cluster's store, and the operation that runs on it
package controller
