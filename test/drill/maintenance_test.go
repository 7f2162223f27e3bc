// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"context"
	"crypto/tls"
	"fmt"
	"syscall"
)

// restartManagers restarts all managers with new member files, the primary's last.
func (c *cluster) restartManagers() {
	for _, h := range c.primaryLast() {
		c.restartManager(h)
		c.awaitManager(h)
	}
}

// rollingUpgrade follows docs/operate/upgrade-gausskit.md#rolling-upgrade, on a cluster that an earlier release has created.
func rollingUpgrade(c *cluster) {
	c.primaryStaysInQuorumMode()
	for _, h := range c.primaryLast() {
		h.gausskit = c.Program
		c.MustRun(c.commandOn(h, "member", "--check"))
		c.restartManager(h)
		c.awaitManager(h)
		c.awaitHealthy()
		c.awaitStoreNodes()
		c.awaitWrites()
	}
}

// changeAddress moves a standby with its disk to another address; see docs/operate/members.md.
func changeAddress(c *cluster) {
	c.primaryStaysInQuorumMode()
	old, moved := c.others(c.primary())[0], c.freeHost()
	c.stopManager(old, syscall.SIGTERM)
	c.powerOff(old)
	old.identity, moved.identity = moved.identity, old.identity
	old.Machine, moved.Machine = moved.Machine, old.Machine // the machines keep their addresses
	c.logf("move %s from %s to %s", moved.Name, old.Addr, moved.Addr)
	c.store.publish()
	c.configure(moved)
	c.boot(moved)
	c.awaitManager(moved)
	for _, h := range c.others(moved) {
		c.restartManager(h)
		c.awaitManager(h)
	}
	c.awaitStoreNodes()
}

// changeStoreSecret follows docs/deploy/security.md#the-embedded-stores-certificates.
func changeStoreSecret(c *cluster) {
	c.primaryStaysInQuorumMode()
	c.WriteFile(c.Path("store-secret"), fmt.Sprint("the secret of the store, number ", c.played), 0o600)
	c.restartManagers()
}

// requireCertificates follows docs/deploy/security.md#require-tls-between-members. The members have their certificates already.
// The switchover makes all of them connect under the new rule.
func requireCertificates(c *cluster) {
	c.primaryStaysInQuorumMode()
	c.replication = ", clientCert: verify-full"
	c.restartManagers()
	c.verify()
	switchover(c)
}

// renewCertificates follows docs/deploy/rotate-secrets.md.
func renewCertificates(c *cluster) {
	c.primaryStays()
	serial := c.tls.Renew(c)
	for _, h := range c.members() {
		c.Signal(syscall.SIGHUP, h.Host)
		c.Await("the new certificate on "+h.Name, func() error {
			return c.WithTimeout(func(ctx context.Context) error {
				conn, err := connect(ctx, h, "any")
				if err != nil {
					return err
				}
				defer conn.Close(ctx)
				if got := conn.PgConn().Conn().(*tls.Conn).ConnectionState().PeerCertificates[0].SerialNumber; got.Cmp(serial) != 0 {
					return fmt.Errorf("the serial number is %v, want %v", got, serial)
				}
				return nil
			})
		})
	}
}
