// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/message/enum"
)

// ConnMode restricts the upstreams from which a standby may stream.
type ConnMode int32

// The connection modes, numbered as in the server (knl_instance.h: connection_mode). CM's
// messages number them from 1 instead.
const (
	ConnAny       ConnMode = iota // the standby tries all its channels in turn
	ConnOnly                      // only one upstream; CM calls it lock2
	ConnForbidden                 // no upstream, so the standby's WAL cannot grow; CM calls it lock1
	numConnModes
)

var connModes = [numConnModes]string{"polling_connection", "specify_connection", "prohibit_connection"} // read-only

// String returns the server's name for the mode.
func (m ConnMode) String() string { return enum.Name(m, connModes[:]) }

// ConnLock restricts the upstreams from which a standby may stream. The server stores it in
// disable_conn_file in the data directory and obeys it in every role; when streaming is forbidden,
// it starts no receiver. The lock persists across restarts and promotions, with one caveat: a
// starting server reads the file only after its first receiver has connected. That receiver may
// connect to any channel, but accepts no WAL from a forbidden upstream.
//
// Source: postmaster.cpp (disable_conn, set_disable_conn_mode), walreceiver.cpp (WalReceiverMain,
// RefuseConnect), walreceiverfuncs.cpp (SetWalRcvConninfo).
type ConnLock struct {
	Mode ConnMode
	Host netip.Addr // the only upstream, as in a channel's "remotehost"; host names cannot be used
	Port uint16     // the upstream's HA port, as in a channel's "remoteport"
}

// ConnLockFile is the name of the connection lock file in the data directory.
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

// ParseConnLock parses the content of [ConnLockFile]. If the file has the wrong length, any WAL
// receiver that reads it exits. Errors wrap [ErrFormat].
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
			return ConnLock{}, fmt.Errorf("%w: %s: invalid host %q or port %d", ErrFormat, ConnLockFile, host, port)
		}
		l.Host, l.Port = addr, uint16(port)
	}
	if err := l.check(); err != nil {
		return ConnLock{}, fmt.Errorf("%w: %w", ErrFormat, err)
	}
	return l, nil
}

// MarshalBinary returns the file's content.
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

// ConnLockState is the result of read_disable_conn_file().
type ConnLockState struct {
	ConnLock
	// RedoDone reports that a standby without an upstream has replayed all of its WAL. It is false
	// while the standby is connected.
	RedoDone bool
}

// ConnLock queries the current lock. The server responds only if replconninfo1 starts with
// localhost and localport.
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

// nobody is a special ConnLock value that restricts the standby to a dummy upstream for which no
// channel is configured. A standby with this lock disconnects from every real upstream.
var nobody = ConnLock{Mode: ConnOnly, Host: netip.IPv4Unspecified(), Port: 1} // read-only

// isDeaf reports whether a lock prevents a standby from streaming at all.
func (l ConnLock) isDeaf() bool { return l.Mode == ConnForbidden || l == nobody }

// Lock sets the upstreams from which the standby may stream, and returns when the server has saved
// the lock. A standby that is streaming from another upstream is disconnected.
//
// The server grants a lock that forbids all upstreams only if the standby has no upstream and has
// replayed all of its WAL. A connected standby is therefore disconnected first. If ctx is done
// before the lock is granted, the result is uncertain, and the standby may already be disconnected.
func (c *Client) Lock(ctx context.Context, l ConnLock) error {
	if err := l.check(); err != nil {
		return err
	}
	if l.Mode == ConnForbidden {
		return c.forbid(ctx, func(context.Context) {}, func() bool { return false })
	}
	return c.disableConn(ctx, l)
}

// disableConn requests a lock once.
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

// forbid stops the standby from streaming from any upstream.
//
// A standby without an upstream repeats a cycle: it reports that redo is done, and starts its next
// receiver 50 ms later. "Redo done" is cleared when a receiver connects (xlog.cpp: XLogPageRead;
// walreceiver.cpp: WalReceiverMain). A lock granted while a receiver is starting terminates that
// receiver before it has registered as running, and the server then waits 3 to 5 s before it starts
// another (walreceiverfuncs.cpp: WalRcvInProgress). So forbid requests the lock as soon as it sees
// redo become done. If redo was already done, forbid calls the between function, which returns at a
// moment when no receiver is about to start.
//
// Before redo is done, recovery reads the end of its WAL ten times and sleeps for 100 ms after each
// read (xlog.cpp: ReadRecord). A signal interrupts such a sleep. The wake function sends such a
// signal; if wake fails, the server is made to reload its configuration instead. Two sleeps are
// left uninterrupted, because a signal that arrives once redo is done would shorten the 50 ms.
// Recovery skips the sleeps if it has read nothing new since the last time, and then even the first
// signal may be too late. After disconnecting from a live upstream, forbid therefore also calls the
// between function after a signal. It does not do so if the upstream is dead, because each
// additional receiver that is rejected immediately can delay a promotion (walreceiverfuncs.cpp:
// KillWalRcvWriter).
func (c *Client) forbid(ctx context.Context, between func(context.Context), wake func() bool) error {
	if c.usesExtremeRTO(ctx) {
		return c.forbidExtremeRTO(ctx)
	}
	const (
		interval  = 2 * time.Millisecond
		hangAgain = 100 * time.Millisecond // interval for disconnecting a receiver that has connected in the meantime
		justNow   = 25 * time.Millisecond  // half of the delay before the server starts its next receiver
		wakeAgain = 10 * time.Millisecond
		mostWakes = 8
	)
	wakes := 0
	var hungUp, woken, undone time.Time // undone: when redo was last seen still in progress
	for {
		asked := time.Now()
		s, err := c.ConnLock(ctx)
		switch {
		case err == nil && s.Mode == ConnForbidden:
			return nil
		case err == nil && !s.RedoDone:
			undone = asked
			switch r, err := c.Receiver(ctx); {
			case err != nil: // retried in the next iteration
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
					return fmt.Errorf("opengauss: cannot wake up recovery: %w", err)
				}
			}
		default: // a server without channels does not report its lock
			if time.Since(undone) > justNow || !hungUp.IsZero() && woken.After(undone) {
				between(ctx)
			}
			undone = time.Time{}
			if err := c.disableConn(ctx, ConnLock{Mode: ConnForbidden}); err == nil || ctx.Err() != nil || !isNotRedone(err) {
				return err
			}
		}
		if !wait.For(ctx, interval) {
			return ended(ctx, "the server to replay the WAL that it has received")
		}
	}
}

// isNotRedone reports whether the server asks the caller to retry (postmaster.cpp: disable_conn).
func isNotRedone(err error) bool {
	var answer *pgconn.PgError
	return errors.As(err, &answer) && strings.Contains(answer.Message, "could not add lock when DN is not redo all xlog")
}

// writeLock writes the connection lock of a stopped server.
func writeLock(dir *gsdata.Dir, l ConnLock) error {
	b, err := l.MarshalBinary()
	if err != nil {
		return err
	}
	return dir.Write(dir.Path(ConnLockFile), b)
}

// readLock reads the connection lock. Without the file, the server may stream from any upstream.
func readLock(dir *gsdata.Dir) (ConnLock, error) {
	b, err := dir.Read(ConnLockFile)
	if errors.Is(err, fs.ErrNotExist) {
		return ConnLock{}, nil
	}
	if err != nil {
		return ConnLock{}, err
	}
	return ParseConnLock(b)
}
