// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsconf"
)

// ErrStandbyCluster means that the member belongs to a disaster recovery standby cluster that
// gs_sdr or gs_ddr set up. That cluster's main standby streams from another cluster's primary, and
// its other members are cascade standbys. A manager that knows only one cluster neither promotes
// such a member nor changes its upstream, because both clusters could end up with a primary.
// However, if the store records that the managed cluster follows the other one, the manager does
// adopt the members of a streaming standby cluster; see [ha.Upstream].TakeOver.
var ErrStandbyCluster = errors.New("opengauss: the server belongs to a disaster recovery standby cluster")

// refuseStandbyCluster returns ErrStandbyCluster if the member's configuration assigns it to a
// standby cluster, unless the member may be adopted. Channels to the other cluster do not count,
// because members of the primary cluster have them too.
func (in *instance) refuseStandbyCluster(up ha.Upstream) error {
	c, err := in.conf.Load()
	switch {
	case errors.Is(err, fs.ErrNotExist) && c == nil:
		return nil
	case c == nil:
		return err
	}
	if name, s := gsconf.StandbyMode(c); name != "" && !(up.TakeOver && name == gsconf.StreamMode && s.File == in.conf.Path()) {
		return fmt.Errorf("%w: %s:%d sets %s = %s. Such a cluster is operated with \"gausskit sdr\". To use a manager, stop disaster recovery and remove that line, "+
			"or configure the managed cluster to follow the other one (ha.Config.Source, ha.Admin.FollowCluster)", ErrStandbyCluster, s.File, s.Line, name, s.Value)
	}
	return nil
}

// ofOtherTool reports whether the role or configuration of a running server shows that it belongs
// to a disaster recovery standby cluster.
func (in *instance) ofOtherTool(s HAState) (bool, error) {
	if s.Role == ha.RoleMainStandby {
		return true, nil
	}
	c, err := in.conf.Load()
	if c == nil {
		return false, err
	}
	name, _ := gsconf.StandbyMode(c)
	return name != "", nil
}

// TakesOver implements ha.ServerTaker. The engine adopts servers that gs_sdr set up, if the
// cluster's records allow it.
func (e *Engine) TakesOver() bool { return true }

// takeIn converts a server that gs_sdr set up into an ordinary standby. The server gets this
// engine's channels and the given upstream, and its run mode setting is removed. This requires a
// restart, and nothing is changed before that restart. The WAL that the server has received is
// kept, because the previous upstream wrote the same WAL.
func (fo *follower) takeIn(ctx context.Context, up ha.Upstream, s HAState) error {
	if err := fo.refuseStandbyCluster(up); err != nil {
		return err
	}
	if isAbroad(up) {
		if err := fo.peers.isExpected(ctx, up); err != nil {
			return err
		}
	}
	role := fo.roles.roleBehind(ctx, up)
	fo.log.Info("adopting a disaster recovery server that another tool set up", zap.Stringer("from", s.Role), zap.Stringer("as", role),
		zap.String("upstream", string(up.Member)), zap.String("address", up.Address))
	if err := fo.launcher.halt(ctx); err != nil {
		return err
	}
	return fo.launcher.launch(ctx, duty{upstream: up, sync: guardNames, as: role}, ha.StartStandby)
}

// isExpected checks that a server of the other cluster will accept this member's connection, which
// requires the member's address to be in that server's replication channels (hba.cpp:
// is_node_internal_connection). A gs_sdr main standby is admitted differently, so adoption could
// disconnect it from its upstream.
func (pc *peerClient) isExpected(ctx context.Context, up ha.Upstream) error {
	cfg, err := pc.peerConfig(up)
	if err != nil {
		return err
	}
	c := NewClient(cfg)
	defer c.Close()
	all, err := c.rows(ctx, "SELECT setting FROM pg_settings WHERE name LIKE '%replconninfo%'")
	pc.noteRefusal(up, cfg, err)
	if err != nil {
		return fmt.Errorf("cannot check whether %s accepts connections from this member: %w", up.Address, err)
	}
	for _, rows := range all {
		for _, row := range rows {
			if slices.Contains(strings.Fields(row.Field("setting")), "remotehost="+pc.cfg.Host) {
				return nil
			}
		}
	}
	return fmt.Errorf("%s has no replication channel to %s: start the managers of that cluster first, with this member listed in Config.OtherCluster",
		up.Address, pc.cfg.Host)
}

// mayChange returns nil if the engine may promote a running server or change its upstream. A main
// standby is controlled by another tool.
func mayChange(s HAState) error {
	switch s.Role {
	case ha.RoleStandby, ha.RoleCascade:
		return nil
	case ha.RoleMainStandby:
		return fmt.Errorf("%w: %w: the server's role is %s", ErrStandbyCluster, ha.ErrWrongMode, FormatRole(s.Role))
	}
	return fmt.Errorf("%w: the server's role is %s", ha.ErrWrongMode, FormatRole(s.Role))
}
