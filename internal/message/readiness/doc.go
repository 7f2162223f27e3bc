// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package readiness has the codes of the warnings with which a member reports that it would fail at a step of a
// failover. Each member rehearses these steps while the cluster is healthy. The warnings predict a failure, and
// never bar a member from an election.
package readiness
