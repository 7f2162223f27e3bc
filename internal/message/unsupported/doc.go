// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package unsupported is the list of the features that cannot be used with openGauss, or with one of its kinds of
// cluster. The member refuses them with the list's reasons, and docs/reference/support.md shows it.
package unsupported
