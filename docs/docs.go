// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package docs embeds the manual pages that this module's programs quote, so that each text has a
// single source. It is not intended for other modules.
package docs

import _ "embed"

// Operate is the manual page on operating a cluster.
//
//go:embed operate/operations.md
var Operate string // read-only

// Alarms is the page with the advice for each alarm.
//
//go:embed troubleshoot/alarms.md
var Alarms string // read-only
