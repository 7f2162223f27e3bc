// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package test runs the operator on a real Kubernetes cluster with three nodes, and compares the data
// with what clients were told. The tests run in the network of that cluster. See
// docs/internals/real-programs.md#the-operator.
package test
