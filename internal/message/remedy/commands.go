// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package remedy

import "strings"

// inShell pairs the Go names in the messages of package ha with their command-line equivalents.
var inShell = []string{ // read-only
	"(Admin.Approve)", "(gausskit approve)",
	"(Admin.FollowCluster with Force)", "(gausskit follow-cluster --force)",
	"(Admin.PromoteCluster with Force)", "(gausskit promote-cluster --force)",
	"(Admin.Forget)", "(gausskit forget)",
	"(Admin.SetRunMode)", "(gausskit run-mode)",
	"(SourceStopped)", "(--source-stopped)",
	"(Settings.Approve)", "(the setting approve)",
	"(Primary)", "(--primary)",
	"(TakeOverSpec.Force)", "(--force)",
}

// Shell replaces the Go API names in a message with their command-line equivalents.
func Shell(text string) string {
	// Members of earlier releases quote the stored name of ha.ReasonDead, which never changes.
	text = strings.ReplaceAll(text, "no node lives under its name", "its manager is not running")
	return strings.NewReplacer(inShell...).Replace(text)
}
