// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"bufio"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/replconn"
)

// receiver is a standby's WAL receiver. Its fields are guarded by s.mu.
type receiver struct {
	s       *Server
	cascade bool

	turn     int // position in the rotation of channels
	online   bool
	catchup  bool
	channel  int // the N of the replconninfoN in use, or 0 if none has been used yet
	peer     Identity
	alive    Alive
	conn     net.Conn
	received uint64
}

// try connects over one channel and receives until the connection closes. It returns the reason why
// replication failed, or RebuildNone if the real server would not record a reason.
func (r *receiver) try(ctx context.Context, n int) (opengauss.Rebuild, error) {
	s := r.s
	ch := s.upstreams()[n]
	conn, err := DialReplication(ctx, ch, s.knownAs())
	if err != nil {
		return opengauss.RebuildConnect, err
	}
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()
	defer conn.Close()
	at := s.log.End()
	rd := bufio.NewReaderSize(conn, 1<<16)
	timeout := s.cfg.duration("wal_receiver_timeout", 6*time.Second)
	if err := conn.SetDeadline(time.Now().Add(timeout / 2)); err != nil {
		return opengauss.RebuildConnect, err
	}
	s.mu.Lock()
	term := s.mu.term
	s.mu.Unlock()
	hello := Hello{SystemID: s.systemID, Name: s.knownAs(), Cascade: r.cascade, At: Position{LSN: at.LSN, Term: term, Chain: at.Chain}}
	if ch.IsCrossRegion && !r.cascade {
		if hello.User, hello.Password, err = s.login(); err != nil {
			return opengauss.RebuildNone, err
		}
	}
	if err := WriteFrame(conn, FrameHello, hello); err != nil {
		return opengauss.RebuildConnect, err
	}
	kind, body, err := ReadFrame(rd)
	if err != nil {
		return opengauss.RebuildConnect, err
	}
	if kind == FrameRefused {
		var refusal Refusal
		if err := json.Unmarshal(body, &refusal); err != nil {
			return opengauss.RebuildConnect, err
		}
		if refusal.Reason == opengauss.RebuildMode { // treated like an absent peer
			refusal.Reason = opengauss.RebuildNone
		}
		return refusal.Reason, errors.New(refusal.Text)
	}
	var peer Identity
	if err := json.Unmarshal(body, &peer); err != nil || kind != FrameOK {
		return opengauss.RebuildConnect, fmt.Errorf("frame %q where %q belongs", kind, FrameOK)
	}
	if err := r.mayReceive(ch); err != nil {
		return opengauss.RebuildNone, err
	}
	s.mu.Lock()
	r.online = true
	r.channel = n
	r.peer = peer
	r.conn = conn
	r.received = at.LSN
	r.catchup = at.LSN < peer.Flush
	s.mu.received = at.LSN
	r.alive = Alive{Sent: at.LSN, Write: peer.Flush, Flush: peer.Flush, Replay: peer.Flush, Role: peer.Role, State: opengauss.StateNormal, Percent: 100}
	s.mu.rebuild = opengauss.RebuildNone
	s.mu.term = max(s.mu.term, at.Term)
	s.changedLocked()
	s.mu.Unlock()
	s.save()
	if err = errors.Join(r.ack(conn, false), r.askConf(conn)); err == nil {
		err = r.receive(conn, rd)
	}
	s.mu.Lock()
	r.online = false
	r.conn = nil
	r.catchup = false
	if s.mu.phase == waitPromoting {
		s.mu.phase = steady
	}
	s.changedLocked()
	s.mu.Unlock()
	s.save()
	return opengauss.RebuildConnect, err
}

// ack reports this standby's position, and may request a heartbeat.
func (r *receiver) ack(conn net.Conn, ask bool) error {
	s := r.s
	state, _ := s.dbState()
	return WriteFrame(conn, FrameAck, Ack{s.log.End().LSN, s.log.End().LSN, s.log.Flushed(), s.replayAt.Load(), state, ask})
}

// await waits for a frame. After half of wal_receiver_timeout it requests a heartbeat, and after
// the full timeout it gives up. If channel heartbeats are enabled, it gives up once they have been
// missing for half of the timeout. The real server sends them over a separate connection.
func (r *receiver) await(conn net.Conn, rd *bufio.Reader) error {
	for asked := false; ; asked = true {
		half := r.s.cfg.duration("wal_receiver_timeout", 6*time.Second) / 2
		if err := conn.SetDeadline(time.Now().Add(half)); err != nil {
			return err
		}
		_, err := rd.Peek(1)
		if err == nil {
			return conn.SetDeadline(time.Now().Add(2 * half))
		}
		if !errors.Is(err, os.ErrDeadlineExceeded) || asked || r.s.cfg.heartbeats() {
			return err
		}
		if err := errors.Join(conn.SetDeadline(time.Now().Add(half)), r.ack(conn, true)); err != nil {
			return err
		}
	}
}

