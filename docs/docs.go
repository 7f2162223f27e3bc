// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package docs has pages of the manual for programs of this module that show parts of
// them, so that each text stands once. It is of no use to others.
package docs

import _ "embed"

// Operate is the page about requests to a cluster.
//
//go:embed operate.md
var Operate string // read-only

// Alarms is the page with the advice for each alarm.
//
//go:embed alarms.md
var Alarms string // read-only
