// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"

	"github.com/gausskit/gausskit/internal/message/cause"
)

// sites has the remedies for alarms about the other site.
func (v *adviser) sites() {
	switch v.alarm.Code {
	case AlarmNoMainStandby:
		v.reviveAll()
		v.endDowntimes()
		v.wakeManager()
		v.offer(step(RemedyWait, "", "Wait until a member has become the main standby."))
	case AlarmSourceUnreachable:
		if v.c.sourceDiffers() {
			v.copySite()
			return
		}
		v.reachSite(v.s.Source.Cluster)
		v.offerPromotion()
	case AlarmNoSource:
		v.offer(runOn("", "sdr", "query"))
		v.offerPromotion()
		v.followSite(v.s.Source.Cluster)
	case AlarmSuperseded:
		v.superseded()
	case AlarmPartnerWritable:
		other := v.s.Partner.Cluster
		if v.s.Partner.Newer {
			v.offerOn(terms{loses: fmt.Sprintf("the writes of this site since %s was promoted, because this site then stops", other)}, v.request(Order{Kind: OrderResume}))
		}
		v.offer(step(RemedyRepair, "", "Keep clients away from one of the two sites now, unless %s is only a test copy.", other))
	case AlarmPartnerUnreachable:
		v.reachSite(v.s.Partner.Cluster)
		v.offerOn(terms{requires: v.s.Partner.Cluster + " will not return"}, v.request(Order{Kind: OrderPartner}))
	default:
		v.fromManual(string(v.alarm.Code))
	}
}

func (v *adviser) reachSite(name string) {
	v.offer(
		step(RemedyStart, "", "Check that %s is running.", name),
		step(RemedyConnect, "", "Check the network between the sites, and the replication password."),
	)
}

// offerPromotion offers to let this standby cluster accept writes.
func (v *adviser) offerPromotion() {
	other, main := v.s.Source.Cluster, v.c.Member(v.s.Source.Main)
	// Without force, the managers wait for WAL that the source is known to have.
	behind := main != nil && (v.s.Source.Status.Timeline > main.Status.Timeline || v.s.Source.Lag > 0)
	v.offerOn(terms{
		requires: fmt.Sprintf("%s is lost, and none of its servers will accept writes again", other),
		loses:    fmt.Sprintf("the writes of %s that this site has not received", other),
	}, v.request(Order{Kind: OrderPromoteCluster, SourceStopped: true, Force: behind}))
}

func (v *adviser) superseded() {
	other := v.s.Source.Cluster
	v.followSite(other)
	v.offerOn(terms{
		requires: fmt.Sprintf("you want to keep this site instead of %s", other),
		loses:    fmt.Sprintf("the writes of %s since its promotion", other),
	}, v.request(Order{Kind: OrderPromoteCluster, Force: true}))
}

func (v *adviser) followSite(other string) {
	v.offer(step(RemedyRepair, "", "Export the rows that only this site has."))
	if v.storeWorks() {
		v.offerOn(terms{requires: fmt.Sprintf("you want to keep %s", other), loses: "the writes that only this site has"},
			runOn("", "sdr", "start", "-m", "disaster_standby"))
	}
}

// copySite advises a standby cluster whose source holds another database.
func (v *adviser) copySite() {
	other := v.c.Following.Cluster
	v.offerOn(terms{requires: "the addresses belong to another cluster than " + other}, step(RemedyRepair, "", "Correct standbyOf and partner in the member files."))
	replace := runOn("", "sdr", "start", "-m", "disaster_standby")
	if v.c.Settings.Arbitration.sharesData() {
		replace = step(RemedyRepair, "", "Copy the other site's storage to this one.")
	}
	if v.storeWorks() {
		v.offerOn(terms{requires: other + " has a new database, as after a restore or a major upgrade", loses: "the former database, which this site has"}, replace)
	}
}

// siteProblem has the remedies for a member's problems with the other site.
func (v *adviser) siteProblem() {
	name := v.alarm.Member
	switch code := v.alarm.ProblemCode; {
	case oneOf(code, cause.SourceSilent, cause.SourceHasNoPrimary) && v.s.Source != nil:
		v.reachSite(v.s.Source.Cluster)
		v.fromManual(code)
	case code == cause.SourceDiffers:
		v.copySite()
	case code == cause.SourceLacksWrites:
		v.followSite("the other site")
	case code == cause.Replaced:
		v.offerOn(terms{requires: "you want to keep the other site", loses: "the writes that only this site has"},
			step(RemedyRepair, "", "Copy the other site's storage to this one."))
		v.offerOn(terms{requires: "you want to keep this site, and have stopped the other", loses: "the writes of the other site"},
			v.request(Order{Kind: OrderPartner}))
	case code == cause.StorageNotTaken:
		v.offer(step(RemedyRepair, name, "Promote the storage with the tool that made it follow another cluster."))
		v.startOver(terms{requires: "this cluster should be a standby cluster"})
	case code == cause.CannotFollow:
		v.offer(step(RemedyRepair, name, "On %s, use an engine that supports standby clusters and set ss_disaster_mode, or copy the storage from the other site.", name))
		v.startOver(terms{requires: "the store has the records of an earlier cluster"})
	default:
		v.otherProblem()
	}
}

// promotedData advises on members that have a promoted cluster's data, and are configured to follow its former source.
func (v *adviser) promotedData() {
	for _, name := range v.c.namesOf(func(m *Member) bool {
		return m.Alive() && m.Status.State == StateFenced && m.warns(AlarmStoreRecovery)
	}) {
		v.offerOn(terms{requires: "this site should keep its writes"},
			step(RemedyRepair, "", "Stop all managers, and remove standbyOf from the member files."),
			runOn("", "forget", v.s.Cluster),
			step(RemedyStart, "", "Start the former primary first, and then the other members."))
		v.offerOn(terms{requires: "this site should follow the other", loses: fmt.Sprintf("the writes that only %s has", name)},
			step(RemedyRepair, name, "Move the data directory of %s away.", name))
	}
}
