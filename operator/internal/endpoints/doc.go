// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package endpoints points a cluster's Services at its primary and its standbys. It runs beside each
// member, and writes only while that member is the primary, so a failover needs neither the operator
// nor DNS.
package endpoints
