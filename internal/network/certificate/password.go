// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package certificate

import "crypto/rand"

// NewPassword returns a random password or token for a new cluster. Its prefix satisfies openGauss's password policy.
func NewPassword() string { return "Gk_" + rand.Text() }
