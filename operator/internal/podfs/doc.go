// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package podfs describes the file system of a member's Pod. The operator builds Pods and member
// files from it, and the helper program gausskit-pod fills and reads it.
package podfs
