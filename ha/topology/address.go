// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
	"sync"
)

var hostName = sync.OnceValue(func() *regexp.Regexp { // read-only; too slow to compile at every start
	return regexp.MustCompile(`^[a-z0-9_]([a-z0-9_.-]{0,252})$`)
})

// ParseAddress returns the canonical form host:port of an address. If the address has no port,
// defaultPort is used; if defaultPort is 0, the port is required. Errors never quote input that may
// contain a password.
func ParseAddress(text string, defaultPort uint16) (string, error) {
	text = strings.TrimSpace(text)
	if strings.ContainsAny(text, "@/=") {
		return "", errors.New("invalid address: want host or host:port, without a scheme, user, password or path")
	}
	host, portText, err := net.SplitHostPort(text)
	if err != nil {
		host, portText = strings.TrimSuffix(strings.TrimPrefix(text, "["), "]"), strconv.Itoa(int(defaultPort))
	}
	if ip, err := netip.ParseAddr(host); err == nil && (ip.Zone() == "" || hostName().MatchString(ip.Zone())) {
		host = ip.Unmap().String()
	} else if host = strings.ToLower(host); !hostName().MatchString(host) {
		return "", errors.New("invalid address: want host:port, or [host]:port for IPv6")
	}
	port, err := strconv.ParseUint(portText, 10, 16)
	if err != nil || port == 0 {
		return "", fmt.Errorf("invalid address for host %s: want host:port with a port from 1 to 65535", host)
	}
	return net.JoinHostPort(host, strconv.FormatUint(port, 10)), nil
}

func hostOf(address string) string {
	host, _, _ := net.SplitHostPort(address)
	return host
}

func isLocal(host string) bool {
	ip, err := netip.ParseAddr(host)
	return host == "localhost" || (err == nil && (ip.IsLoopback() || ip.IsUnspecified()))
}

// reportedAddress returns the canonical form of an address that a server reported, or "" if it is
// invalid. reporter is that server's own address. A loopback address refers to the reporter's host,
// not to the collector's.
func reportedAddress(address, reporter string) string {
	address, err := ParseAddress(address, 0)
	if err != nil {
		return ""
	}
	if host, port, _ := net.SplitHostPort(address); isLocal(host) && !isLocal(hostOf(reporter)) {
		return net.JoinHostPort(hostOf(reporter), port)
	}
	return address
}

func reportedAddresses(addresses []string, reporter string) []string {
	var valid []string
	for _, address := range addresses {
		if address = reportedAddress(address, reporter); address != "" {
			valid = append(valid, address)
		}
	}
	return valid
}
