// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"bufio"
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/datadir"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/hadrkey"
)

// heartbeat is the interval between heartbeats on a channel. The real server uses a separate
// connection for them.
func (s *Server) heartbeat() time.Duration {
	return s.cfg.duration("datanode_heartbeat_interval", time.Second)
}

// sender serves one standby, or one gs_ctl build.
type sender struct {
	s       *Server
	conn    net.Conn
	id      int64 // the sender's ID as shown in SQL views
	thread  int64 // the thread ID as shown by gs_ctl
	began   time.Time
	writing sync.Mutex
	// reloaded is signaled after a configuration reload.
	reloaded chan struct{}

	// Guarded by s.mu.
	name      string
	cascade   bool
	state     opengauss.SenderState
	sent      uint64
	ack       Ack
	cancelled bool      // a request to step down was withdrawn
	whole     time.Time // when the standby was last fully caught up
	catchup   [2]time.Time
}

func (snd *sender) send(kind byte, v any) error {
	snd.writing.Lock()
	defer snd.writing.Unlock()
	if err := snd.conn.SetWriteDeadline(time.Now().Add(snd.s.cfg.duration("wal_sender_timeout", 6*time.Second))); err != nil {
		return err
	}
	err := WriteFrame(snd.conn, kind, v)
	if err != nil {
		snd.conn.Close()
	}
	return err
}

// replicate serves a replication connection after its startup packet.
func (s *Server) replicate(conn net.Conn) {
	id := s.newID()
	snd := &sender{
		s:        s,
		conn:     conn,
		id:       140000000000000 + int64(id),
		thread:   int64(id) + 10000,
		began:    s.now(),
		state:    opengauss.SenderBackup,
		reloaded: make(chan struct{}, 1),
	}
	rd := bufio.NewReader(conn)
	s.mu.Lock()
	role := s.mu.role
	closing := s.mu.closing || role.Err() != nil
	if !closing {
		s.mu.senders[snd] = true
		s.roleTasks.Add(1)
	}
	s.mu.Unlock()
	if closing {
		return
	}
	defer s.roleTasks.Done()
	defer func() {
		s.mu.Lock()
		delete(s.mu.senders, snd)
		s.changedLocked()
		s.mu.Unlock()
		s.resync()
	}()
	for {
		kind, body, err := ReadFrame(rd)
		if err != nil {
			return
		}
		if kind == FrameHello {
			var h Hello
			if json.Unmarshal(body, &h) == nil {
				snd.feed(role, rd, h)
			}
			return
		}
		if err := snd.answer(kind, body); err != nil {
			return
		}
	}
}

