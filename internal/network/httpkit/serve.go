// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpkit

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"sync"
	"time"

	"go.uber.org/zap"
)

// Limits of Serve. The server shares its file descriptors with database connections, so slow or
// numerous clients must not be able to exhaust them.
const (
	MaxConnections  = 1024 // concurrent connections
	MaxPerAddress   = 128  // concurrent connections from one address
	HeaderTimeout   = 5 * time.Second
	BodyTimeout     = 15 * time.Second // timeout for reading a request body
	WriteTimeout    = 15 * time.Second // timeout for writing a response or a stream event
	idleTimeout     = 2 * time.Minute
	MaxHeaderBytes  = 16 << 10
	shutdownTimeout = 2 * time.Second // grace period for requests in progress at shutdown
)

// Serve serves HTTP on l until ctx is canceled or the listener fails, and then closes the listener.
// It uses TLS if a TLS configuration is given. On cancellation, requests in progress get two
// seconds to finish, and streams end immediately.
func Serve(ctx context.Context, h http.Handler, l net.Listener, secure *tls.Config, log *zap.Logger) error {
	errorLog, err := zap.NewStdLogAt(log, zap.DebugLevel) // reports clients that disconnect early
	if err != nil {
		return err
	}
	server := &http.Server{
		Handler: h, ReadHeaderTimeout: HeaderTimeout, IdleTimeout: idleTimeout, MaxHeaderBytes: MaxHeaderBytes,
		BaseContext: func(net.Listener) context.Context { return ctx }, ErrorLog: errorLog, TLSConfig: secure,
		DisableGeneralOptionsHandler: true, // the default handler would answer "OPTIONS *" with 200 on any member
	}
	failed := make(chan error, 1)
	go func() {
		if few := (&limited{Listener: l, from: map[string]int{}}); secure != nil {
			failed <- server.ServeTLS(few, "", "")
		} else {
			failed <- server.Serve(few)
		}
	}()
	select {
	case err := <-failed:
		return errors.Join(err, server.Close())
	case <-ctx.Done():
	}
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownTimeout)
	defer cancel()
	if err = server.Shutdown(last); err != nil {
		err = server.Close()
	}
	if ended := <-failed; !errors.Is(ended, http.ErrServerClosed) {
		err = errors.Join(err, ended)
	}
	return err
}

// VerifiesClients reports whether a server with this configuration verifies client certificates.
func VerifiesClients(secure *tls.Config) bool {
	return secure != nil && secure.ClientAuth >= tls.VerifyClientCertIfGiven
}

// limited is a listener that immediately closes connections beyond the limits.
type limited struct {
	net.Listener
	mu   sync.Mutex
	all  int
	from map[string]int
}

// Accept returns the next connection within the limits.
func (l *limited) Accept() (net.Conn, error) {
	for {
		c, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		host, _, err := net.SplitHostPort(c.RemoteAddr().String())
		if err != nil {
			host = "" // a Unix socket has no addresses
		}
		if l.take(host) {
			return &counted{Conn: c, end: sync.OnceFunc(func() { l.give(host) })}, nil
		}
		_ = c.Close() // nothing was sent on it yet
	}
}

func (l *limited) take(host string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.all >= MaxConnections || host != "" && l.from[host] >= MaxPerAddress {
		return false
	}
	l.all++
	l.from[host]++
	return true
}

func (l *limited) give(host string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all--
	l.from[host]--
	if l.from[host] == 0 {
		delete(l.from, host)
	}
}

// counted is a connection that counts against the connection limits until it is closed.
type counted struct {
	net.Conn
	end func()
}

// Close closes the connection.
func (c *counted) Close() error {
	defer c.end()
	return c.Conn.Close()
}
