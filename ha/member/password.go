// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/member/internal/rotation"
	"github.com/gausskit/gausskit/internal/host/wait"
)

const (
	passwordKey                       = "replication.password"
	alarmPasswordPending ha.AlarmCode = "password-pending"
)

func (c *Config) passwordsFile() string { return filepath.Join(c.runDir(), "passwords.json") }

// openRing gives the configuration the passwords that this member has had.
func openRing(c *Config) error {
	password, err := c.Replication.Password.Read()
	if err == nil {
		as, _ := c.host().account() // the engine reports the error
		c.ring = rotation.OpenRing(c.passwordsFile(), as.Owner, password)
	}
	return err
}

// passwords returns the replication passwords that are valid on this member, the configured one first.
func (c *Config) passwords() ([]string, error) {
	if c.ring != nil {
		return c.ring.Known(), nil
	}
	password, err := c.Replication.Password.Read()
	if err != nil || password == "" {
		return nil, err
	}
	return []string{password}, nil
}

// replicationUser returns the role with which members log in to each other.
func (c *Config) replicationUser() string {
	if host, _ := splitAddress(c.Address); c.product().trustsLoopback && (host == "127.0.0.1" || host == "::1") {
		as, _ := c.host().account() // the engine reports the error
		return cmp.Or(c.Replication.User, as.Name)
	}
	return cmp.Or(c.Replication.User, "gausskit")
}

// newPassword reads a password that is to replace the one of a running member.
func (c *Config) newPassword(s Secret) (string, error) {
	password, err := s.Read()
	if err != nil || password == c.ring.Known()[0] {
		return password, err
	}
	for key, store := range c.stores() {
		embedded := store.Embedded != nil || (store == &c.Store && c.UsesEmbeddedStore())
		if secret, _ := c.storeSecret(store, key); embedded && store.TLS == (TLS{}) && secret == c.Replication.Password {
			return "", fmt.Errorf("the embedded store's certificates are derived from this password: put the old password back, "+
				"set %s.embedded.secret to a separate file with the old password, restart the managers, and then change the password", key)
		}
	}
	if strings.ContainsAny(password, "\x00\r\n") || !utf8.ValidString(password) {
		return "", errors.New("want one line of UTF-8 text")
	}
	return password, nil
}

// passwordRotation runs this member's part in changes of the replication password.
type passwordRotation struct {
	config      func() *Config
	engine      Engine
	store       dcs.Store
	node        localNode
	inCharge    func() bool
	handedBack  func() bool
	refreshKeys func() // makes the HTTP server derive its keys again
	log         *zap.Logger

	password atomic.Pointer[string] // the configured one, once the HTTP server accepts its keys
}

func (m *Member) newPasswordRotation(c *Config, store dcs.Store) *passwordRotation {
	p := &passwordRotation{
		config: m.Config, engine: m.engine, store: store, node: m.node, log: m.log.Logger,
		inCharge: m.inCharge, handedBack: m.handedBack, refreshKeys: m.serveAgain,
	}
	p.reload(c)
	return p
}

func (p *passwordRotation) reload(c *Config) { p.password.Store(&c.ring.Known()[0]) }

func (p *passwordRotation) run(life context.Context) {
	c := p.config()
	server, ok := roleServer(p.engine, c)
	agent := rotation.Agent{Ring: c.ring, Store: p.store, Server: server, Cluster: c.Cluster, Member: c.Name, Role: c.replicationUser(), Log: p.log}
	if e, withholds := p.engine.(interface{ RetryPasswords() }); withholds {
		agent.Retry = e.RetryPasswords
	}
	for ok && wait.For(life, time.Second) && !p.handedBack() {
		v := rotation.View{Password: *p.password.Load(), Local: p.node.Status()}
		v.Cluster, _ = p.node.Cluster() // without the store it has no members, and the agent waits
		v.Primary = p.inCharge() && v.Local.Writable && v.Local.Primary == c.Name
		const timeout = 10 * time.Second
		ctx, cancel := context.WithTimeout(life, timeout)
		forgot, err := agent.Step(ctx, v)
		cancel()
		text := ""
		if err != nil {
			text = "the change of the replication password is not complete: " + alarmText(err)
		}
		p.node.Warn(alarmPasswordPending, text)
		if forgot { // stop accepting the fail-safe keys of the earlier passwords
			p.refreshKeys()
		}
	}
}
