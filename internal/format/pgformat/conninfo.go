// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgformat

import (
	"cmp"
	"errors"
	"maps"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// Conninfo holds the keywords of a libpq connection string.
type Conninfo map[string]string

var (
	keywordValue  = regexp.MustCompile(`(?s)^\s*([a-zA-Z_0-9]+)\s*=\s*(?:'((?:[^'\\]|\\.)*)'|((?:[^\s\\']|\\.)(?:[^\s\\]|\\.)*)?(?:\s|$))`) // read-only
	escaped       = regexp.MustCompile(`(?s)\\(.)`)                                                                                         // read-only
	connectionURI = regexp.MustCompile(`(?s)^postgres(?:ql)?://(?:([^:@/]*)(?::([^@/]*))?@)?([^/?]*)(?:/([^?]*))?(?:\?(.*))?$`)             // read-only
	hostAndPort   = regexp.MustCompile(`(?s)^(?:\[(.*)\]|([^:]*))(?::(.*))?$`)                                                              // read-only
	keyword       = regexp.MustCompile(`^[a-zA-Z_0-9]+$`)                                                                                   // read-only

	errConninfo = errors.New("invalid connection string") // omits the string, which may contain a password
)

// ParseConninfo parses the keyword form or the URI form. A later keyword overrides an earlier one.
func ParseConninfo(text string) (Conninfo, error) {
	if match := connectionURI.FindStringSubmatch(text); match != nil {
		return parseURI(match)
	}
	c := Conninfo{}
	for strings.TrimSpace(text) != "" {
		match := keywordValue.FindStringSubmatch(text)
		if match == nil {
			return nil, errConninfo
		}
		c[match[1]], text = escaped.ReplaceAllString(match[2]+match[3], "$1"), text[len(match[0]):]
	}
	return c, nil
}

func parseURI(match []string) (Conninfo, error) {
	var hosts, ports []string
	for server := range strings.SplitSeq(match[3], ",") {
		parts := hostAndPort.FindStringSubmatch(server)
		hosts, ports = append(hosts, parts[1]+parts[2]), append(ports, parts[3])
	}
	c := Conninfo{"user": match[1], "password": match[2], "host": strings.Join(hosts, ","), "port": strings.Join(ports, ","), "dbname": match[4]}
	for pair := range strings.SplitSeq(match[5], "&") {
		if key, value, _ := strings.Cut(pair, "="); keyword.MatchString(key) {
			c[key] = value
		}
	}
	for key, value := range c {
		var err error
		if c[key], err = url.PathUnescape(value); err != nil {
			return nil, errConninfo
		}
	}
	maps.DeleteFunc(c, func(_, value string) bool { return value == "" })
	return c, nil
}

// String formats the connection string as keyword=value pairs.
func (c Conninfo) String() string {
	var pairs []string
	for _, key := range slices.Sorted(maps.Keys(c)) {
		pairs = append(pairs, Pair(key, c[key]))
	}
	return strings.Join(pairs, " ")
}

// Pair formats one keyword and its value.
func Pair(key, value string) string {
	return key + "='" + strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(value) + "'"
}

// Addresses returns host:port for each server that the string lists.
func (c Conninfo) Addresses() []string {
	ports := strings.Split(c["port"], ",")
	var addresses []string
	for i, host := range strings.Split(cmp.Or(c["hostaddr"], c["host"]), ",") {
		addresses = append(addresses, Address(host, ports[min(i, len(ports)-1)]))
	}
	return addresses
}

// Address combines libpq's host and port values into host:port. A Unix socket directory is treated
// as the local host.
func Address(host, port string) string {
	if host == "" || host[0] == '/' || host[0] == '@' {
		host = "localhost"
	}
	return net.JoinHostPort(host, cmp.Or(port, "5432"))
}
