// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"net"
	"net/netip"
	"slices"
	"strings"
)

// HostWarnings reports what suggests that the configuration belongs to another host: the member would
// have to listen on an IP address that this host lacks, or its data belongs to a cluster of another
// name. Host names are not resolved. It also reports a server.listen that omits the member's address, and a
// missing tool or secret of backupRepository.
func (c *Config) HostWarnings() []*Problem {
	var list []*Problem
	if own, err := net.InterfaceAddrs(); err == nil {
		list = c.addressWarnings(own)
	}
	list = append(list, c.clusterNameCheck().warnings()...)
	if c.hasRepository() && !c.Witness {
		list = append(list, repositoryWarnings(c.backups(), c.origin)...)
	}
	return list
}

// addressWarnings reports an IP address that the member must listen on, and that is not among the host's own.
func (c *Config) addressWarnings(own []net.Addr) []*Problem {
	isForeign := func(host string) bool {
		addr, err := netip.ParseAddr(strings.TrimSpace(host))
		if err != nil || addr.IsLoopback() || addr.IsUnspecified() {
			return false
		}
		return !slices.ContainsFunc(own, func(a net.Addr) bool {
			network, ok := a.(*net.IPNet)
			return ok && network.IP.Equal(addr.AsSlice())
		})
	}
	for _, b := range c.boundHosts() {
		if isForeign(b.host) {
			return []*Problem{c.origin.problem(b.key, "%s is not an address of this host, so member %s cannot start here; "+
				"if this file is a copy of another host's, give it this host's name and address", b.host, c.Name)}
		}
	}
	// A foreign address is that of a NAT or a service, which forwards to one of the listed addresses.
	if host, _ := splitAddress(c.Address); !isForeign(host) && omitsAddress(c.Server.Listen, host) {
		return []*Problem{c.origin.problem("server.listen", "does not include %s, so other members and clients cannot connect to %s; add it to the list", host, c.Address)}
	}
	return nil
}

// omitsAddress reports whether a server with this listen_addresses certainly does not listen on a host's IP
// address. Host names are not resolved, so they may stand for any address.
func omitsAddress(listen, host string) bool {
	wanted, err := netip.ParseAddr(host)
	mayCover := func(entry string) bool {
		if entry == "localhost" {
			return wanted == netip.IPv6Loopback() || wanted.String() == "127.0.0.1"
		}
		addr, err := netip.ParseAddr(entry)
		return err != nil || addr.IsUnspecified() || addr == wanted
	}
	entries := strings.Fields(strings.ReplaceAll(listen, ",", " "))
	return err == nil && len(entries) > 0 && !slices.ContainsFunc(entries, mayCover)
}

// boundHost is an address that a member listens on, and the key that sets it.
type boundHost struct{ key, host string }

func (c *Config) boundHosts() (list []boundHost) {
	if host, _ := splitAddress(c.Address); c.Server.Listen == "" {
		list = append(list, boundHost{"address", host})
	}
	if embedded := c.Store.Embedded; embedded != nil && embedded.Listen == "" {
		for _, peer := range embedded.Peers {
			if address, isOwn := strings.CutPrefix(peer, string(c.Name)+"="); isOwn {
				host, _ := splitAddress(address)
				list = append(list, boundHost{"store.embedded.peers", cmp.Or(host, strings.Trim(address, "[]"))})
			}
		}
	}
	return list
}
