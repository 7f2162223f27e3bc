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
	"time"
	"unicode/utf8"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/member/internal/rotation"
	"github.com/gausskit/gausskit/internal/host/wait"
)

const (
	passwordKey                       = "replication.password"
	alarmPasswordPending ha.AlarmCode = "password-pending"
)

// openRing gives the configuration the passwords that this member has had.
func (c *Config) openRing() error {
	password, err := c.Replication.Password.Read()
	if err == nil {
		as, _ := c.account() // the engine reports the error
		c.ring = rotation.OpenRing(filepath.Join(c.runDir(), "passwords.json"), as.Owner, password)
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
	if host, _ := splitAddress(c.Address); c.Engine == OpenGauss && (host == "127.0.0.1" || host == "::1") {
		as, _ := c.account() // the engine reports the error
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

// rotatePassword runs this member's part in changes of the replication password.
func (m *Member) rotatePassword(store dcs.Store) {
	c := m.Config()
	server, ok := m.server()
	agent := rotation.Agent{Ring: c.ring, Store: store, Server: server, Cluster: c.Cluster, Member: c.Name, Role: c.replicationUser(), Log: m.log.Logger}
	if e, withholds := m.engine.(interface{ RetryPasswords() }); withholds {
		agent.Retry = e.RetryPasswords
	}
	for ok && wait.For(m.life, time.Second) && m.observer.Load() == nil {
		v := rotation.View{Password: *m.password.Load(), Local: m.node.Status()}
		v.Cluster, _ = m.node.Cluster() // without the store it has no members, and the agent waits
		v.Primary = m.inCharge() && v.Local.Writable && v.Local.Primary == c.Name
		const timeout = 10 * time.Second
		ctx, cancel := context.WithTimeout(m.life, timeout)
		forgot, err := agent.Step(ctx, v)
		cancel()
		text := ""
		if err != nil {
			text = "the change of the replication password is not complete: " + alarmText(err)
		}
		m.node.Warn(alarmPasswordPending, text)
		if forgot { // stop accepting the fail-safe keys of the earlier passwords
			m.reloads.Lock()
			if m.life.Err() == nil && m.observer.Load() == nil {
				m.serve(m.Config())
			}
			m.reloads.Unlock()
		}
	}
}
