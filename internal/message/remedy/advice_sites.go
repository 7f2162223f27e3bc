// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"github.com/gausskit/gausskit/internal/message/cause"
)

// siteAlarms has the advice for the alarms about two sites.
var siteAlarms = []advice{ // read-only
	{
		causes:   []string{cause.SiteUnreachable},
		messages: []string{"north is unreachable: …"},
		do:       "Check the connection to that site's store. If the site is lost, run `gausskit sdr failover --lost` on the other site",
	},
	{
		causes:   []string{cause.ServersUnknown},
		messages: []string{"north does not know the servers of south at …: start disaster recovery again to record them"},
		do: "Run `gausskit sdr start -m primary` on the primary site; no data is copied. Members with a " +
			"[partner](../operate/second-site.md#watch-both-sites) do this automatically",
	},
	{
		causes:   []string{cause.RPOMissed},
		messages: []string{"RPO is …, and its target is …"},
		do:       "The standby site is not keeping up. Check the link between the sites and the alarms on both sites",
	},
	{
		causes:   []string{cause.RTOMissed},
		messages: []string{"RTO is …, and its target is …"},
		do:       "The standby site replays WAL too slowly. Check it for paused replay, long queries and slow disks",
	},
	{
		causes: []string{cause.NotMeasured},
		messages: []string{
			"RPO is unknown",
			"RTO is unknown",
		},
		do: "The standby site receives no WAL. See the alarms of both sites",
	},
	{
		causes:   []string{cause.TaskUnfinished},
		messages: []string{"switchover from north to south is unfinished: if it is not running now, resume it or undo it"},
		do:       "Run `gausskit sdr resume` or `gausskit sdr abort`",
	},
	{
		causes:   []string{cause.OldSiteWrites},
		messages: []string{"north accepts writes although south has taken over: keep clients away from the old primary site, and return it as the standby"},
		do:       "Keep clients away from that site, and run `gausskit sdr start -m disaster_standby` there",
	},
	{
		causes:   []string{cause.BothSitesWrite},
		messages: []string{"north and south both accept writes: keep clients away from one of them, and return that site as the standby of the other"},
		do:       "Decide which site's writes to keep, and run `gausskit sdr start -m disaster_standby` on the other",
	},
	{
		causes:   []string{cause.NoSiteTookOver},
		messages: []string{"no site accepts writes: the old primary has stepped down, and the other site has not taken over"},
		do:       "Run `gausskit sdr resume`. If no task is in progress, request the switchover again",
	},
	{
		causes:   []string{cause.BothSitesStandby},
		messages: []string{"no site accepts writes: both are standbys"},
		do:       "Run `gausskit promote-cluster` on the site with the newest data",
	},
	{
		causes:   []string{cause.WrongSource},
		messages: []string{"the standby site follows another cluster instead of the primary site"},
		do:       "If the standby site should follow this primary site, run `gausskit sdr start -m primary` on the primary site",
	},
}

// secondSiteProblems has the advice for the problems of a member of a second site.
var secondSiteProblems = []advice{ // read-only
	{
		causes: []string{cause.SourceSilent},
		messages: []string{
			"no server of orders answers",
			"no server of orders answers; this cluster is configured to follow it",
		},
		do: "Check the addresses in `standbyOf`, the network, the password, and that `tls.ca` has the source's authority",
	},
	{
		causes:   []string{cause.SourceHasNoPrimary},
		messages: []string{"orders has no primary"},
		do:       "Check the primary site",
	},
	{
		causes:   []string{cause.SourceLacksWrites},
		messages: []string{"cannot follow orders, which may lack writes that this cluster acknowledged"},
		do: "This site stopped for a switchover, and the other site was then promoted by a failover. Save any data that you need from this site, " +
			"and run `gausskit sdr start -m disaster_standby`, which discards it",
	},
	{
		causes:   []string{cause.SourceDiffers},
		messages: []string{"the servers of orders hold a different database"},
		do: "Check the addresses in `standbyOf`. If that site has a new database after a restore or a major upgrade, " +
			"run `gausskit sdr start -m disaster_standby`, which discards this site's data",
	},
	{
		causes:   []string{cause.ServerNotTaken},
		messages: []string{"another tool has set the server up for a standby cluster, and this member's engine cannot take it over"},
		do: "The server keeps running as that tool left it and is not promoted. Use an engine that [can take it " +
			"over](../operate/second-site.md); a wrapper around the openGauss engine must forward the take-over methods",
	},
	{
		causes:   []string{cause.Replaced},
		messages: []string{"south at 10.1.0.1:5432 has replaced this cluster and accepts writes, so no server is started here"},
		do: "On shared storage: [copy that site to this one](../opengauss/shared-storage.md#a-second-site), stop that site, or remove the " +
			"partner with `gausskit partner`",
	},
	{
		causes:   []string{cause.StorageNotTaken},
		messages: []string{"another tool has made the storage follow another cluster"},
		do:       "On shared storage: promote the storage with that tool, or run `gausskit forget` and start the managers as a standby cluster",
	},
	{
		causes: []string{cause.CannotFollow},
		messages: []string{
			"the cluster follows another one, and this member's engine cannot start its server in standby cluster mode",
			"this member's engine cannot start its server in standby cluster mode, or the server is not configured for that mode",
		},
		do: "On shared storage: use an engine that supports standby clusters, and set `ss_disaster_mode`",
	},
	{
		causes: []string{cause.CannotFollow},
		messages: []string{
			"the storage holds a different database than orders",
			"another member has already registered on the storage",
		},
		do: "On shared storage: copy the storage, and remove the records " +
			"of an earlier cluster with `gausskit forget`",
	},
}
