// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi

import (
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/network/httpkit"
	"github.com/gausskit/gausskit/sdr"
	"go.uber.org/zap"
)

// Config selects what a handler serves, and who may use it. Node or Store is required.
type Config struct {
	// Node is the local member. The health checks report on it, and the API serves its cluster.
	Node *ha.Node
	// Store makes the API also serve every cluster in that store.
	Store dcs.Store

	// Clients lists the clients that may use the API under /api/. Health checks need no
	// authentication.
	Clients []Client
	// OpenRead allows reading the API without authentication. Operations still require authentication.
	OpenRead bool
	// Hosts are the domain names to accept in the Host header of requests without a token. Checking
	// this header prevents DNS rebinding. IP addresses and names without a dot are always accepted.
	Hosts []string

	// Tags are name-value pairs that a health check can require with tag_NAME=VALUE. With
	// noloadbalance set to "true", the checks for read traffic fail.
	Tags map[string]string
	// OrderWait is how long a request waits for an operation to finish. After that the operation
	// continues, and the caller gets its ID. Default 1 min.
	OrderWait time.Duration
	// Metrics serves /metrics, for example the handler from ha/metrics. It may be nil.
	Metrics http.Handler
	// Sites returns the latest status of the node's cluster and its partner, for example from
	// [sdr.Monitor.Watch], or false if there is none yet. Leave it nil if the cluster has no partner.
	Sites func() (sdr.Status, bool)
	// StoreProblem returns why the member's node of the embedded store is not ready, or "" if it is.
	// It must not block. If it is nil, /readiness?store=true is the same as /readiness.
	StoreProblem func() string
	// Page serves "/" to browsers. Other clients get the /primary check at that path, and so do
	// browsers if Page is nil. If Page and Node are both set, the cluster's [Activity] is recorded
	// for the page until [Handler.Close] is called.
	Page http.Handler
	// Logger records each operation: the client, its address, the request and the outcome. Nil
	// disables logging.
	Logger *zap.Logger
}

// Client is a person or a program that may use the API. It authenticates with a token or a
// certificate.
type Client struct {
	// Name is recorded with the client's operations.
	Name string
	// Token is sent as "Authorization: Bearer TOKEN". It must have at least 16 visible characters.
	Token Secret
	// Certificate is the common name, or a DNS name, of the client's TLS certificate. The server
	// must request and verify client certificates; see [crypto/tls.Config].
	Certificate string
	// ReadOnly prevents the client from starting operations.
	ReadOnly bool
	// Member marks the client that the other members' managers use. It may only send fail-safe
	// requests; see [AskMembers] and ha.Settings.FailSafe. Do not share its credentials with other
	// clients.
	Member bool
	// PledgeKey is the secret that a Member client signs with; see [Members.SignedWith]. The
	// default is Token. Set PledgeKey if an older release has sent Token without TLS.
	PledgeKey Secret
}

// Secret is a string that prints as asterisks.
type Secret string

// String returns asterisks, or "" for an empty secret.
func (s Secret) String() string {
	if s == "" {
		return ""
	}
	return "***"
}

// GoString returns asterisks.
func (s Secret) GoString() string { return strconv.Quote(s.String()) }

// MarshalText returns asterisks.
func (s Secret) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// ErrConfig indicates an invalid configuration. The error that wraps it lists all violations.
var ErrConfig = errors.New("httpapi: invalid configuration")

// Validate checks the configuration. It returns one error that joins all violations, or nil if
// there are none.
func (c *Config) Validate() error {
	var errs []error
	bad := func(wrong bool, format string, args ...any) {
		if wrong {
			errs = append(errs, fmt.Errorf(format, args...))
		}
	}
	bad(c.Node == nil && c.Store == nil, "either Node or Store is required")
	access := c.access()
	errs = append(errs, access.Check()...)
	bad(c.OrderWait < 0, "OrderWait %v: negative", c.OrderWait)
	if len(errs) == 0 {
		return nil
	}
	return fmt.Errorf("%w: %w", ErrConfig, errors.Join(errs...))
}

func (c *Config) access() httpkit.Access {
	a := httpkit.Access{OpenRead: c.OpenRead, Hosts: c.Hosts, MemberPath: pledgePath}
	for _, client := range c.Clients {
		a.Clients = append(a.Clients, httpkit.Client{
			Name: client.Name, Token: string(client.Token), Certificate: client.Certificate, ReadOnly: client.ReadOnly, Member: client.Member,
		})
	}
	return a
}
