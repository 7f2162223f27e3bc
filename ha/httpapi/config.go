// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi

import (
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/sdr"
	"go.uber.org/zap"
)

// Config says what a handler serves, and to whom. Node or Store is required.
type Config struct {
	// Node is the member beside which the handler runs: the health checks are about it,
	// and its cluster is served.
	Node *ha.Node
	// Store has the clusters that are served besides: all that it knows.
	Store dcs.Store

	// Clients are who may use the API below /api/. Health checks are open to everybody.
	Clients []Client
	// OpenRead lets everybody read there who can reach the handler. Orders need a
	// client all the same.
	OpenRead bool
	// Hosts are names with a dot by which browsers reach the handler. Addresses, and
	// names without a dot, always do. It counts for requests without a token, and keeps
	// other sites' pages from reading with a name of theirs that leads here.
	Hosts []string

	// Tags are what health checks may ask for with tag_NAME=VALUE. With noloadbalance
	// set to "true" the member gets no reads.
	Tags map[string]string
	// OrderWait is how long the answer to an order may take; after that the order goes on
	// and the caller gets its ID. Default 1 min.
	OrderWait time.Duration
	// Metrics is what readers get at /metrics, for instance that of ha/metrics; nil for
	// nothing.
	Metrics http.Handler
	// Sites gives the newest status of the node's cluster and of the one at the other site,
	// from [sdr.Monitor.Watch] for instance, and false before the first one. Nil for no other.
	Sites func() (sdr.Status, bool)
	// Page is what browsers get at "/". Without one they get the check /primary, as all
	// others do there.
	Page http.Handler
	// Logger has a line for each order: who, from where, what, and what came of it.
	// Silent when nil.
	Logger *zap.Logger
}

// Client is a person or a program that may use the API. It is known by its token or by
// its certificate.
type Client struct {
	// Name stands in the records of the client's orders.
	Name string
	// Token is sent as "Authorization: Bearer TOKEN": 16 visible characters or more.
	Token Secret
	// Certificate is the common name, or a DNS name, of the client's TLS certificate. The
	// server must demand or accept certificates, and check them: see [crypto/tls.Config].
	Certificate string
	// ReadOnly clients give no orders.
	ReadOnly bool
	// Member clients are the managers of the cluster's other members, and nobody else. They
	// ask for pledges (see [AskMembers] and ha.Settings.FailSafe), and may do nothing else.
	Member bool
	// PledgeKey is the secret that a Member client signs with; see [Members.SignedWith]. The
	// default is Token. Set it if an older release has sent Token without TLS.
	PledgeKey Secret
}

// Secret is text that prints as stars.
type Secret string

// String gives stars, and nothing for no secret.
func (s Secret) String() string {
	if s == "" {
		return ""
	}
	return "***"
}

// GoString gives stars.
func (s Secret) GoString() string { return strconv.Quote(s.String()) }

// MarshalText gives stars.
func (s Secret) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// minToken is how long a token is at least: nobody guesses 16 random characters.
const minToken = 16

// ErrConfig is wrapped by the error of a configuration that does not hold together. The
// error lists all violations.
var ErrConfig = errors.New("httpapi: invalid configuration")

// Validate returns all violations at once, joined, or nil.
func (c *Config) Validate() error {
	var errs []error
	bad := func(wrong bool, format string, args ...any) {
		if wrong {
			errs = append(errs, fmt.Errorf(format, args...))
		}
	}
	bad(c.Node == nil && c.Store == nil, "Node, Store: both are missing")
	names, tokens, certificates := map[string]int{}, map[Secret]int{}, map[string]int{}
	for i, client := range c.Clients {
		where := fmt.Sprintf("Clients[%d]", i)
		bad(client.Name == "", "%s.Name: missing", where)
		bad(len(client.Name) > 63 || strings.ContainsFunc(client.Name, unicode.IsControl), "%s.Name %q: want at most 63 bytes without control characters", where, client.Name)
		bad(client.Token == "" && client.Certificate == "", "%s: neither Token nor Certificate", where)
		bad(client.Token != "" && !validToken(client.Token), "%s.Token: want %d visible ASCII characters or more", where, minToken)
		same := func(of int, found bool, field string) {
			bad(found, "%s.%s: the same as that of Clients[%d]", where, field, of)
		}
		of, found := names[client.Name]
		same(of, found && client.Name != "", "Name")
		of, found = tokens[client.Token]
		same(of, found && client.Token != "", "Token")
		of, found = certificates[client.Certificate]
		same(of, found && client.Certificate != "", "Certificate")
		names[client.Name], tokens[client.Token], certificates[client.Certificate] = i, i, i
	}
	for i, host := range c.Hosts {
		bad(host == "" || strings.ContainsAny(host, ":/ *"), "Hosts[%d] %q: want a name without port", i, host)
	}
	bad(c.OrderWait < 0, "OrderWait %v: negative", c.OrderWait)
	if len(errs) == 0 {
		return nil
	}
	return fmt.Errorf("%w: %w", ErrConfig, errors.Join(errs...))
}

func validToken(t Secret) bool {
	return len(t) >= minToken && !strings.ContainsFunc(string(t), func(r rune) bool { return r <= ' ' || r > '~' })
}
