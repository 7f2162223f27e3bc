// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package hasite adapts a PostgreSQL or openGauss cluster managed by package
// [github.com/gausskit/gausskit/ha] as a site for [github.com/gausskit/gausskit/sdr].
//
// It needs only the cluster's store. The progress of a task is saved there, under the cluster's own
// keys, so any machine can resume the task, and Admin.Forget deletes the progress along with the
// other records.
package hasite
