// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package tools implements gs_ctl, gs_guc, gs_initdb and pg_controldata of the simulated openGauss.
// They print the same output as release 7.0, except for the messages of the alarm module and of the
// server that gs_ctl starts. They also return the same exit statuses, even misleading ones.
package tools
