// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync/atomic"
	"time"
)

// greetingWait is how long detection waits for a server to speak first. A MySQL server that takes
// longer is still detected, after the other drivers have failed.
const greetingWait = 150 * time.Millisecond

// greets reports whether servers of this kind send the first message of a connection.
func (k Kind) greets() bool { return k == MySQL || k == MariaDB }

type greetingKey struct{}

var errNoDatabase = errors.New("the service on this port is not a supported database")

// detect probes a server of unknown kind. MySQL blocks a host after failed handshakes, so the
// drivers are tried in an order that avoids such failures. MySQL's driver only listens at first,
// and openGauss's driver can also log in to PostgreSQL.
func (c *Collector) detect(ctx context.Context, address string) (Member, error) {
	if len(c.Drivers) == 1 {
		return c.Drivers[0].Probe(ctx, address)
	}
	var drivers []Driver
	var listener Driver
	for _, d := range c.Drivers {
		switch {
		case slices.ContainsFunc(d.Kinds(), Kind.greets):
			listener = d
		case slices.Contains(d.Kinds(), OpenGauss):
			drivers = slices.Insert(drivers, 0, d)
		default:
			drivers = append(drivers, d)
		}
	}
	if listener != nil {
		var greeted atomic.Value
		m, err := listener.Probe(context.WithValue(ctx, greetingKey{}, &greeted), address)
		switch isMySQL, spoke := greeted.Load().(bool); {
		case err == nil, isMySQL:
			return m, err
		case spoke:
			return Member{}, &ProbeError{Foreign, errNoDatabase}
		}
		drivers = append(drivers, listener)
	}
	var denied error // the login error from openGauss's driver; PostgreSQL's may have other credentials
	for _, d := range drivers {
		if d == listener && denied != nil {
			break
		}
		m, err := d.Probe(ctx, address)
		if denied != nil && err != nil {
			if FailureOf(err) == Denied && err.Error() != denied.Error() {
				denied = &ProbeError{Denied, fmt.Errorf("cannot connect as PostgreSQL: %w; or as openGauss: %w", err, denied)}
			}
			break
		}
		if FailureOf(err) == Denied && slices.Contains(d.Kinds(), OpenGauss) {
			denied = err
			continue
		}
		// A driver that times out after others got an answer is talking to the wrong kind of server.
		if d == listener && FailureOf(err) == Unreachable {
			break
		}
		if FailureOf(err) != Foreign {
			return m, err
		}
	}
	return Member{}, cmp.Or(denied, error(&ProbeError{Foreign, errNoDatabase}))
}

// awaitGreeting has an effect only if ctx was created by the detect method. In that case, it fails
// unless the server sends MySQL's greeting. If the server speaks first, awaitGreeting records
// whether the message was such a greeting.
func awaitGreeting(ctx context.Context, conn net.Conn) (net.Conn, error) {
	greeted, ok := ctx.Value(greetingKey{}).(*atomic.Value)
	if !ok {
		return conn, nil
	}
	reader := bufio.NewReaderSize(conn, 16)
	err := conn.SetReadDeadline(time.Now().Add(greetingWait))
	var head []byte
	if err == nil {
		head, err = reader.Peek(5)
	}
	// MySQL sends a short packet with number 0: its protocol version or an error. PostgreSQL waits
	// for the client, unless it cannot fork and sends an error.
	switch {
	case err != nil:
	case head[2] == 0 && head[3] == 0 && (head[4] == 10 || head[4] == 0xff):
		greeted.Store(true)
	default:
		if err = errNoDatabase; head[0] != 'E' {
			greeted.Store(false)
		}
	}
	if err = errors.Join(err, conn.SetReadDeadline(time.Time{})); err != nil {
		return nil, &ProbeError{Foreign, errors.Join(err, conn.Close())}
	}
	return &peekedConn{conn, reader}, nil
}

type peekedConn struct {
	net.Conn
	reader *bufio.Reader
}

func (c *peekedConn) Read(p []byte) (int, error) { return c.reader.Read(p) }
