// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"

	"github.com/gausskit/gausskit/ha/opengauss"
)

// The frames that senders, receivers and gs_ctl build exchange after the startup packet. Each has a
// kind, a length and a body, which is JSON except for the WAL itself.
const (
	FrameIdentify = 'I' // from gs_ctl; answered by Identity
	FrameMark     = 'M' // from gs_ctl: a Position; the reply adds the WAL's chained checksum at that position
	FrameFetch    = 'F' // from gs_ctl: a Position; the reply is a series of FrameLog frames, then FrameEnd
	FrameEnd      = 'E' // Position
	FrameHello    = 'H' // from a standby: Hello; answered by OK or Refused
	FrameOK       = 'O' // Identity
	FrameRefused  = 'X' // Refusal
	FrameAck      = 'A' // Ack
	FrameLog      = 'W' // an 8-byte WAL position followed by WAL records
	FrameAlive    = 'K' // Alive
	FrameDemand   = 'S' // from a standby: asks the upstream to step down
	FrameCancel   = 'C' // from a standby: withdraws a FrameDemand
	FrameApprove  = 'P' // to a standby: promote
	FrameReject   = 'R' // to a standby: the request failed
	FrameAskConf  = 'Q' // from a standby: send the configuration
	FrameConf     = 'G' // to a standby: postgresql.conf
	FrameBarrier  = 'B' // to a main standby: Position of the last record; the standby echoes the frame once it has that record
)

// Identity describes a server.
type Identity struct {
	SystemID uint64
	Name     string
	Role     string
	Term     uint64
	Version  string
	Flush    uint64
	DCF      bool
	Control  string            // output of pg_controldata
	HBA      string            // pg_hba.conf, which a full build copies
	Secure   map[string][]byte `json:",omitempty"` // the contents of gs_secure_files
}

// Position is a position in the WAL.
type Position struct {
	LSN, Term, Chain uint64
	Index            int
	Found            bool
}

// Hello is a standby's first message.
type Hello struct {
	SystemID uint64
	Name     string
	Cascade  bool
	At       Position
	User     string `json:",omitempty"` // login of a main standby
	Password string `json:",omitempty"`
}

// Refusal tells a standby why its replication request was rejected.
type Refusal struct {
	Reason opengauss.Rebuild
	Text   string
}

// Ack reports a standby's position.
type Ack struct {
	Received, Write, Flush, Replay uint64
	State                          opengauss.DBState
	Ask                            bool // requests a heartbeat
}

// Alive reports an upstream's position.
type Alive struct {
	Sent, Write, Flush, Replay uint64
	Role                       string
	State                      opengauss.DBState
	Percent                    int
}

// Demand is a standby's request to switch roles with its upstream.
type Demand struct{ Fast bool }

// WriteFrame writes a frame with v as its body. If v is nil the body is empty, and a []byte is sent
// unchanged.
func WriteFrame(w io.Writer, kind byte, v any) error {
	var body []byte
	switch v := v.(type) {
	case nil:
	case []byte:
		body = v
	default:
		var err error
		if body, err = json.Marshal(v); err != nil {
			return err
		}
	}
	b := binary.BigEndian.AppendUint32([]byte{kind}, uint32(len(body)))
	_, err := w.Write(append(b, body...))
	return err
}

// ReadFrame reads a frame.
func ReadFrame(r io.Reader) (kind byte, body []byte, err error) {
	var head [5]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return 0, nil, err
	}
	n := binary.BigEndian.Uint32(head[1:])
	if n > 1<<28 {
		return 0, nil, fmt.Errorf("frame of %d bytes", n)
	}
	body = make([]byte, n)
	_, err = io.ReadFull(r, body)
	return head[0], body, err
}

// readAs reads a frame of one kind.
func readAs(r io.Reader, kind byte, v any) error {
	got, body, err := ReadFrame(r)
	if err != nil {
		return err
	}
	if got != kind {
		return fmt.Errorf("frame %q where %q belongs", got, kind)
	}
	return json.Unmarshal(body, v)
}
