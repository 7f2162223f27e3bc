// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsconf

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/format/hba"
)

// WithOpenings returns the client rules, followed by the numeric rules without which the server would ignore samenet,
// all and host names; see [hba.Rule.OpensTo]. The added rules admit no session, because template0 accepts none.
func WithOpenings(rules []string, interfaces func() ([]net.Addr, error)) ([]string, error) {
	var networks []string
	for _, text := range rules {
		rule, ok := hba.Parse(text)
		switch {
		case !ok || !rule.NeedsOpening():
		case rule.IsSameNet():
			addresses, err := interfaces()
			if err != nil {
				return nil, fmt.Errorf("cannot list this host's networks for the rule %q: %w", text, err)
			}
			networks = append(networks, subnets(addresses)...)
		default:
			networks = append(networks, "0.0.0.0/0", "::/0")
		}
	}
	slices.Sort(networks)
	all := slices.Clone(rules)
	for _, network := range slices.Compact(networks) {
		all = append(all, strings.Join([]string{"host", "template0", hba.OpeningUser, network, "sha256"}, " "))
	}
	return all, nil
}

func subnets(addresses []net.Addr) (networks []string) {
	for _, a := range addresses {
		if p, err := netip.ParsePrefix(a.String()); err == nil && !p.Addr().IsLoopback() {
			networks = append(networks, p.Masked().String())
		}
	}
	return networks
}
