// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hba

import (
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
)

// ParseAddr parses a numeric address as getaddrinfo does for the server. An IPv4 address may have
// fewer than four parts, of which the last fills the remaining bytes, and a part may be octal or
// hexadecimal (inet_aton in POSIX).
func ParseAddr(text string) (netip.Addr, bool) {
	if strings.Contains(text, ":") {
		addr, err := netip.ParseAddr(text)
		return addr.WithZone(""), err == nil
	}
	var bytes [4]byte
	parts := strings.Split(text, ".")
	if len(parts) > len(bytes) {
		return netip.Addr{}, false
	}
	for i, part := range parts {
		width := 1
		if i == len(parts)-1 {
			width = len(bytes) - i
		}
		n, err := strconv.ParseUint(part, 0, 8*width)
		if err != nil || strings.ContainsAny(part, "_oO") || strings.HasPrefix(strings.ToLower(part), "0b") { // notations of Go only
			return netip.Addr{}, false
		}
		for k := range width {
			bytes[i+k] = byte(n >> (8 * (width - 1 - k)))
		}
	}
	return netip.AddrFrom4(bytes), true
}

// Network returns the network of an address with a prefix length, or of an address and its netmask.
// ok is false for a name, an invalid address, and a netmask with gaps.
func Network(address, mask string) (network netip.Prefix, ok bool) {
	text, length, hasLength := strings.Cut(address, "/")
	addr, ok := ParseAddr(text)
	if !ok {
		return netip.Prefix{}, false
	}
	bits, err := strconv.Atoi(length)
	if !hasLength {
		m, _ := ParseAddr(mask) // an invalid mask has no bits
		ones, size := net.IPMask(m.AsSlice()).Size()
		if size != addr.BitLen() {
			return netip.Prefix{}, false
		}
		bits = ones
	} else if err != nil {
		return netip.Prefix{}, false
	}
	network = netip.PrefixFrom(addr, bits).Masked()
	return network, network.IsValid()
}

// Network returns the rule's network, which is invalid unless the address is numeric.
func (r Rule) Network() netip.Prefix { return r.network }

// Doubt is an address that the server accepts, but that does not match the intended clients.
type Doubt struct{ Problem, Effect, Fix string }

var (
	hostName    = regexp.MustCompile(`^[\w.-]*[A-Za-z][\w.-]*$`)          // read-only
	withPattern = regexp.MustCompile(`^((?:\d+\.){0,3})[*%](?:\.[*%])*$`) // read-only
)

// AddressDoubt reports an address that is neither numeric nor a host name, and a numeric one that the
// server reads differently than it appears.
func (r Rule) AddressDoubt() (Doubt, bool) {
	if r.kind == "local" {
		return Doubt{}, false
	}
	text, _, _ := strings.Cut(r.address, "/")
	if addr, numeric := ParseAddr(text); numeric {
		d := Doubt{fmt.Sprintf("the server reads %s as %s", text, addr), "the rule may match other clients than intended",
			"write four decimal numbers without leading zeros"}
		return d, addr.Is4() && addr.String() != text && !addr.IsUnspecified()
	}
	d := Doubt{fmt.Sprintf("the server takes %q for a host name", r.address), "this rule is never used", "write a network, such as 10.0.0.0/24"}
	if m := withPattern.FindStringSubmatch(r.address); m != nil {
		given := strings.Count(m[1], ".")
		d.Fix = fmt.Sprintf("write %s%s0/%d instead of %s", m[1], strings.Repeat("0.", 3-given), 8*given, r.address)
	}
	return d, !hostName.MatchString(r.address)
}

// OpensTo reports whether the rule lets an address pass the first check of openGauss. Before it reads
// a request, the server closes the connection unless the client has the server's own address, or a
// numeric rule with any method but reject contains it (hba.cpp: check_ip_whitelist).
func (r Rule) OpensTo(addr netip.Addr) bool {
	return r.method != "reject" && (r.network.Contains(addr) || r.hasGaps)
}

// OpeningUser is the user in a rule that exists only for that check.
const OpeningUser = "gausskit_none"

// NeedsOpening reports whether the rule is for other hosts, but does not let them pass that check.
func (r Rule) NeedsOpening() bool { return r.AdmitsRemote() && !r.network.IsValid() && !r.hasGaps }

// IsSameNet reports whether the rule is for the server's subnets.
func (r Rule) IsSameNet() bool { return r.address == "samenet" }

// NumericDoubt reports a rule for other hosts that has no numeric address, if none of the rules of an
// openGauss server opens it to another host. See [Rule.OpensTo].
func (r Rule) NumericDoubt(all []Rule) (Doubt, bool) {
	if !r.NeedsOpening() {
		return Doubt{}, false
	}
	for _, o := range all {
		if o.AdmitsRemote() && (o.network.IsValid() || o.hasGaps) {
			return Doubt{}, false
		}
	}
	return Doubt{"no rule has a numeric address of another host, and " + r.address + " does not replace one",
		"the server closes connections from other hosts before it applies this rule", "write the clients' network, such as 10.0.0.0/24"}, true
}