func (s *Server) identity() Identity {
	hba, err := os.ReadFile(s.dir.Path(datadir.HBAFile))
	if err != nil {
		s.out.printf("%v", err)
	}
	secure := map[string][]byte{}
	for _, name := range []string{"version.cfg", ".cluster_user_record", hadrkey.CipherFile, hadrkey.RandFile} {
		if b, err := os.ReadFile(s.dir.Path("gs_secure_files/" + name)); err == nil {
			secure[name] = b
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return Identity{HBA: string(hba), Secure: secure, SystemID: s.systemID, Name: s.cfg.text("pgxc_node_name"), Role: s.mu.mode.String(), Term: s.mu.term,
		Version: s.cfg.release.Version, Flush: s.log.Flushed(), DCF: s.dcf != nil, Control: s.control.String()}
}

// answer serves the requests of gs_ctl build.
func (snd *sender) answer(kind byte, body []byte) error {
	s := snd.s
	var p Position
	if len(body) > 0 {
		if err := json.Unmarshal(body, &p); err != nil {
			return err
		}
	}
	switch kind {
	case FrameMark:
		m, i, ok := s.log.At(p.LSN)
		return snd.send(FrameMark, Position{LSN: p.LSN, Term: m.Term, Chain: m.Chain, Index: i, Found: ok})
	case FrameFetch:
		return snd.fetch(p.LSN)
	}
	return snd.send(FrameIdentify, s.identity())
}

func (snd *sender) fetch(from uint64) error {
	s := snd.s
	if s.dcf != nil && s.dcf.info() == "" {
		return snd.send(FrameRefused, Refusal{Text: "FATAL:  Enable DCF and get min applied index from dcf failed!\n"})
	}
	to := s.log.Flushed()
	for from < to {
		b, next, err := s.log.Read(from, to, 1<<20)
		if err != nil {
			return err
		}
		if err := snd.sendLog(from, b); err != nil {
			return err
		}
		from = next
	}
	return snd.send(FrameEnd, Position{LSN: from})
}

func (snd *sender) sendLog(from uint64, b []byte) error {
	return snd.send(FrameLog, append(binary.BigEndian.AppendUint64(nil, from), b...))
}

// isSlotName imitates ReplicationSlotValidateName. A standby creates a slot with its own name.
func isSlotName(name string) bool {
	return len(name) < 64 && strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789_?.-") == ""
}

// refuse returns why a standby cannot be served, or RebuildNone if it can.
func (s *Server) refuse(h Hello) Refusal {
	s.mu.Lock()
	mode := s.mu.mode
	ph := s.mu.phase
	term := s.mu.term
	s.mu.Unlock()
	wants := opengauss.ModePrimary
	if h.Cascade {
		wants = opengauss.ModeStandby
	}
	m, _, found := s.log.At(h.At.LSN)
	switch {
	case term < h.At.Term: // the real standby makes this check itself, and records no reason
		return Refusal{opengauss.RebuildMode, fmt.Sprintf("remote term smaller than local. remote term[%d], local term[%d]", term, h.At.Term)}
	case !isSlotName(h.Name):
		return Refusal{opengauss.RebuildConnect, fmt.Sprintf("replication slot name %q contains invalid character", h.Name)}
	case strings.HasPrefix(h.Name, hadrPrefix) && s.refuseMain(h) != nil:
		return Refusal{opengauss.RebuildConnect, "the login was refused"}
	case mode != wants && !(mode == opengauss.ModeNormal && !h.Cascade) || ph != steady || s.dcf != nil:
		return Refusal{opengauss.RebuildMode, "mode not matched"}
	case h.SystemID != s.systemID:
		return Refusal{opengauss.RebuildSystemID, "database system identifier differs"}
	case h.At.LSN > s.log.Flushed() || !found || m.Chain != h.At.Chain:
		return Refusal{opengauss.RebuildWAL, "standby's log has diverged or is ahead"}
	}
	return Refusal{}
}

// feed streams WAL to a standby until the connection closes or this server's role changes.
func (snd *sender) feed(role context.Context, rd *bufio.Reader, h Hello) {
	s := snd.s
	if r := s.refuse(h); r.Reason != opengauss.RebuildNone {
		_ = snd.send(FrameRefused, r) // if this fails, the standby still sees the connection close
		return
	}
	if snd.send(FrameOK, s.identity()) != nil {
		return
	}
	s.mu.Lock()
	snd.name = h.Name
	snd.cascade = h.Cascade
	snd.state = opengauss.SenderCatchup
	snd.sent = h.At.LSN
	snd.ack = Ack{h.At.LSN, h.At.LSN, h.At.LSN, h.At.LSN, opengauss.StateCatchup, false}
	snd.catchup[0] = s.now()
	s.changedLocked()
	s.mu.Unlock()
	s.out.printf("standby %q is being fed from %X", h.Name, h.At.LSN)
	ctx, cancel := context.WithCancel(role)
	defer cancel()
	var helpers sync.WaitGroup
	helpers.Go(func() {
		defer cancel()
		snd.hear(rd)
	})
	helpers.Go(func() { snd.shareConf(ctx) })
	snd.stream(ctx)
	cancel()
	snd.conn.Close()
	helpers.Wait()
}

// stream sends flushed WAL and heartbeats.
func (snd *sender) stream(ctx context.Context) {
	s := snd.s
	from := snd.sent
	tick := time.NewTicker(s.heartbeat())
	defer tick.Stop()
	for {
		changed := s.log.Changed()
		if to := s.log.Flushed(); from < to {
			b, next, err := s.log.Read(from, to, 1<<20)
			if err != nil || snd.sendLog(from, b) != nil {
				return
			}
			from = next
			s.mu.Lock()
			snd.sent = from
			s.mu.Unlock()
			continue
		}
		select {
		case <-changed:
			continue
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		if snd.send(FrameAlive, snd.alive()) != nil {
			return
		}
	}
}

func (snd *sender) alive() Alive {
	s := snd.s
	state, _ := s.dbState()
	s.mu.Lock()
	defer s.mu.Unlock()
	return Alive{Sent: snd.sent, Write: s.log.End().LSN, Flush: s.log.Flushed(), Replay: s.replayAt.Load(),
		Role: s.mu.mode.String(), State: state, Percent: 100}
}

// hear processes the standby's messages.
func (snd *sender) hear(rd *bufio.Reader) {
	s := snd.s
	for {
		if snd.conn.SetReadDeadline(time.Now().Add(s.cfg.duration("wal_sender_timeout", 6*time.Second))) != nil {
			return
		}
		kind, body, err := ReadFrame(rd)
		if err != nil {
			return
		}
		switch kind {
		case FrameAck:
			var a Ack
			if json.Unmarshal(body, &a) != nil {
				return
			}
			snd.heard(a)
			if a.Ask && snd.send(FrameAlive, snd.alive()) != nil {
				return
			}
		case FrameAskConf:
			// A request that arrives while the file is locked gets no response. The standby repeats
			// it when it reconnects.
			if _, err := snd.sendConf(); err != nil {
				return
			}
		case FrameDemand:
			var d Demand
			if json.Unmarshal(body, &d) != nil {
				return
			}
			s.mu.Lock()
			snd.cancelled = false
			s.mu.Unlock()
			s.post(func() { s.stepDown(snd, d.Fast) })
		case FrameBarrier:
			s.mu.Lock()
			s.mu.parting.agreed = true
			s.mu.Unlock()
		case FrameCancel:
			s.mu.Lock()
			snd.cancelled = true
			s.changedLocked()
			s.mu.Unlock()
		}
	}
}

func (snd *sender) heard(a Ack) {
	s := snd.s
	s.mu.Lock()
	snd.ack = a
	if snd.state == opengauss.SenderCatchup && a.Flush >= snd.sent {
		snd.state = opengauss.SenderStreaming
		snd.catchup[1] = s.now()
	}
	if a.Flush >= s.log.Flushed() {
		snd.whole = time.Now()
	}
	s.mu.lag[slotOf(snd.name)] = a.Flush
	s.changedLocked()
	s.mu.Unlock()
	s.resync()
}
