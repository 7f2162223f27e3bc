// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/internal/host/diskspace"
	"github.com/gausskit/gausskit/replconn"
)

// A primary expects one WAL sender for each channel without iscascade=true, including the
// cross-cluster channels (walsender.cpp: WalSndAllInProgress). While it has fewer senders, it
// retains exactly max_size_for_xlog_prune of WAL, whatever its physical slots need. Otherwise it
// retains as much WAL as the slots need, without a limit (xlog.cpp: KeepLogSeg). The engine
// therefore leaves one channel unflagged for each standby that should stream from the primary.

const (
	pruneParameter = "max_size_for_xlog_prune"
	segmentSize    = gsdata.SegmentSize
)

// defaultPrune adds a retention limit to the wanted settings unless one is configured, because the
// server's default is 2 TiB. The limit overrides wal_keep_segments, so it must cover at least that
// many segments.
func (mc *managedConfig) defaultPrune(f *conf.File, want map[string]string) {
	_, inFile := f.Get(pruneParameter)
	_, wanted := want[pruneParameter]
	if inFile || wanted || mc.cfg.DCF || !mc.programs.current().Knows(pruneParameter) {
		return
	}
	const most = 2<<20 - 1 // MiB
	least := diskspace.WAL(mc.cfg.DataDir).WALShare() >> 20
	s, _ := f.Get("wal_keep_segments")
	segments, _ := strconv.ParseInt(cmp.Or(want["wal_keep_segments"], s.Value), 10, 32) // 0 if unset
	want[pruneParameter] = strconv.FormatInt(min(max(least, 2*segments*int64(segmentSize/ha.MiB)), most), 10) + "MB"
}

// standbyUse is what a primary knows about the standbys that stream from it now or are expected to.
type standbyUse struct {
	expected []Peer   // members
	others   int      // physical slots of servers that are not members
	hosts    []string // hosts of the connected standbys
}

// flagChannels returns the channels whose iscascade flag must change, by setting name.
func flagChannels(own, cross channelSet, use standbyUse) map[string]string {
	type channel struct {
		replconn.ServerChannel
		name, value string
		fixed       bool // a change would disconnect the standby on another channel
	}
	changes := map[string]string{}
	flag := func(c channel, on bool) {
		if c.IsCascade != on && !c.fixed {
			changes[c.name] = withCascadeFlag(c.value, on)
		}
	}
	var rest []channel
	for i := range own {
		if c, ok := replconn.ParseServer(cross[i]).Effective(); ok {
			rest = append(rest, channel{c, channelName(crossPrefix, i), cross[i], own[i] != ""})
		}
		c, ok := replconn.ParseServer(own[i]).Effective()
		if !ok || slices.ContainsFunc(own[i+1:], func(v string) bool { return sameChannel(v, own[i]) }) {
			continue // the channel is empty, or is the duplicate that placeOwn added
		}
		next := channel{c, channelName(ownChannel, i), own[i], false}
		if slices.ContainsFunc(use.expected, func(p Peer) bool { return p.Host == c.RemoteHost && p.Port+1 == int(c.RemotePort) }) {
			flag(next, false)
		} else {
			rest = append(rest, next)
		}
	}
	// Setting iscascade on a channel disconnects its standby, so prefer to set it on unused
	// channels.
	rank := func(c channel) int {
		switch {
		case c.fixed && !c.IsCascade:
			return 0
		case c.fixed:
			return 4
		case slices.Contains(use.hosts, c.RemoteHost):
			return 1
		case !c.IsCascade:
			return 2
		}
		return 3
	}
	slices.SortStableFunc(rest, func(a, b channel) int { return cmp.Compare(rank(a), rank(b)) })
	for i, c := range rest {
		flag(c, i >= use.others)
	}
	return changes
}

// keepChannelFlags updates iscascade on the channels of a primary. The keep argument lists the
// members that stream from the primary now or are expected to.
func (sk *slotKeeper) keepChannelFlags(ctx context.Context, keep []ha.MemberID, slots []Slot) error {
	senders, err := sk.client.Senders(ctx)
	if err != nil {
		return nil // Observe reports a server that does not answer
	}
	use := sk.standbyUse(keep, slots, senders)
	changesIn := func(f *conf.File) map[string]string {
		if strings.Contains(fmt.Sprint(channelsInFile(f, ownChannel)), replconn.KeyIsCrossRegion) {
			return nil // gs_sdr uses iscascade for a different purpose
		}
		return flagChannels(channelsInFile(f, ownChannel), channelsInFile(f, crossPrefix), use)
	}
	if f, err := sk.conf.Open(); err != nil || len(changesIn(f)) == 0 {
		return err
	}
	return sk.do(ctx, "flag channels", func(ctx context.Context) error {
		if s, err := sk.running(ctx); err != nil || s.Role != ha.RolePrimary {
			return nil
		}
		var changes map[string]string
		err := sk.conf.Edit(ctx, func(f *conf.File) error {
			changes = changesIn(f)
			for name, value := range changes {
				if err := f.Set(name, value); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
		sk.log.Info("changed the set of replication channels for which the primary retains WAL", zap.Any("channels", changes))
		return sk.managed.reload(ctx, changes, slices.Collect(maps.Keys(changes)))
	})
}

func (sk *slotKeeper) standbyUse(keep []ha.MemberID, slots []Slot, senders []Downstream) (use standbyUse) {
	names := slices.Clone(keep)
	for _, s := range senders {
		names, use.hosts = append(names, memberNamed(s.Name)), append(use.hosts, s.Channel.Remote.Host)
	}
	for _, s := range slots {
		if s.Kind != "physical" {
			continue
		}
		names = append(names, memberNamed(s.Name))
		if !slices.ContainsFunc(sk.cfg.Peers, func(p Peer) bool { return serverName(p.Member) == s.Name }) {
			use.others++
		}
	}
	for _, p := range sk.cfg.Peers {
		if slices.Contains(names, p.Member) {
			use.expected = append(use.expected, p)
		}
	}
	return use
}

// retentionWarning returns a warning if a primary retains more than the normal amount of WAL
// because it lacks senders, and "" otherwise. The end argument is the end of the primary's WAL.
func (sk *slotKeeper) retentionWarning(ctx context.Context, end ha.LSN, normal ha.Bytes) (string, error) {
	held := sk.dir.OldestSegment(end).Behind(end)
	if held <= normal {
		return "", nil
	}
	values, err := sk.watch.settings(ctx, "wal_keep_segments", pruneParameter, "enable_xlog_prune")
	if err != nil {
		return "", err
	}
	if segments, _ := strconv.Atoi(values[0]); held <= normal+ha.Bytes(segments)*segmentSize {
		return "", nil
	}
	senders, err := sk.watch.Senders(ctx)
	if err != nil {
		return "", err
	}
	f, err := sk.conf.Open()
	if err != nil {
		return "", err
	}
	own := channelsInFile(f, ownChannel)
	cross := channelsInFile(f, crossPrefix)
	expected := 0
	for _, value := range slices.Concat(own[:], cross[:]) {
		if c, ok := replconn.ParseServer(value).Effective(); ok && !c.IsCascade {
			expected++
		}
	}
	if len(senders) >= expected {
		return "", nil
	}
	limit := "up to " + values[1] + " (" + pruneParameter + ")"
	if values[2] == "off" {
		limit = "without a limit (enable_xlog_prune is off)"
	}
	return fmt.Sprintf("the primary retains %d MiB of WAL, and will retain WAL %s, because only %d of %d expected standbys are connected",
		held/ha.MiB, limit, len(senders), expected), nil
}
