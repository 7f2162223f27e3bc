// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"syscall"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsconf"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
)

// accessRules returns Config.Access, or the rules that SetAccess replaced it with.
func (mc *managedConfig) accessRules() []string { return *mc.access.Load() }

// admit writes the pg_hba.conf rules for the members of both clusters and for the clients. Unless
// strict is set, it leaves the other lines of the file for the server to judge.
func (mc *managedConfig) admit(ctx context.Context, strict bool) error {
	clients, err := gsconf.WithOpenings(mc.accessRules(), net.InterfaceAddrs)
	if err != nil {
		return err
	}
	a := gsconf.Admission{User: mc.user(), Clients: clients, Strict: strict, Dismissed: mc.closeCrossChannels}
	admitted, err := mc.admittedServers()
	if err != nil {
		return err
	}
	members := slices.Concat(mc.cfg.Peers, admitted, []Peer{mc.cfg.self()})
	if mc.shared != nil { // the channels are parameters, and the pool's own members need no rules
		members, a.Dismissed = admitted, func(context.Context, []string) error { return nil }
	}
	for _, p := range members {
		host, err := netip.ParseAddr(p.Host)
		if err != nil {
			return err
		}
		a.Hosts = append(a.Hosts, host.WithZone(""))
	}
	return mc.conf.Admit(ctx, a)
}

// SetAccess replaces all of [Config].Access while the server is running. New sessions use the rules
// a moment later. If SetAccess returns an error, the old rules remain in effect. A stopped server
// gets the rules when it starts. With DCF, a running server also gets the channels to [Config].Peers.
//
// The rules apply only to this Engine. A restarted program must pass them in its Config.
func (e *Engine) SetAccess(ctx context.Context, rules []string) error {
	if _, err := gsconf.ParseAccess(rules); err != nil {
		return fmt.Errorf("opengauss: config: Access: %w", err)
	}
	return e.do(ctx, "set access", func(ctx context.Context) error {
		next := slices.Clone(rules)
		state, err := e.dataState()
		if err != nil {
			return err
		}
		old := e.managed.access.Swap(&next)
		if state != ha.DataPresent { // the file is written when the data is created
			return nil
		}
		srv, err := e.procs.Find()
		if err == nil && srv.Astray {
			err = errAstray
		}
		if err == nil && e.cfg.DCF && srv.PID != 0 {
			err = e.managed.writeGroupChannels(ctx)
		}
		if err == nil {
			err = e.managed.admit(ctx, srv.PID != 0)
		}
		if err != nil {
			e.managed.access.Store(old)
			return err
		}
		if srv.PID == 0 {
			return nil
		}
		return postmaster.Signal(srv.PID, syscall.SIGHUP)
	})
}
