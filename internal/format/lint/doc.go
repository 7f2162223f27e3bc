// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package lint checks the configuration files of openGauss for the public package lint.
//
// The value packages report every rule that a value violates, so one typing mistake can cause many
// reports. This package reduces them to one [Finding] for each mistake. If the correction is
// evident, it is applied in memory, and later checks see the corrected value. Otherwise the
// parameter is marked as flawed, and the checks that depend on it are skipped. No file is written.
package lint
