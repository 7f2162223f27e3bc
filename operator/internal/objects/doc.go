// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package objects builds the Kubernetes objects and the member files of a cluster. Its functions do
// no I/O.
package objects
