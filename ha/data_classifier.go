// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

// dataClassifier decides whose database the data directory holds, and whether it may be replaced.
type dataClassifier struct {
	*round

	server    observer
	jobStatus jobStatus
}

// foreign reports whether the data certainly does not belong to this cluster, so this node must not
// touch it.
func (dc *dataClassifier) foreign() bool { return dc.server.otherDatabase() && !dc.replaceable() }

// replaceable reports whether the data is a different database that may be replaced. Either this
// node created the database and it was never written to, or an operator's request allows it to be
// discarded.
func (dc *dataClassifier) replaceable() bool {
	o := &dc.in.View.Obs
	unserved := o.Data == DataPresent && o.Unserved && !o.Writable
	return dc.server.otherDatabase() && (unserved || dc.server.hasGivenUpData() || dc.jobStatus.replacesForeign())
}

// mayRejoinFrom reports whether members may be rejoined from the main standby. A complete database
// is rewound or replaced only while the main standby streams from the source's primary. Until then
// it is unknown whose WAL is authoritative.
func (dc *dataClassifier) mayRejoinFrom(lead *Member) bool {
	if !dc.isStandbyCluster() || lead == nil || !lead.runsAsMainStandby() {
		return false
	}
	if id := &dc.c.Identity; id.GivenUp != "" && lead.Status.SystemID == id.GivenUp {
		return false // the member has not replaced its data yet
	}
	hasData := dc.in.View.Obs.Data == DataPresent && !dc.replaceable()
	return !hasData || (lead.Status.Streaming && lead.Status.Source.Writable)
}
