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

// greetingWait is how long detection waits for a server to send a greeting. A MySQL server that
// takes longer is still detected, after the other drivers have failed.
const greetingWait = 150 * time.Millisecond

// greets reports whether servers of this kind send the first message of a connection.
func (k Kind) greets() bool { return k == MySQL || k == MariaDB }

type greetingKey struct{}

var errNoDatabase = errors.New("the service on this port is not a supported database")

// detect probes a server of unknown kind. MySQL blocks a host after failed handshakes, so the
// drivers are tried in an order that avoids such failures. The MySQL driver goes first, because it
// sends nothing until it receives a greeting. The openGauss driver goes next, because it can also
// log in to PostgreSQL.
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
	// denied holds the openGauss driver's login error. The PostgreSQL driver is still tried,
	// because it may have different credentials.
	var denied error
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
		// The server responded to the other drivers, so a timeout in the MySQL driver only means
		// that the server is not MySQL.
		if d == listener && FailureOf(err) == Unreachable {
			break
		}
		if FailureOf(err) != Foreign {
			return m, err
		}
	}
	return Member{}, cmp.Or(denied, error(&ProbeError{Foreign, errNoDatabase}))
}

// awaitGreeting waits for a MySQL greeting and returns an error if none arrives. If the server
// sends a message, awaitGreeting records in ctx whether it was a greeting. The function does
// nothing unless ctx was created by Collector.detect.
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
	// MySQL starts with a short packet that has sequence number 0 and contains the protocol version
	// or an error. PostgreSQL normally waits for the client, and sends a message first only to
	// report that it cannot fork.
	switch {
	case err != nil:
	case head[2] == 0 && head[3] == 0 && (head[4] == 10 || head[4] == 0xff):
		greeted.Store(true)
	default:
		err = errNoDatabase
		if head[0] != 'E' {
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
