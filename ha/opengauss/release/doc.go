// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package release lists the public releases of openGauss and their capabilities.
//
// Differences between releases are recorded in tables and never derived by comparing version
// strings, because the releases do not form a single sequence. 3.0.5 came out after 3.1.0 and has
// features that 3.1.0 lacks, and a capability can exist in 3.0.6 and 6.0.1 but in no release
// between them. Use [Release.Can] to test for a capability, and a [Set] for a list of releases.
//
// The tables are based on the source of each release (its tag in openGauss-server), up to
// 7.0.0-RC2. Later releases, including 7.0.0, are treated like their predecessor; see
// [Release.Like]. The tables do not cover features that a vendor's build adds or removes.
package release