func (r *receiver) receive(conn net.Conn, rd *bufio.Reader) error {
	s := r.s
	for {
		if err := r.await(conn, rd); err != nil {
			return err
		}
		kind, body, err := ReadFrame(rd)
		if err != nil {
			return err
		}
		switch kind {
		case FrameLog:
			err = r.take(body)
		case FrameAlive:
			var a Alive
			if err = json.Unmarshal(body, &a); err == nil {
				s.mu.Lock()
				r.alive = a
				s.mu.Unlock()
			}
		case FrameConf:
			r.takeConf(body)
		case FrameBarrier:
			err = r.agree(body)
		case FrameApprove:
			s.post(s.promote)
			// The postmaster stops this receiver when it changes the server's role.
			continue
		case FrameReject:
			s.mu.Lock()
			if s.mu.phase == waitPromoting {
				s.mu.phase = steady
			}
			s.mu.Unlock()
			s.save()
		}
		if err == nil {
			err = r.ack(conn, false)
		}
		if err != nil {
			return err
		}
	}
}

// take writes records to disk and applies them.
func (r *receiver) take(body []byte) error {
	if len(body) < 8 {
		return errors.New("frame of the log is cut short")
	}
	s := r.s
	at := binary.BigEndian.Uint64(body)
	if at != s.log.End().LSN {
		return fmt.Errorf("log from %X where %X belongs", at, s.log.End().LSN)
	}
	records, err := s.log.AppendRaw(body[8:])
	if err != nil {
		return err
	}
	end := s.log.End()
	s.mu.Lock()
	r.received = end.LSN
	r.alive.Sent = max(r.alive.Sent, end.LSN)
	r.alive.Write = max(r.alive.Write, end.LSN)
	r.alive.Flush = max(r.alive.Flush, end.LSN)
	r.alive.Replay = max(r.alive.Replay, end.LSN)
	s.mu.Unlock()
	if err := s.log.Flush(end.LSN); err != nil {
		s.must(err)
		return err
	}
	if err := s.apply(records); err != nil {
		s.must(err)
		return err
	}
	s.mu.Lock()
	s.mu.visible, s.mu.received = max(s.mu.visible, end.LSN), end.LSN
	s.mu.term = max(s.mu.term, end.Term)
	caughtUp := r.catchup && end.LSN >= r.peer.Flush
	if caughtUp {
		r.catchup = false
	}
	s.changedLocked()
	s.mu.Unlock()
	if caughtUp {
		s.save()
	}
	return nil
}

// demand asks the upstream to step down. Like the real server, it does nothing without an upstream.
func (s *Server) demand(mode int32) {
	s.mu.Lock()
	r := s.mu.receiver
	ok := r != nil && r.online && s.mu.phase == steady
	var conn net.Conn
	if ok {
		conn = r.conn
		s.mu.phase = waitPromoting
	}
	s.mu.Unlock()
	if !ok {
		s.out.printf("switchover request dropped: the walreceiver is not online")
		return
	}
	s.save()
	if err := WriteFrame(conn, FrameDemand, Demand{Fast: mode == 3}); err != nil {
		conn.Close()
	}
}

// undemand withdraws the request to step down.
func (s *Server) undemand() {
	s.mu.Lock()
	r := s.mu.receiver
	var conn net.Conn
	if r != nil && s.mu.phase == waitPromoting {
		conn = r.conn
		s.mu.phase = steady
	}
	s.mu.Unlock()
	s.save()
	if conn != nil {
		if err := WriteFrame(conn, FrameCancel, nil); err != nil {
			conn.Close()
		}
	}
}

// DialReplication opens a replication connection to the remote end of a
// channel, from its local address.
func DialReplication(ctx context.Context, ch replconn.ServerChannel, name string) (net.Conn, error) {
	d := net.Dialer{Timeout: 2 * time.Second}
	if from := net.ParseIP(ch.LocalHost); from != nil {
		d.LocalAddr = &net.TCPAddr{IP: from}
	}
	conn, err := d.DialContext(ctx, "tcp", net.JoinHostPort(ch.RemoteHost, strconv.Itoa(int(ch.RemotePort))))
	if err != nil {
		return nil, err
	}
	start := &pgproto3.StartupMessage{ProtocolVersion: 196659, Parameters: map[string]string{"replication": "true", "application_name": name}}
	b, err := start.Encode(nil)
	if err == nil {
		_, err = conn.Write(b)
	}
	if err != nil {
		conn.Close()
		return nil, err
	}
	return conn, nil
}
