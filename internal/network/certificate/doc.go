// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package certificate issues and renews a cluster's certificate authority and server certificate.
package certificate
