// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"syscall"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsconf"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/replconn"
)

// A server keeps three things for another cluster: channels, pg_hba.conf rules and the slot of that
// cluster's main standby. The code in this file removes them when they are no longer needed.

// admittedServers returns the servers of the other cluster whose access is not revoked.
func (mc *managedConfig) admittedServers() ([]Peer, error) {
	servers := mc.otherCluster()
	if len(servers) == 0 {
		return nil, nil
	}
	revoked, err := mc.dir.Revoked()
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(servers, func(p Peer) bool { return slices.Contains(revoked, p.address()) }), nil
}

// hasOwnCrossChannels reports whether the channels to another cluster are configured by the user
// instead of the engine.
func (mc *managedConfig) hasOwnCrossChannels() bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(mc.parameters())), func(name string) bool { return strings.HasPrefix(name, crossPrefix) })
}

// admits returns ha.Observation.Admits. Revoked servers are included, because pairing the clusters
// again restores their access.
func (mc *managedConfig) admits() string {
	if mc.hasOwnCrossChannels() {
		return ""
	}
	var hosts []string
	for _, p := range slices.Concat(mc.cfg.Peers, mc.otherCluster(), []Peer{mc.cfg.self()}) {
		hosts = append(hosts, p.Host)
	}
	slices.Sort(hosts)
	return strings.Join(slices.Compact(hosts), " ")
}

// revoke applies ha.SlotSpec.Revoked to the running server. After an error the next call tries
// again.
func (sk *slotKeeper) revoke(ctx context.Context, addresses []string) error {
	revoked := slices.DeleteFunc(slices.Clone(sk.cfg.OtherCluster), func(a string) bool { return !slices.Contains(addresses, a) })
	before, err := sk.dir.Revoked()
	if err == nil && slices.Equal(revoked, before) { // an unreadable list is replaced
		return nil
	}
	ctx, leave, err := sk.ops.Enter(ctx)
	if err != nil {
		return nil // a long operation is in progress
	}
	defer leave()
	if err := sk.dir.SetRevoked(revoked); err != nil {
		return err
	}
	if err = sk.managed.writeCrossAccess(ctx); err == nil {
		if pid := sk.procs.PID(); pid != 0 {
			err = postmaster.Signal(pid, syscall.SIGHUP)
		}
	}
	if err != nil {
		return errors.Join(err, sk.dir.SetRevoked(before))
	}
	if len(revoked) == 0 {
		sk.log.Info("restored the other cluster's access to this server")
		sk.managed.leaveNormalRole(ctx)
	} else {
		sk.log.Info("revoked the other cluster's access to this server; run gausskit sdr start or gausskit partner to restore it",
			zap.Strings("servers", revoked))
	}
	return nil
}

