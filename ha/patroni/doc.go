// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package patroni converts the configuration of a Patroni member to a gausskit member file, as the
// command gausskit import-patroni does. docs/deploy/migrate-patroni.md describes the whole migration.
//
// [Load] reads patroni.yml and the cluster's dynamic configuration. [Convert] combines them with
// Patroni's rules of precedence, and lists every key that it could not carry over. [Result.Write]
// saves the member file and its secrets. The member starts in shadow mode, so it can run next to
// Patroni.
package patroni
