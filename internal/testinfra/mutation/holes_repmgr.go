// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mutation

// repmgrHoles lists the defects of repmgr and pglookout.
func repmgrHoles() []Hole {
	return []Hole{
		{
			Name: "an old primary that is restarted stays up as a second one", Source: "repmgr#766",
			Bugs: []string{"former primary starts as primary again", "new manager leaves a writable server running"},
		},
		{
			Name: "two primaries despite a majority", Source: "repmgr#439, repmgr#42, repmgr#212",
			Bugs: []string{"free grant treated as the end of a term in quorum mode", "deleted grant taken as proof that the former primary is stopped", "promise counted that may have been withdrawn"},
		},
		{
			Name: "several primaries in a Helm chart whose members decide independently", Source: "bitnami/charts#12263, bitnami/charts#20998",
			Bugs: []string{"restart in place without confirming the grant", "grant of a previous manager process treated as this one's"},
		},
		{
			Name: "a failed primary is not rejoined by itself", Source: "repmgr#668",
			Bugs: []string{"former primary never rejoined"},
		},
		{
			Name: "siblings are not asked whether they still see the primary", Source: "repmgr, primary_visibility_consensus=off",
			Bugs:  []string{"one standby ends a term although two can monitor the primary", "standby suspects the primary when only one of its two checks fails"},
			Tests: []string{"TestPingResultAloneChangesNoRole"},
		},
		{
			Name: "a standby promotes itself although an observer sees the primary alive", Source: "pglookout#52",
			Bugs:  []string{"one standby ends a term although two can monitor the primary", "standby suspects the primary when only one of its two checks fails"},
			Tests: []string{"TestAskPrimaryAvoidsFailovers"},
		},
		{
			Name: "an isolated primary keeps running", Source: "pglookout#53",
			Bugs: []string{"deadline ignored", "lost grant ignored by a primary"},
		},
		{
			Name: "the warning threshold can exceed the failover threshold", Source: "pglookout pull request 63",
			Why:   "settings are checked against each other as a whole, before they are written and when they are read",
			Tests: []string{"TestInvalidSettingsAreRejected", "TestInvalidConfigIsRejected", "TestBoundCoversItsParts"},
		},
	}
}
