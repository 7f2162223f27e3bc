// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package testbed

import (
	"context"
	"errors"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/test/etcdtest"
)

// Isolate blocks all network traffic to and from a member without closing its connections.
func (c *Cluster) Isolate(m ha.MemberID) (heal func()) {
	hears := c.cfg.Hooks.Deaf(m)
	connect := c.Net.Isolate(Party(m))
	return func() {
		connect()
		hears()
	}
}

// Isolate blocks all traffic to and from a party without closing its connections.
func (n *Network) Isolate(p Party) (heal func()) {
	for _, o := range n.Others(p) {
		n.Impair(p, o, TroubleSilent)
	}
	return func() {
		for _, o := range n.Others(p) {
			n.Heal(p, o)
		}
	}
}

// StopEtcd stops the store. The returned function restarts it with its data.
func (c *Cluster) StopEtcd() (start func() error) {
	var hears []func()
	for _, m := range c.cfg.Members {
		hears = append(hears, c.cfg.Hooks.Deaf(m))
	}
	restart, killErr := c.killStoreNodes()
	if c.etcd != nil {
		restart = StopEtcd(c.etcd, c.Net)
	}
	return func() error {
		err := errors.Join(killErr, restart())
		for _, h := range hears {
			h()
		}
		return err
	}
}

// StopEtcd stops a store. The returned function restarts it with its data. Connections are cut
// first, because a graceful shutdown would wait for them.
func StopEtcd(etcd *etcdtest.Server, net *Network) (start func() error) {
	for _, o := range net.Others(PartyEtcd) {
		net.Impair(o, PartyEtcd, TroubleCut)
	}
	etcd.Stop()
	return func() error {
		// Another connection may briefly occupy the store's port.
		ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
		defer cancel()
		err := etcd.Restart(ctx)
		for err != nil && ctx.Err() == nil {
			Wait(ctx, 100*time.Millisecond)
			err = etcd.Restart(ctx)
		}
		for _, o := range net.Others(PartyEtcd) {
			net.Heal(o, PartyEtcd)
		}
		return err
	}
}
