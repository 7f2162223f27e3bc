// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/internal/enum"
)

// ConnMode says from whom a standby may receive.
type ConnMode int32

// The modes, with the server's numbers (knl_instance.h: connection_mode). CM's
// messages count from 1.
const (
	ConnAny       ConnMode = iota // tries all its channels in turn
	ConnOnly                      // one upstream alone; CM calls it lock2
	ConnForbidden                 // nobody: its WAL cannot grow any more; CM calls it lock1
	numConnModes
)

var connModes = [numConnModes]string{"polling_connection", "specify_connection", "prohibit_connection"} // read-only

// String gives the server's word.
func (m ConnMode) String() string { return enum.Name(m, connModes[:]) }

// ConnLock is whom a standby may receive from. The server keeps it in
// disable_conn_file in the data directory and obeys it in whatever role it is:
// forbidden means that no receiver is started. What is locked stays so across
// restarts and promotions, with one reservation: a server that starts reads the
// file only when its first receiver has connected. That one can have gone to any
// channel; it takes no WAL from whom it may not.
//
// Source: postmaster.cpp (disable_conn, set_disable_conn_mode), walreceiver.cpp
// (WalReceiverMain, RefuseConnect), walreceiverfuncs.cpp (SetWalRcvConninfo).
type ConnLock struct {
	Mode ConnMode
	Host netip.Addr // of the only upstream, as "remotehost" of a channel has it; host names cannot be used
	Port uint16     // its HA port, as "remoteport" of a channel has it
}

// ConnLockFile is the name of the file in the data directory.
const ConnLockFile = "disable_conn_file"

// The layout of the file: int32 mode, char[64] host, int32 port.
const (
	connLockSize = 72
	connLockHost = 4
	connLockPort = 68
)

func (l ConnLock) check() error {
	switch {
	case l.Mode < 0 || l.Mode >= numConnModes:
		return fmt.Errorf("opengauss: connection lock: mode %d: want 0 to 2", int32(l.Mode))
	case l.Mode == ConnOnly && (!l.Host.IsValid() || l.Port == 0):
		return fmt.Errorf("opengauss: connection lock: host %v port %d: want an IP address and a port", l.Host, l.Port)
	}
	return nil
}

// ParseConnLock reads the bytes of the file. A file of another length ends each
// receiver that reads it. Errors wrap [ErrFormat].
func ParseConnLock(b []byte) (ConnLock, error) {
	if len(b) != connLockSize {
		return ConnLock{}, fmt.Errorf("%w: %s: %d bytes, want %d", ErrFormat, ConnLockFile, len(b), connLockSize)
	}
	l := ConnLock{Mode: ConnMode(int32(binary.LittleEndian.Uint32(b)))}
	if l.Mode == ConnOnly {
		host, _, _ := strings.Cut(string(b[connLockHost:connLockPort]), "\x00")
		addr, err := netip.ParseAddr(host)
		port := binary.LittleEndian.Uint32(b[connLockPort:])
		if err != nil || addr.Zone() != "" || port > 65535 {
			return ConnLock{}, fmt.Errorf("%w: %s: host %q port %d", ErrFormat, ConnLockFile, host, port)
		}
		l.Host, l.Port = addr, uint16(port)
	}
	if err := l.check(); err != nil {
		return ConnLock{}, fmt.Errorf("%w: %w", ErrFormat, err)
	}
	return l, nil
}

// MarshalBinary gives the file's bytes.
func (l ConnLock) MarshalBinary() ([]byte, error) {
	if err := l.check(); err != nil {
		return nil, err
	}
	b := make([]byte, connLockSize)
	binary.LittleEndian.PutUint32(b, uint32(l.Mode))
	if l.Mode == ConnOnly {
		copy(b[connLockHost:connLockPort-1], l.Host.WithZone("").String()) // the server strips zones, too
		binary.LittleEndian.PutUint32(b[connLockPort:], uint32(l.Port))
	}
	return b, nil
}

// ConnLockState is what read_disable_conn_file() gives.
type ConnLockState struct {
	ConnLock
	// RedoDone says that a standby without upstream has applied all WAL that it
	// has; false while it is connected.
	RedoDone bool
}

// ConnLock asks for the lock in force. The server answers only when
// replconninfo1 begins with localhost and localport.
func (c *Client) ConnLock(ctx context.Context) (ConnLockState, error) {
	row, err := c.one(ctx, "SELECT * FROM read_disable_conn_file()")
	if err != nil {
		return ConnLockState{}, err
	}
	return readConnLock(row)
}

func readConnLock(row Row) (ConnLockState, error) {
	bad := func(name string) error {
		return fmt.Errorf("%w: read_disable_conn_file: %s %q", ErrFormat, name, row.Field(name))
	}
	var s ConnLockState
	mode := row.Field("disconn_mode")
	for s.Mode = 0; s.Mode < numConnModes && connModes[s.Mode] != mode; s.Mode++ {
		continue
	}
	if s.Mode == numConnModes {
		return ConnLockState{}, bad("disconn_mode")
	}
	if s.Mode == ConnOnly {
		addr, err := netip.ParseAddr(row.Field("disconn_host"))
		if err != nil {
			return ConnLockState{}, bad("disconn_host")
		}
		port, err := strconv.ParseUint(row.Field("disconn_port"), 10, 16)
		if err != nil {
			return ConnLockState{}, bad("disconn_port")
		}
		s.Host, s.Port = addr, uint16(port)
	}
	switch row.Field("redo_finished") {
	case "true":
		s.RedoDone = true
	case "false":
	default:
		return ConnLockState{}, bad("redo_finished")
	}
	return s, nil
}

