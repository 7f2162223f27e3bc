// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package route

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strconv"
	"strings"
	"time"
)

// DefaultTCPTimeout is used when [Config].TCPTimeout is zero.
const DefaultTCPTimeout = 15 * time.Second

// Member holds the network addresses of a cluster member.
type Member struct {
	// Address is the host:port of the database server. The default port is 5432.
	Address string
	// Manager is the host:port, or the http or https URL, of the manager's HTTP server. The default
	// is port 8008 on the server's host.
	Manager string
}

// Config configures a [Router].
type Config struct {
	// Members lists every member that can become primary or should serve reads. Required.
	Members []Member
	// TLS configures the connections to the managers. If it is set, the default scheme is https.
	TLS *tls.Config
	// MaxLag is the largest acceptable lag in bytes. Reads are not sent to standbys that are further
	// behind or are not streaming. 0 means no limit.
	MaxLag uint64
	// ReadFromPrimary sends reads to the primary while no standby qualifies. Otherwise they wait.
	ReadFromPrimary bool
	// TCPTimeout closes a connection whose peer has acknowledged neither data nor keepalives for this
	// long. A failover does not wait for this timeout. A server that acknowledges packets keeps its
	// connection, even if it reads nothing. If it then dies, Linux before 6.15 can take up to four
	// minutes to detect that. Other systems apply the timeout only to keepalives.
	TCPTimeout time.Duration
	// Changed, if set, is called when the primary or the set of standbys changes. It must return
	// quickly and must not call the router.
	Changed func(Status)
	// Drain, if set, makes planned changes wait for this router. It is called on its own goroutine when the
	// primary announces one, and never twice at a time. It calls [Drain.Prepared] and then [Drain.Drained],
	// and must return when ctx is done, which means that work can resume.
	Drain func(ctx context.Context, d *Drain)
}

// members validates the configuration, and returns its members with the defaults filled in.
func (c *Config) members() ([]Member, error) {
	var problems []error
	if len(c.Members) == 0 {
		problems = append(problems, errors.New("at least one member is required"))
	}
	if c.TCPTimeout != 0 && c.TCPTimeout < time.Second {
		problems = append(problems, fmt.Errorf("TCP timeout %v: want at least 1s", c.TCPTimeout))
	}
	members, seen := make([]Member, len(c.Members)), map[string]bool{}
	for i, m := range c.Members {
		m, err := m.complete(c.TLS != nil)
		switch {
		case err != nil:
			problems = append(problems, fmt.Errorf("member %d: %w", i+1, err))
		case seen[m.Address]:
			problems = append(problems, fmt.Errorf("member %d: %s is listed twice", i+1, m.Address))
		case seen[m.Manager]:
			problems = append(problems,
				fmt.Errorf("member %d: another member has the same manager address %s; members on the same host need explicit manager addresses", i+1, m.Manager))
		}
		members[i] = m
		seen[m.Address] = true
		seen[m.Manager] = true
	}
	return members, errors.Join(problems...)
}

func (m Member) complete(secure bool) (_ Member, err error) {
	if m.Address, err = withPort(m.Address, "5432"); err != nil {
		return m, err
	}
	scheme, address, isURL := strings.Cut(strings.TrimSuffix(m.Manager, "/"), "://")
	switch {
	case !isURL && secure:
		scheme, address = "https", m.Manager
	case !isURL:
		scheme, address = "http", m.Manager
	case scheme == "http" && secure:
		return m, errors.New("manager: an http URL would ignore the TLS settings; use https")
	case scheme != "http" && scheme != "https":
		return m, errors.New("manager: want host:port, or an http or https URL")
	}
	if m.Manager == "" {
		address, _, _ = net.SplitHostPort(m.Address) // validated above
	}
	if address, err = withPort(address, "8008"); err != nil {
		return m, fmt.Errorf("manager: %w", err)
	}
	m.Manager = (&url.URL{Scheme: scheme, Host: address}).String()
	return m, nil
}

// withPort returns an address as host:port, adding the default port if needed. Error messages omit
// the address, because it could be a connection string that contains a password.
func withPort(address, usual string) (string, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		host, port = strings.Trim(address, "[]"), usual
	}
	ip, _, _ := strings.Cut(host, "%")
	strayColon := strings.Contains(host, ":") && net.ParseIP(ip) == nil
	if host == "" || strayColon || strings.ContainsAny(host, "/@=,?#[] \t\r\n") {
		return "", errors.New("want a host name or IP address, optionally followed by :port")
	}
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
		return "", errors.New("want a port from 1 to 65535")
	}
	return net.JoinHostPort(host, port), nil
}
