// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package certificate issues and renews a cluster's certificate authority and server certificate, for a program
// that distributes them to the members, such as a Kubernetes operator. A member on a host needs only the key
// tls in its file; see docs/deploy/security.md.
package certificate
