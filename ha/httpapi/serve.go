// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi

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

// Limits of Serve. A member shares its process, and so its file descriptors, with this
// server: clients that hang, or come in thousands, must not use them up.
const (
	maxConnections  = 1024 // at once
	maxPerAddress   = 128  // of them from one address
	headerLimit     = 5 * time.Second
	bodyLimit       = 15 * time.Second // to send the body of a request
	answerLimit     = 15 * time.Second // to take an answer, or a part of a stream
	idleLimit       = 2 * time.Minute
	maxHeaderBytes  = 16 << 10
	shutdownPatient = 2 * time.Second // for requests under way when the server ends
)

// Serve answers on a listener until ctx ends, or the listener fails, and closes it, with
// TLS unless secure is nil. Requests that are under way when ctx ends get two seconds
// (shutdownPatient), and streams end at once. It does not call Close.
func (h *Handler) Serve(ctx context.Context, l net.Listener, secure *tls.Config) error {
	errorLog, err := zap.NewStdLogAt(h.log, zap.DebugLevel) // of clients that hang up in the middle
	if err != nil {
		return err
	}
	h.checksClients.Store(secure != nil && secure.ClientAuth >= tls.VerifyClientCertIfGiven)
	h.warnOfCertificates(h.checksClients.Load())
	server := &http.Server{
		Handler: h, ReadHeaderTimeout: headerLimit, IdleTimeout: idleLimit, MaxHeaderBytes: maxHeaderBytes,
		BaseContext: func(net.Listener) context.Context { return ctx }, ErrorLog: errorLog, TLSConfig: secure,
		DisableGeneralOptionsHandler: true, // it answers "OPTIONS *" with 200 on any member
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
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownPatient)
	defer cancel()
	if err = server.Shutdown(last); err != nil {
		err = server.Close()
	}
	if ended := <-failed; !errors.Is(ended, http.ErrServerClosed) {
		err = errors.Join(err, ended)
	}
	return err
}

// warnOfCertificates tells of clients that cannot be known. Health checks have to be answered
// all the same.
func (h *Handler) warnOfCertificates(checked bool) {
	for _, c := range h.cfg.Clients {
		if c.Certificate != "" && !checked {
			h.log.Warn("a client is configured with a certificate, but this server does not verify client certificates", zap.String("client", c.Name))
		}
	}
}

// limited is a listener that hangs up at once on connections beyond the limits.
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
		_ = c.Close() // nobody has been told anything yet
	}
}

func (l *limited) take(host string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.all >= maxConnections || host != "" && l.from[host] >= maxPerAddress {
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
	if l.from[host]--; l.from[host] == 0 {
		delete(l.from, host)
	}
}

// counted is a connection that is taken off the count when it is closed.
type counted struct {
	net.Conn
	end func()
}

// Close closes the connection.
func (c *counted) Close() error {
	defer c.end()
	return c.Conn.Close()
}
