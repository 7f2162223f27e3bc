// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package copycheck keeps members from starting a copy that cannot succeed. On the source, a [Scanner] finds the
// files that the server cannot send. On the target, a [Pacer] delays the repetition of a copy that has failed.
package copycheck
