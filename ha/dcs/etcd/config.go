// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"

	"github.com/gausskit/gausskit/internal/network/deadlink"
	"github.com/gausskit/gausskit/internal/network/hostcache"
)

// DefaultDialTimeout is used when [Config].DialTimeout is zero.
const DefaultDialTimeout = 5 * time.Second

// Secret is a string that prints as "***" with every verb and in JSON. Convert it to string to use
// it.
type Secret string

// masked is printed in place of a secret.
const masked = "***"

// Format prints "***", or nothing when the secret is empty.
func (s Secret) Format(f fmt.State, _ rune) {
	text, err := s.MarshalText()
	if err == nil {
		_, _ = f.Write(text) // fmt does not report write errors
	}
}

// MarshalText returns "***", or nothing if the secret is empty.
func (s Secret) MarshalText() ([]byte, error) {
	if s == "" {
		return nil, nil
	}
	return []byte(masked), nil
}

// Config holds the connection settings for etcd.
type Config struct {
	// Endpoints are the client addresses of the etcd members, each "host:port" or an http or https
	// URL. All must use the same scheme. Required.
	Endpoints []string
	// TLS configures server verification and, optionally, a client certificate. With https
	// endpoints, nil uses the system's certificate authorities. If its ServerName is set, all
	// servers must present that name.
	TLS *tls.Config
	// ReloadTLS, if set together with TLS, is called for each new connection, so that renewed
	// certificates and authorities take effect. When it fails, the last good value is used.
	ReloadTLS func() (*tls.Config, error) `json:"-"`
	// User and Password are the credentials for etcd authentication. Set both or neither.
	User     string
	Password Secret
	// ReloadPassword, if set, is called for each login, so that a changed password takes
	// effect. When it fails, the last good value is used.
	ReloadPassword func() (Secret, error) `json:"-"`
	// DialTimeout bounds Open and each attempt to connect; zero means
	// DefaultDialTimeout.
	DialTimeout time.Duration
	// Dialer opens the connections to the endpoints; nil uses TCP, and the last known addresses of a
	// host while the name service fails.
	Dialer func(ctx context.Context, address string) (net.Conn, error) `json:"-"`
	// Prefix is prepended to every key, so that several stores can share one etcd. A trailing slash
	// is added if it is missing, so that "/c1" and "/c10" do not overlap. If it is empty, keys are
	// used unchanged.
	Prefix string
	// Scope tells [Open] which key prefix to use for its permission check. It is relative to Prefix.
	// For example, use "orders/" for a user that may access only that cluster. If Scope is empty, Open
	// checks access directly below Prefix.
	Scope string
	// Logger receives the client library's messages, and a warning if a server is too old. Each
	// message is logged at most once per minute, and those caused by a clean shutdown are dropped.
	// Nil disables logging.
	Logger *zap.Logger
}

// Validate returns an error that lists every invalid field. The error matches dcs.ErrInvalid.
func (c Config) Validate() error {
	var problems []error
	add := func(format string, args ...any) { problems = append(problems, fmt.Errorf(format, args...)) }
	if len(c.Endpoints) == 0 {
		add("Endpoints: at least one address is required")
	}
	schemes := map[string]string{}
	for i, e := range c.Endpoints {
		scheme, err := checkEndpoint(e)
		switch {
		case err != nil:
			add("Endpoints[%d]: %w", i, err)
			continue
		case slices.Contains(c.Endpoints[:i], e):
			add("Endpoints[%d]: %q is listed twice", i, e)
		case scheme == "http" && c.TLS != nil:
			add("Endpoints[%d]: %q would ignore the TLS settings: use https", i, e)
		}
		schemes[scheme] = e
	}
	if len(schemes) > 1 {
		add("Endpoints: http, https and addresses without a scheme cannot be mixed")
	}
	if (c.User == "") != (c.Password == "") {
		add("User and Password: set both or neither")
	}
	if c.DialTimeout < 0 {
		add("DialTimeout: %v is negative", c.DialTimeout)
	}
	if strings.TrimSpace(c.Prefix) != c.Prefix || strings.ContainsRune(c.Prefix, 0) {
		add("Prefix: %q has leading or trailing whitespace, or a NUL byte", c.Prefix)
	}
	if len(problems) == 0 {
		return nil
	}
	return &configError{fmt.Errorf("etcd: config: %w", errors.Join(problems...))}
}

