// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package savedwal

// HeldMarker is a file in a PostgreSQL data directory while a rejoin waits for an operator. It is
// empty unless the member is one side of a fork on the same timeline.
const HeldMarker = "pgsql_tmp.rejoin-held"
