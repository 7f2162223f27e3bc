// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"bufio"
	"context"
	"errors"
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

// detect probes a server of unknown kind. The order of the drivers avoids failed handshakes, for
// which MySQL blocks a host: MySQL's driver only listens at first, and openGauss's driver can also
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
		var greeted atomic.Bool
		m, err := listener.Probe(context.WithValue(ctx, greetingKey{}, &greeted), address)
		if err == nil || (greeted.Load() && FailureOf(err) != Foreign) {
			return m, err
		}
		drivers = append(drivers, listener)
	}
	for _, d := range drivers {
		m, err := d.Probe(ctx, address)
		// A driver that times out after others got an answer is talking to the wrong kind of server.
		if d == listener && FailureOf(err) == Unreachable {
			break
		}
		if FailureOf(err) != Foreign {
			return m, err
		}
	}
	return Member{}, &ProbeError{Foreign, errors.New("the service on this port is not a supported database")}
}

// awaitGreeting fails unless the server speaks first, if the context comes from detect.
func awaitGreeting(ctx context.Context, conn net.Conn) (net.Conn, error) {
	greeted, ok := ctx.Value(greetingKey{}).(*atomic.Bool)
	if !ok {
		return conn, nil
	}
	reader := bufio.NewReaderSize(conn, 16)
	err := conn.SetReadDeadline(time.Now().Add(greetingWait))
	if err == nil {
		_, err = reader.Peek(1)
	}
	if err = errors.Join(err, conn.SetReadDeadline(time.Time{})); err != nil {
		return nil, &ProbeError{Foreign, errors.Join(err, conn.Close())}
	}
	greeted.Store(true)
	return &peekedConn{conn, reader}, nil
}

type peekedConn struct {
	net.Conn
	reader *bufio.Reader
}

func (c *peekedConn) Read(p []byte) (int, error) { return c.reader.Read(p) }
