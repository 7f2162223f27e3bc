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
	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

// ErrStandbyCluster: the member belongs to the standby cluster of a disaster
// recovery that gs_sdr or gs_ddr has set up. Its main standby receives from the primary
// of another cluster, its other members are cascade standbys behind it. A manager that
// knows of one cluster alone promotes none of them, and tells none whom to follow: both
// clusters would have a primary. One whose cluster follows the other by its record
// takes the members of a streaming one over: see [ha.Upstream].TakeOver.
var ErrStandbyCluster = errors.New("opengauss: the server belongs to a disaster recovery standby cluster")

// runModes are the parameters that say which of two clusters a member is of: by
// streaming, and by storage that replicates itself.
var runModes = [...]string{streamMode, "cluster_run_mode"} // read-only

const streamMode = "stream_cluster_run_mode"

// refuseStandbyCluster returns ErrStandbyCluster for a member whose configuration
// says that it is of the standby cluster, unless it may be taken over. Channels to the
// other cluster alone are no reason: the members of the primary cluster have them, too.
func (e *Engine) refuseStandbyCluster(up ha.Upstream) error {
	c, err := conf.Load(e.path(confFile))
	switch {
	case errors.Is(err, fs.ErrNotExist) && c == nil:
		return nil
	case c == nil:
		return err
	}
	if name, s := standbyMode(c); name != "" && !(up.TakeOver && name == streamMode && s.File == e.path(confFile)) {
		return fmt.Errorf("%w: %s:%d sets %s = %s. Such a cluster is operated with \"gausskit sdr\". To use a manager, stop disaster recovery and remove that line, "+
			"or configure the managed cluster to follow the other one (ha.Config.Source, ha.Admin.FollowCluster)", ErrStandbyCluster, s.File, s.Line, name, s.Value)
	}
	return nil
}

// standbyMode is the parameter that says of a member that it is of a standby cluster; no
// name for none.
func standbyMode(c *conf.Config) (name string, s conf.Setting) {
	for _, name := range runModes {
		if s, ok := c.Get(name); ok && strings.EqualFold(s.Value, "cluster_standby") {
			return name, s
		}
	}
	return "", s
}

// ofOtherTool reports whether a server that runs is one of such a cluster: by its role, or
// by its configuration.
func (e *Engine) ofOtherTool(s HAState) (bool, error) {
	if s.Role == ha.RoleMainStandby {
		return true, nil
	}
	c, err := conf.Load(e.path(confFile))
	if c == nil {
		return false, err
	}
	name, _ := standbyMode(c)
	return name != "", nil
}

// TakesOver implements ha.ServerTaker: servers that gs_sdr has set up are taken over where
// the managers' records allow that.
func (e *Engine) TakesOver() bool { return true }

// takeIn makes a standby like all others of a server that gs_sdr has set up: with this
// engine's channels, behind the upstream that it is given, and without the line that said
// whose it is. The server is started again for that; until then nothing is changed. What it
// has received stays, since whatever it followed wrote the same WAL.
func (e *Engine) takeIn(ctx context.Context, up ha.Upstream, s HAState) error {
	if err := e.refuseStandbyCluster(up); err != nil {
		return err
	}
	if isAbroad(up) {
		if err := e.isExpected(ctx, up); err != nil {
			return err
		}
	}
	role := e.roleBehind(ctx, up)
	e.log.Info("adopting a disaster recovery server that another tool set up", zap.Stringer("from", s.Role), zap.Stringer("as", role),
		zap.String("upstream", string(up.Member)), zap.String("address", up.Address))
	if err := e.halt(ctx); err != nil {
		return err
	}
	return e.launch(ctx, duty{upstream: up, sync: guardNames, as: role}, ha.StartStandby)
}

// isExpected finds out whether a server of the other cluster lets this member receive: by
// an address in its channels (hba.cpp: is_node_internal_connection). A main standby of
// gs_sdr comes in otherwise, and would be cut off by its take-over.
func (e *Engine) isExpected(ctx context.Context, up ha.Upstream) error {
	cfg, err := e.peerConfig(up)
	if err != nil {
		return err
	}
	c := NewClient(cfg)
	defer c.Close()
	all, err := c.rows(ctx, "SELECT setting FROM pg_settings WHERE name LIKE '%replconninfo%'")
	e.noteRefusal(up, cfg, err)
	if err != nil {
		return fmt.Errorf("check whether %s admits this member: %w", up.Address, err)
	}
	for _, rows := range all {
		for _, row := range rows {
			if slices.Contains(strings.Fields(row.Field("setting")), "remotehost="+e.cfg.Host) {
				return nil
			}
		}
	}
	return fmt.Errorf("%s has no replication channel to %s: start the managers of that cluster first, with this member in Config.OtherCluster", up.Address, e.cfg.Host)
}

// mayChange reports whether the engine may make a running server a primary, or tell
// it whom to follow. A main standby is another's to order.
func mayChange(s HAState) error {
	switch s.Role {
	case ha.RoleStandby, ha.RoleCascade:
		return nil
	case ha.RoleMainStandby:
		return fmt.Errorf("%w: %w: its role is %s", ErrStandbyCluster, ha.ErrWrongMode, FormatRole(s.Role))
	}
	return fmt.Errorf("%w: its role is %s", ha.ErrWrongMode, FormatRole(s.Role))
}
