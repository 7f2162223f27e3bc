// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
)

// Keys that are valid but have no effect get a warning. They are not errors, because
// earlier releases accepted them.

// unused collects the configuration keys that have no effect.
type unused struct {
	c    *Config
	list []*Problem
}

// add notes the key if the configuration gives it a value other than its default.
func (u *unused) add(applies bool, why string, keys ...string) {
	if !applies {
		return
	}
	given := differences(&Config{}, u.c)
	for _, key := range keys {
		if slices.Contains(given, key) {
			u.note(key, why)
		}
	}
}

func (u *unused) note(key, why string) {
	u.list = append(u.list, u.c.origin.problem(key, "has no effect %s", why))
}

// unusedKeys returns the keys that have no effect because of other keys in the configuration.
func (c *Config) unusedKeys() []*Problem {
	u := &unused{c: c}
	u.http()
	u.mode()
	t := &c.Tags
	u.add(t.NeverPromote, "with tags.neverPromote, except in a forced failover", "tags.priority")
	u.add(t.NeverPromote, "with tags.neverPromote", "tags.preferred")
	u.add(t.Cascade, "with tags.cascade: a cascade standby is never synchronous", "tags.neverSync")
	u.add(c.Watchdog.Mode == ha.WatchdogOff, "with watchdog.mode off", "watchdog.device")
	u.add(c.StandbyOf != nil, "with standbyOf: a standby cluster copies its database", c.creationKeys()...)
	u.add(c.StandbyOf == nil && (t.NeverPromote || t.Cascade), "on a member that is not promoted: it never creates the database", c.creationKeys()...)
	if c.Replication.Params["sslmode"] == "disable" {
		for name := range c.Replication.Params {
			if strings.HasPrefix(name, "ssl") && name != "sslmode" {
				u.note("replication.params."+name, "with sslmode disable")
			}
		}
	}
	return u.list
}

func setupKeys() []string {
	return []string{"setup.initOptions", "setup.roles", "setup.databases", "setup.program", "setup.restore"}
}

// creationKeys returns the keys that apply only when the database is created.
func (c *Config) creationKeys() []string {
	return slices.DeleteFunc(setupKeys(), func(key string) bool { return c.Setup.Reconcile && isReconciled(key) })
}

func isReconciled(key string) bool {
	return strings.HasPrefix(key, "setup.roles") || key == "setup.databases"
}

// patroniTags maps Patroni's tags to the equivalent gausskit keys.
var patroniTags = map[string]string{ // read-only
	"nofailover": "tags.neverPromote", "nosync": "tags.neverSync", "failover_priority": "tags.priority", "replicatefrom": "tags.parent",
}

func (u *unused) http() {
	h := &u.c.HTTP
	if h.Listen == off {
		const why = "with http.listen off"
		u.add(true, why, "http.cert", "http.key", "http.ca", "http.clientCA", "http.clients", "http.openRead", "http.hosts", "http.tags", "settings.failSafe")
		if p := u.c.Partner; p != nil {
			for key, given := range map[string]bool{"partner.rpo": p.RPO != 0, "partner.rpoBytes": p.RPOBytes != 0, "partner.rto": p.RTO != 0} {
				if given {
					u.note(key, why)
				}
			}
		}
		return
	}
	byCertificate := slices.ContainsFunc(h.Clients, func(c Client) bool { return c.Certificate != "" })
	u.add(!byCertificate, "without a client that has a certificate", "http.clientCA")
	u.add(!byCertificate && !h.OpenRead, "without http.openRead or a client that has a certificate", "http.hosts")
	for name := range h.Tags {
		if key, ok := patroniTags[strings.ToLower(name)]; ok {
			u.note("http.tags."+name, "on elections or replication, only on health checks: use "+key)
		}
	}
}

func (u *unused) mode() {
	s := &u.c.Settings
	if s.Arbitration != ha.ArbitrationGrant {
		why := fmt.Sprintf("with settings.arbitration %v", s.Arbitration)
		u.add(u.c.Watchdog.Mode != ha.WatchdogOff, why, "watchdog.device")
		u.add(true, why, "tags.neverSync", "tags.preferred")
		u.add(s.Arbitration == ha.ArbitrationDCF, why, "hooks.promote")
		return
	}
	u.add(!s.Durability.Quorum, "without settings.durability.quorum", "settings.askPrimary")
}

// warnAboutSetup logs that the setup keys have no effect if the database already exists on this
// member or elsewhere in the cluster. If the cluster's stored values override the settings, tags or
// standbyOf keys, the node logs that separately.
func (m *Member) warnAboutSetup(ctx context.Context, hasData bool) {
	if m.Config().setsUpPool() { // its database always exists, and the first primary applies the setup
		return
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for range m.node.Watch(ctx) {
		if s, known := m.node.Cluster(); known || hasData {
			u := &unused{c: m.Config()}
			u.add(hasData || s.SystemID != "", "because the database already exists", u.c.creationKeys()...)
			for _, w := range u.list { // normal after the first start, so not a warning
				m.log.Info("skipping a setup step", zap.String("reason", w.Error()))
			}
			return
		}
	}
}

func (m *Member) logWarnings(warnings []*Problem) {
	for _, w := range warnings {
		m.log.Warn("the configuration may contain a mistake", zap.Error(w))
	}
}
