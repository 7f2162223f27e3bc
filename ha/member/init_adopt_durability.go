// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/format/guc"
	"github.com/gausskit/gausskit/sdr/gssdr"
)

// keepDurability adds the setting with which commits wait for as many standbys as they do now, and
// reports the guarantees that it cannot keep. Servers has the order of f.peers.
func (f *initFile) keepDurability(settings conf.Settings, servers []gssdr.Server) error {
	names := settings["synchronous_standby_names"]
	groups, err := guc.StandbyGroups(names)
	if err != nil {
		return fmt.Errorf("synchronous_standby_names: %w", err)
	}
	k := guc.AwaitedStandbys(names)
	mode := strings.ToLower(settings["synchronous_commit"])
	if waits, isBool := guc.Bool(mode); k == 0 || mode == "local" || (isBool && !waits) {
		return nil
	}
	standbys := f.standbysByList(groups, servers)
	spread := standbys.listsOnlyOtherZones()
	voters := len(slices.DeleteFunc(slices.Clone(servers), func(s gssdr.Server) bool { return s.Cascade }))
	keys, comment := fmt.Sprint("k: ", k), ""
	if continuesAlone, _ := guc.Bool(settings["most_available_sync"]); continuesAlone {
		keys, comment = keys+", degrade: 5s", "    # "+f.degradeComment()
	} else if voters >= 3 {
		keys += ", quorum: true"
	}
	if spread {
		keys += ", spread: true"
	}
	f.settings = []string{"durability: {" + keys + "}" + comment}

	switch unlisted := standbys.unlisted(spread); {
	case len(unlisted) > 0:
		f.report(fmt.Sprintf("warning: synchronous_standby_names is %s, but after the take-over %s can also confirm commits; "+
			"to prevent that, set tags.neverSync in the member file there", names, strings.Join(unlisted, " and ")))
	case len(groups) > 1:
		f.report(fmt.Sprintf("warning: synchronous_standby_names is %s, but after the take-over any %d of these standbys confirm a commit", names, k))
	}
	if spread && slices.ContainsFunc(standbys, func(s adoptedStandby) bool { return !s.inOtherZone }) {
		f.report("warning: durability.spread keeps commits in two zones; but while the other zones have too few standbys, " +
			"those in the primary's zone confirm commits, which now wait")
	}
	if mode == "remote_apply" || mode == "2" {
		f.report("warning: synchronous_commit becomes on, so a query on a standby can miss a commit that has returned; " +
			"to keep the level, run ALTER DATABASE name SET synchronous_commit = remote_apply for each database")
	}
	return nil
}

// degradeComment compares durability.degrade with most_available_sync, which needs no store.
func (f *initFile) degradeComment() string {
	if f.hasTwoVoters() && !f.Fence.enabled() {
		return "unlike most_available_sync, degrade needs a witness or fence devices to survive the loss of the standby's host"
	}
	return "degrade replaces most_available_sync while the store is available"
}

// adoptedStandby is a server that can confirm the commits of this host's server.
type adoptedStandby struct {
	name                  string
	isListed, inOtherZone bool
}

type adoptedStandbys []adoptedStandby

func (f *initFile) standbysByList(groups []guc.StandbyGroup, servers []gssdr.Server) (all adoptedStandbys) {
	own := slices.Index(f.peers, f.self)
	for i, s := range servers {
		if i == own || s.Cascade {
			continue
		}
		name := f.peers[i].Name
		matches := func(listed string) bool { return listed == "*" || strings.EqualFold(listed, name) }
		all = append(all, adoptedStandby{
			name:        name,
			isListed:    slices.ContainsFunc(groups, func(g guc.StandbyGroup) bool { return slices.ContainsFunc(g.Names, matches) }),
			inOtherZone: s.Zone != "" && servers[own].Zone != "" && s.Zone != servers[own].Zone,
		})
	}
	return all
}

// listsOnlyOtherZones reports whether every commit now reaches a second zone.
func (all adoptedStandbys) listsOnlyOtherZones() bool {
	listed := slices.DeleteFunc(slices.Clone(all), func(s adoptedStandby) bool { return !s.isListed })
	return len(listed) > 0 && !slices.ContainsFunc(listed, func(s adoptedStandby) bool { return !s.inOtherZone })
}

// unlisted returns the standbys that do not confirm commits now, but will after the take-over.
func (all adoptedStandbys) unlisted(spread bool) (names []string) {
	for _, s := range all {
		if !s.isListed && (s.inOtherZone || !spread) {
			names = append(names, s.name)
		}
	}
	return names
}
