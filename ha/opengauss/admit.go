// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"net/netip"
	"slices"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

// admit writes the pg_hba.conf rules for the members of both clusters:
//
//   - A trust rule for the operating system user. gs_ctl rewinds over such a
//     session and cannot supply a password. openGauss applies this rule only to its
//     own tools connecting from the addresses in its channels, but it recognizes
//     them by the name that they report. Anyone who controls a member's machine can
//     therefore act as the initial user of the other members. The rule is limited
//     to one user, one database and single addresses.
//   - A password rule for Config.User, so that the engines can query each other.
//
// Clients are admitted by Config.Access.
func (e *Engine) admit(ctx context.Context) error {
	before, err := e.accessBefore()
	if err != nil {
		return err
	}
	err = conf.EditHBA(ctx, e.path(hbaFile), func(h *conf.HBA) error {
		if err := e.admitClients(h, before); err != nil {
			return err
		}
		for _, p := range slices.Concat(e.cfg.Peers, e.otherCluster(), []Peer{e.cfg.self()}) {
			addr, err := netip.ParseAddr(p.Host)
			if err != nil {
				return err
			}
			rules := []conf.HBARule{{Users: conf.Words(e.userName), Method: "trust"}}
			if e.user() != e.userName {
				rules = append(rules, conf.HBARule{Users: conf.Words(e.user()), Method: "sha256"})
			}
			for _, r := range rules {
				r.Type, r.Databases = "host", conf.Words("postgres")
				r.Address = conf.HBAToken{Text: netip.PrefixFrom(addr.WithZone(""), addr.BitLen()).String()}
				if err := h.Set(r); err != nil {
					return err
				}
			}
		}
		return nil
	})
	if err != nil || slices.Equal(before, e.accessRules()) {
		return err
	}
	return e.recordAccess()
}
