// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package decide chooses the operator's next step for a cluster. Its functions are pure, so a
// restarted operator continues where the last one stopped.
//
// No step chooses a primary. A step that stops a server or a store node is chosen only while every
// other member works.
package decide
