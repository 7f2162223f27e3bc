// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package readiness

import "time"

// LastResortDelay is how long intact members have to win an election, before one with damaged indexes takes part.
const LastResortDelay = 5 * time.Second