// leaveNormalRole makes the server of a cluster with one member a primary, once it has channels to another cluster. Without
// channels it has fallen back to the role Normal, from which no receiver accepts WAL. A failure does not affect its clients.
func (mc *managedConfig) leaveNormalRole(ctx context.Context) {
	if admitted, _ := mc.admittedServers(); len(admitted) == 0 || len(mc.cfg.Peers) > 0 { // writing the channels reports the error
		return
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	if err := mc.notifyIfNormal(ctx); err != nil {
		mc.log.Warn("the other cluster receives no WAL until this server restarts; run gausskit restart", zap.Error(err))
	}
}

func (mc *managedConfig) notifyIfNormal(ctx context.Context) error {
	s, err := mc.client.State(ctx)
	if err != nil || s.Role != ha.RoleNormal {
		return err
	}
	level, err := mc.client.Setting(ctx, "wal_level")
	if err != nil {
		return err
	}
	if level != "hot_standby" { // postmaster.cpp: handle_primary_signal
		return fmt.Errorf("with wal_level %s, a running server cannot change from the role Normal to Primary", level)
	}
	p, err := mc.client.Position(ctx)
	if err != nil {
		return err
	}
	return mc.native.Notify(ctx, ha.RolePrimary, max(p.Term, firstTerm))
}

// writeCrossAccess writes the channels and rules for the other cluster.
func (mc *managedConfig) writeCrossAccess(ctx context.Context) error {
	channels, err := mc.crossChannels(duty{})
	if err != nil {
		return err
	}
	err = mc.conf.Edit(ctx, func(f *conf.File) error {
		channels := maps.Clone(channels)
		if cross, managed := channelsInMap(channels, crossPrefix); managed {
			cross = placeCross(channelsInFile(f, crossPrefix), cross, channelsInFile(f, ownChannel))
			cross.store(channels, crossPrefix)
		}
		return gsconf.SetChanged(f, channels)
	})
	if err != nil {
		return err
	}
	return mc.admit(ctx, true)
}

// closeCrossChannels empties the channels to hosts that are no longer admitted. Channels to other
// hosts may belong to another tool.
func (mc *managedConfig) closeCrossChannels(ctx context.Context, hosts []string) error {
	if len(hosts) == 0 || mc.hasOwnCrossChannels() {
		return nil
	}
	stale := func(c replconn.Channel) bool { return slices.Contains(hosts, c.Remote.Host.String()) }
	return mc.conf.Edit(ctx, func(f *conf.File) error {
		var names []string
		for s := range f.Settings() {
			if !strings.HasPrefix(s.Name, crossPrefix) {
				continue
			}
			if v, err := replconn.Parse(s.Value); err == nil && slices.ContainsFunc(v.Channels, stale) {
				names = append(names, s.Name)
			}
		}
		for _, name := range names {
			if err := f.Set(name, ""); err != nil {
				return err
			}
		}
		return nil
	})
}

// copiesOtherCluster reports whether a build copies another cluster's data, directly or from the
// main standby.
func (co *copier) copiesOtherCluster(mode BuildMode) bool {
	behindMain := mode == BuildStandbyFull && len(co.cfg.OtherCluster) > 0
	return behindMain || mode == BuildCrossClusterFull || mode == BuildCrossClusterStandbyFull
}

// takeNodeName sets a member's node name to the upstream's before the member copies the upstream's
// data. If the names differ, a relative tablespace makes a cross-cluster copy fail, and any
// tablespace prevents a rewind. The name is left unchanged if Config.Parameters sets it. It is also
// left unchanged if the member runs on the upstream's host, where only the name keeps the two
// servers' tablespaces apart.
func (co *copier) takeNodeName(ctx context.Context, up ha.Upstream) error {
	p, err := co.cfg.peerAt(up)
	if _, configured := co.managed.parameters()[gsconf.NodeParameter]; err != nil || configured || p.Host == co.cfg.Host {
		return err
	}
	rows, err := co.peers.queryUpstream(ctx, up, "SHOW "+gsconf.NodeParameter)
	if err != nil {
		return nil // a copy needs the name only if there are tablespaces, and a failed copy is retried
	}
	return co.conf.RenameNode(ctx, rows[0][0].Value)
}

// slotCluster extracts the cluster name from the name of a main standby's slot. Unlike a member
// name, the result ends with a dot. slotCluster returns "" for a slot with another kind of name; see
// knownAs.
func slotCluster(slot string) string {
	parts := strings.Split(slot, ".")
	if len(parts) > 2 && parts[0]+"." == standbyPrefix {
		parts = parts[1:]
	}
	if len(parts) < 2 {
		return ""
	}
	return parts[0] + "."
}

// unusedCrossSlots returns the idle slots that belong to another cluster's main standbys and retain
// WAL needlessly. That is the case if this server is a standby, if the other cluster's access has
// ended, or if that cluster now has a different main standby.
func (sk *slotKeeper) unusedCrossSlots(ctx context.Context, slots []Slot, spec ha.SlotSpec) ([]Slot, error) {
	var clusters []string
	if spec.Partner != "" {
		clusters = append(clusters, spec.Partner+".")
	}
	slots = slices.DeleteFunc(slices.Clone(slots), func(s Slot) bool { return s.Kind != "physical" || slotCluster(s.Name) == "" })
	owners, err := sk.dir.SlotOwners(clusters)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(slots, func(s Slot) bool { return s.Active && !slices.Contains(owners, slotCluster(s.Name)) }) {
		if owners, err = sk.dir.SlotOwners(sk.streamingClusters(ctx)); err != nil {
			return nil, err
		}
	}
	servers, err := sk.managed.admittedServers()
	if err != nil {
		return nil, err
	}
	admitted := len(servers) > 0 || sk.managed.hasOwnCrossChannels()
	var unused []Slot
	for _, s := range slots {
		cluster := slotCluster(s.Name)
		replaced := slices.ContainsFunc(slots, func(o Slot) bool { return o.Active && slotCluster(o.Name) == cluster })
		needed := spec.Primary && admitted && !replaced
		if !s.Active && !needed && slices.Contains(owners, cluster) {
			unused = append(unused, s)
		}
	}
	return unused, nil
}

// streamingClusters returns the result of slotCluster for each server of Config.OtherCluster that
// streams from this one. A standby cluster need not be recorded as the partner.
func (sk *slotKeeper) streamingClusters(ctx context.Context) (clusters []string) {
	senders, _ := sk.client.Senders(ctx) // Observe reports a server that does not answer
	for _, s := range senders {
		listed := slices.ContainsFunc(sk.managed.otherCluster(), func(p Peer) bool { return p.Host == s.Channel.Remote.Host })
		if cluster := slotCluster(s.Name); listed && cluster != "" {
			clusters = append(clusters, cluster)
		}
	}
	return clusters
}
