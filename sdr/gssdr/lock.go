// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gssdr

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"strings"
	"time"
)

// TraceID identifies one run of a tool. The ID appears in the name of the run's lock file and in
// the console output. It is a version 1 UUID (RFC 9562) without dashes, so it encodes when and
// where the run started.
type TraceID [16]byte

// uuidEpoch is the UUID epoch, in units of 100 ns before 1970.
const uuidEpoch = 0x01b21dd213814000

// NewTraceID returns the ID of a new run, given its start time (now) and the machine's hardware
// address (node). The clock argument distinguishes simultaneous runs and should be random.
func NewTraceID(now time.Time, node [6]byte, clock uint16) (id TraceID) {
	t := uint64(now.UnixNano()/100) + uuidEpoch
	binary.BigEndian.PutUint32(id[0:], uint32(t))
	binary.BigEndian.PutUint16(id[4:], uint16(t>>32))
	binary.BigEndian.PutUint16(id[6:], uint16(t>>48)&0x0fff|0x1000)
	binary.BigEndian.PutUint16(id[8:], clock&0x3fff|0x8000)
	copy(id[10:], node[:])
	return id
}

// MadeUp marks the hardware address as synthetic, for IDs that should not identify a machine.
func (id TraceID) MadeUp() TraceID {
	id[10] |= 1 // the multicast bit
	return id
}

// ParseTraceID reads 32 hexadecimal digits. The error matches [ErrInvalid].
func ParseTraceID(text string) (id TraceID, err error) {
	if n, err := hex.Decode(id[:], []byte(text[:min(len(text), 2*len(id))])); err != nil || n != len(id) || len(text) != 2*len(id) {
		return TraceID{}, fmt.Errorf("%w: trace id %q: want 32 hexadecimal digits", ErrInvalid, text)
	}
	return id, nil
}

// String returns the 32 hexadecimal digits.
func (id TraceID) String() string { return hex.EncodeToString(id[:]) }

// Time returns the time at which the run started, according to the clock of the machine that it ran
// on. It returns false if the ID contains no timestamp.
func (id TraceID) Time() (time.Time, bool) {
	t := uint64(binary.BigEndian.Uint16(id[6:])&0x0fff)<<48 | uint64(binary.BigEndian.Uint16(id[4:]))<<32 | uint64(binary.BigEndian.Uint32(id[0:]))
	if id[6]>>4 != 1 || id[8]>>6 != 2 {
		return time.Time{}, false
	}
	ticks := int64(t) - uuidEpoch
	const second = int64(time.Second / 100)
	return time.Unix(ticks/second, ticks%second*100).UTC(), true
}

// Node returns the hardware address of the run's machine, such as "08:00:27:16:c9:6f". It is empty
// if the ID contains no address or if the address is synthetic.
func (id TraceID) Node() string {
	if _, ok := id.Time(); !ok || id[10]&1 == 1 {
		return ""
	}
	parts := make([]string, 6)
	for i, b := range id[10:] {
		parts[i] = hex.EncodeToString([]byte{b})
	}
	return strings.Join(parts, ":")
}

// Lock is a tool's lock file: an empty file in the cluster's temporary directory on the node where
// the run started. While one exists on any node, the tool starts no other task.
type Lock struct {
	Tool Tool
	Run  TraceID
}

// Name returns the file name.
func (l Lock) Name() string { return l.Tool.Names().LockPrefix + l.Run.String() }

// ParseLock parses a file name, with or without its directory. ok is false if it is not a lock
// file.
func ParseLock(name string) (l Lock, ok bool) {
	name = name[strings.LastIndexByte(name, '/')+1:]
	for _, tool := range []Tool{SDR, DDR} {
		if digits, is := strings.CutPrefix(name, tool.Names().LockPrefix); is {
			id, err := ParseTraceID(digits)
			return Lock{tool, id}, err == nil
		}
	}
	return Lock{}, false
}

// LockSettles is the grace period after a lock is created. During this period, the process that
// owns the lock may not appear in the process list yet.
const LockSettles = time.Minute

// IsStale reports whether the run that created the lock exited without removing it, for example
// because it was killed. The running argument specifies whether a process of the tool is running on
// the machine that has the file. Do not call IsStale if that machine cannot be inspected. The
// second result is a human-readable explanation.
func (l Lock) IsStale(now time.Time, running bool) (stale bool, why string) {
	at, known := l.Run.Time()
	age := now.Sub(at).Round(time.Second)
	switch {
	case running:
		return false, l.Tool.String() + " is running"
	case !known:
		return true, "no " + l.Tool.String() + " is running"
	case age < -LockSettles:
		return false, "the lock is dated " + at.Format(time.RFC3339) + ", which is in the future: compare the machines' clocks"
	case age < LockSettles:
		return false, "the lock is " + age.String() + " old"
	}
	return true, "the lock is dated " + at.Format(time.RFC3339) + ", and no " + l.Tool.String() + " is running"
}
