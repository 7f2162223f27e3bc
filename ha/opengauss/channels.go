// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsconf"
	"github.com/gausskit/gausskit/replconn"
)

// The position of a channel matters to the server in three ways:
//
//   - After a start, the first WAL receiver connects to replconninfo1 regardless of the
//     connection lock, and the server applies the result of that connection to every
//     upstream. The upstream is therefore given the first channel at a start.
//   - read_disable_conn_file() fails if replconninfo1 is empty.
//   - A reload that changes replconninfoN or cross_cluster_replconninfoN disconnects the
//     standby on replconninfoN (postmaster.cpp: check_and_reset_ha_listen_port). Channels
//     therefore keep their positions while the server runs, and cross-cluster channels take
//     positions from the end.

// channelSet holds the values of the eight replconninfoN or cross_cluster_replconninfoN settings.
type channelSet [replconn.SlotsPerKind]string

func channelName(prefix string, i int) string { return prefix + strconv.Itoa(i+1) }

func channelsInFile(f *conf.File, prefix string) (set channelSet) {
	for i := range set {
		s, _ := f.Get(channelName(prefix, i))
		set[i] = s.Value
	}
	return set
}

// channelsInMap returns the channel settings in values that have the given prefix. The second
// result is false if the map does not manage those settings.
func channelsInMap(values map[string]string, prefix string) (set channelSet, managed bool) {
	for i := range set {
		set[i], managed = values[channelName(prefix, i)]
	}
	return set, managed
}

func (set *channelSet) store(values map[string]string, prefix string) {
	for i, value := range set {
		values[channelName(prefix, i)] = value
	}
}

// hasHeartbeat reports whether a channel has heartbeat ports. An adopted server keeps such ports
// until it restarts. Heartbeats come once per second, and a receiver exits when the last one is
// older than half of wal_receiver_timeout (walreceiver.cpp: WalRecCheckTimeOut), so that timeout
// cannot be short.
func (set *channelSet) hasHeartbeat() bool {
	return slices.ContainsFunc(set[:], func(value string) bool {
		c, ok := replconn.ParseServer(value).Effective()
		return ok && c.LocalHeartbeatPort != 0 && c.RemoteHeartbeatPort != 0
	})
}

// placeChannels assigns positions to the desired replication channels, taking into account the
// channels already in the configuration file.
func placeChannels(f *conf.File, want map[string]string, d duty) {
	if d.only {
		return // gs_ctl reads the only channel from the first position
	}
	var oldOwn, oldCross channelSet
	own, _ := channelsInMap(want, ownChannel)
	if !d.starts {
		oldOwn, oldCross = channelsInFile(f, ownChannel), channelsInFile(f, crossPrefix)
		own = placeOwn(oldOwn, own)
		own.store(want, ownChannel)
	}
	if cross, managed := channelsInMap(want, crossPrefix); managed {
		cross = placeCross(oldCross, cross, oldOwn)
		cross.store(want, crossPrefix)
	}
}

// placeOwn returns the wanted channels. Channels that already exist keep their position and text.
func placeOwn(old, want channelSet) channelSet {
	set, added := keepChannels(old, want)
	for _, value := range added {
		free := slices.Index(set[:], "")
		if free < 0 {
			return want // a duplicate occupies the last position
		}
		set[free] = value
	}
	if used := slices.IndexFunc(set[:], func(v string) bool { return v != "" }); used > 0 {
		set[0] = withCascadeFlag(set[used], true) // a duplicate for which no WAL is retained
	}
	return set
}

// placeCross is like placeOwn, but for cross-cluster channels. If one of them has the same position
// as a channel within this cluster, it is kept until the server next starts.
func placeCross(old, want, own channelSet) channelSet {
	set, added := keepChannels(old, want)
	for i := len(set) - 1; i >= 0; i-- {
		switch {
		case set[i] != "":
		case len(added) > 0:
			set[i], added = added[0], added[1:]
		case own[i] != "":
			set[i] = old[i]
		}
	}
	return set
}

// keepChannels returns two results: the old channels that are still wanted, with position and text
// unchanged, and the wanted channels that do not exist yet.
func keepChannels(old, want channelSet) (kept channelSet, added []string) {
	for _, value := range want {
		found := value == ""
		for i := range old {
			if sameChannel(old[i], value) {
				kept[i], found = old[i], true
			}
		}
		if !found {
			added = append(added, value)
		}
	}
	return kept, added
}

// sameChannel reports whether two values connect the same ports. Heartbeat ports and iscascade are
// ignored. A channel that gs_sdr wrote, which has iscrossregion, never matches another channel.
func sameChannel(a, b string) bool {
	x, xok := replconn.ParseServer(a).Effective()
	y, yok := replconn.ParseServer(b).Effective()
	sameLocal := x.LocalHost == y.LocalHost && x.LocalPort == y.LocalPort
	sameRemote := x.RemoteHost == y.RemoteHost && x.RemotePort == y.RemotePort
	bothPlain := xok && yok && !strings.Contains(a+b, replconn.KeyIsCrossRegion)
	return bothPlain && sameLocal && sameRemote
}

var cascadeFlag = regexp.MustCompile(` *` + replconn.KeyIsCascade + `[ =]*\w*`) // read-only

// withCascadeFlag adds iscascade=true to a channel, or removes it.
func withCascadeFlag(value string, flag bool) string {
	value = cascadeFlag.ReplaceAllString(value, "")
	if flag {
		value += " " + replconn.KeyIsCascade + "=true"
	}
	return value
}

// writeGroupChannels gives a running server of a DCF group the channels to its peers. A new member can copy the
// database only from a server that has a channel to it, and no change of role rewrites them in this mode.
func (mc *managedConfig) writeGroupChannels(ctx context.Context) error {
	channels, err := mc.channels(duty{})
	if err != nil {
		return err
	}
	return mc.conf.Edit(ctx, func(f *conf.File) error {
		placed := maps.Clone(channels)
		placeChannels(f, placed, duty{})
		return gsconf.SetChanged(f, placed)
	})
}