// nobody is an upstream that no channel has. A standby that may receive from it
// alone hangs up on any other.
var nobody = ConnLock{Mode: ConnOnly, Host: netip.IPv4Unspecified(), Port: 1} // read-only

// isDeaf reports whether a lock lets a standby receive from nobody.
func (l ConnLock) isDeaf() bool { return l.Mode == ConnForbidden || l == nobody }

// Lock says whom the standby may receive from, and returns when the server has
// written it down. A standby that receives from somebody else is disconnected.
//
// To forbid all is granted only to a standby without upstream that has applied
// what it has. So one that has an upstream is made to hang up first; when ctx ends
// before the lock is granted, the result is uncertain, and it can be that the standby
// receives from nobody already.
func (c *Client) Lock(ctx context.Context, l ConnLock) error {
	if err := l.check(); err != nil {
		return err
	}
	if l.Mode == ConnForbidden {
		return c.forbid(ctx, func(context.Context) {}, func() bool { return false })
	}
	return c.disableConn(ctx, l)
}

// disableConn asks for a lock once.
func (c *Client) disableConn(ctx context.Context, l ConnLock) error {
	host, port := "", 0
	if l.Mode == ConnOnly {
		host, port = l.Host.WithZone("").String(), int(l.Port)
	}
	_, err := c.rows(ctx, fmt.Sprintf("SELECT disable_conn('%s', '%s', %d)", l.Mode, host, port))
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return uncertain(fmt.Errorf("opengauss: %s: %w", l.Mode, err))
	}
	return fmt.Errorf("opengauss: %s: %w", l.Mode, err)
}

// forbid lets the standby receive from nobody.
//
// A standby that has no upstream says that redo is done, and 50 ms later has its
// next receiver started, again and again. "Redo done" is taken back when one has
// connected (xlog.cpp: XLogPageRead; walreceiver.cpp: WalReceiverMain). A lock that
// is granted while a receiver starts ends that one before it has noted that it
// runs, and the server waits for it for 3 to 5 s before it starts another
// (walreceiverfuncs.cpp: WalRcvInProgress). So the lock is asked for as soon as redo
// is seen to become done; where it was done before, between returns at a moment when
// no receiver is about to start.
//
// Before redo is done, recovery reads the end of its WAL ten times, and sleeps for
// 100 ms after each (xlog.cpp: ReadRecord). A signal ends such a sleep: wake sends one, or
// reports that it cannot, and then the server reads its configuration again. Two are left
// alone: a signal that comes when redo is done would shorten those 50 ms. Recovery that has
// read nothing new since it last did so does not do it again, and then the first signal may
// come too late already. So after hanging up on an upstream that lives, the moment after a
// signal is left to between, too. Where the upstream is dead it is not: each receiver more
// that is turned away at once can hold up a promotion (walreceiverfuncs.cpp: KillWalRcvWriter).
func (c *Client) forbid(ctx context.Context, between func(context.Context), wake func() bool) error {
	const (
		look      = 2 * time.Millisecond
		hangAgain = 100 * time.Millisecond // one that has connected since
		justNow   = 25 * time.Millisecond  // half of the time to the next receiver
		wakeAgain = 10 * time.Millisecond
		mostWakes = 8
	)
	wakes := 0
	var hungUp, woken, undone time.Time // undone: when redo was last seen not to be done
	for {
		asked := time.Now()
		s, err := c.ConnLock(ctx)
		switch {
		case err == nil && s.Mode == ConnForbidden:
			return nil
		case err == nil && !s.RedoDone:
			undone = asked
			switch r, err := c.Receiver(ctx); {
			case err != nil: // it is asked again
			case r != nil && time.Since(hungUp) > hangAgain:
				hungUp, wakes = time.Now(), 0
				if err := c.disableConn(ctx, nobody); err != nil {
					return err
				}
			case r == nil && wakes < mostWakes && time.Since(woken) > wakeAgain:
				wakes++
				woken = time.Now()
				if wake() {
					break
				}
				if _, err := c.rows(ctx, "SELECT pg_reload_conf()"); err != nil && ctx.Err() == nil {
					return fmt.Errorf("opengauss: wake up recovery: %w", err)
				}
			}
		default: // a server without channels does not say
			if time.Since(undone) > justNow || !hungUp.IsZero() && woken.After(undone) {
				between(ctx)
			}
			undone = time.Time{}
			if err := c.disableConn(ctx, ConnLock{Mode: ConnForbidden}); err == nil || ctx.Err() != nil || !isNotRedone(err) {
				return err
			}
		}
		if !pauseFor(ctx, look) {
			return ended(ctx, "the server to replay the WAL that it has received")
		}
	}
}

// isNotRedone reports whether the server wants to be asked again (postmaster.cpp:
// disable_conn).
func isNotRedone(err error) bool {
	var answer *pgconn.PgError
	return errors.As(err, &answer) && strings.Contains(answer.Message, "could not add lock when DN is not redo all xlog")
}
