// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package drain lets the clients of a primary finish their transactions before its server is stopped
// on purpose. It only delays that stop, so no safety rule depends on it.
//
// A change has two stages. In the first, clients prepare while writes continue. In the second, they
// hold new transactions. Each stage ends when all clients have confirmed it, or after a timeout.
package drain