// checkEndpoint returns the scheme of a valid endpoint.
func checkEndpoint(endpoint string) (string, error) {
	hostport, scheme := endpoint, ""
	if strings.Contains(endpoint, "://") {
		u, err := url.Parse(endpoint)
		switch {
		case err != nil:
			return "", errors.New("not a URL") // the error from package url would reveal any password in the endpoint
		case u.Scheme != "http" && u.Scheme != "https":
			return "", fmt.Errorf("scheme %q: want http or https", u.Scheme)
		case u.User != nil:
			return "", fmt.Errorf("the address of %q contains a user name: set the User and Password fields instead", u.Host)
		case u.Path != "" && u.Path != "/" || u.RawQuery != "" || u.Fragment != "":
			return "", fmt.Errorf("%q: want scheme, host and port only", endpoint)
		}
		hostport, scheme = u.Host, u.Scheme
	}
	host, port, err := net.SplitHostPort(hostport)
	if err != nil || host == "" {
		return "", fmt.Errorf("%q: want host:port", endpoint)
	}
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
		return "", fmt.Errorf("%q: port %q: want 1 to 65535", endpoint, port)
	}
	return scheme, nil
}

// Open connects to etcd and performs one read, so that a wrong address, certificate, user or
// password is detected immediately. An unreachable etcd is reported after DialTimeout. The store
// owns the connection, and Close closes it.
//
// Open suits operator tools. A database manager should use [Dial] instead. Open fails while etcd is
// unreachable, so a manager that restarted during an outage would never reach ha.Start, and its
// server would go unmonitored.
func Open(ctx context.Context, cfg Config) (*Store, error) {
	s, err := cfg.connect(&hostcache.Cache{Connect: deadlink.Dial})
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(cfg.DialTimeout, DefaultDialTimeout))
	defer cancel()
	if err := s.check(ctx, cfg.Scope); err != nil {
		return nil, fmt.Errorf("etcd: open %s: %w", strings.Join(cfg.Endpoints, ", "), errors.Join(err, s.Close()))
	}
	s.warnIfOld(ctx, cfg.Logger)
	return s, nil
}

// check retries a read until it succeeds or fails permanently. It does not wait for a connection
// inside gRPC, which would hide the reason for a connection failure.
func (s *Store) check(ctx context.Context, scope string) error {
	var last error
	for pauses := newBackoff(); ; {
		_, err := s.kv.Range(clientv3.WithRequireLeader(ctx), s.rangeOf(scope+"open/"))
		if err == nil {
			return nil
		}
		if last == nil || code(err) != codes.DeadlineExceeded {
			last = err
		}
		if c := classify(err); c == denied || c == invalid || !pause(ctx, pauses) {
			return (&callError{err: last}).explain(ctx, "open")
		}
	}
}

// client converts the configuration for the client library. It uses a short reconnect backoff,
// because gRPC's default grows to two minutes, which would prolong every outage.
func (c Config) client(life context.Context, secure func() *tls.Config) clientv3.Config {
	logger := c.Logger
	if logger == nil {
		logger = zap.NewNop()
	}
	options := []grpc.DialOption{grpc.WithConnectParams(grpc.ConnectParams{
		Backoff:           backoff.Config{BaseDelay: 100 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: 500 * time.Millisecond},
		MinConnectTimeout: c.DialTimeout,
	})}
	// With a dynamic window, gRPC sends a ping after each response to estimate the bandwidth, which wakes
	// an idle member once more.
	const window = 4 << 20
	options = append(options, grpc.WithStaticStreamWindowSize(window), grpc.WithStaticConnWindowSize(window))
	if c.TLS != nil && c.TLS.ServerName != "" {
		// Without this option, gRPC would use each endpoint's host instead of ServerName.
		options = append(options, grpc.WithAuthority(c.TLS.ServerName))
	}
	if c.TLS != nil && c.ReloadTLS != nil {
		options = append(options, grpc.WithTransportCredentials(&reloadingTLS{credentials.NewTLS(c.TLS), secure}))
	}
	if c.Dialer != nil {
		options = append(options, grpc.WithContextDialer(c.Dialer))
	}
	return clientv3.Config{
		Context:     life,
		TLS:         c.TLS,
		DialTimeout: c.DialTimeout,
		Logger:      quieted(life, logger),
		// Ten seconds is the shortest keepalive interval that gRPC allows. The keepalive timeout also
		// limits how long sent TCP data may remain unacknowledged.
		DialKeepAliveTime:    10 * time.Second,
		DialKeepAliveTimeout: 2 * time.Second,
		MaxCallRecvMsgSize:   math.MaxInt32,
		MaxUnaryRetries:      1, // retries are handled by Store.do and loginConn
		DialOptions:          options,
	}
}

// closerFunc adapts a function to io.Closer.
type closerFunc func() error

var _ io.Closer = closerFunc(nil)

// Close calls the function.
func (f closerFunc) Close() error { return f() }
