// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package replconn

import (
	"bytes"
	"math"
	"strings"
)

// Outcome is the result of parsing a value in the server or in gs_ctl.
type Outcome uint8

// The outcomes of a [Reading].
const (
	// OutcomeNone means that the value is accepted and contains no channel.
	OutcomeNone Outcome = iota
	// OutcomeChannels means that the value is accepted, and the Reading holds its channels.
	OutcomeChannels
	// OutcomeRefused means that the server's check hook rejects the value. Such a value makes
	// server startup and ALTER SYSTEM fail. On a reload, the server logs a message and keeps the
	// old value. For gs_ctl, this outcome means that it found no valid channel.
	OutcomeRefused
	// OutcomeRaised means that the value passes the check hook, but copying an over-long host
	// raises an error inside the assign hook. gs_ctl exits with status 1.
	OutcomeRaised
	// OutcomeOverrun means that a host is not followed by a space, and the scanner reads or writes
	// past the end of its buffer. Depending on the memory contents, the effect ranges from nothing
	// visible to a crash.
	OutcomeOverrun
)

var outcomes = labels{ // read-only
	OutcomeNone:     {code: "none"},
	OutcomeChannels: {code: "channels"},
	OutcomeRefused:  {code: "refused"},
	OutcomeRaised:   {code: "raised"},
	OutcomeOverrun:  {code: "overrun"},
}

// String returns the outcome's code, for example "overrun".
func (o Outcome) String() string { return outcomes.code("Outcome", uint8(o)) }

// MarshalText implements [encoding.TextMarshaler] by returning the same text as String.
func (o Outcome) MarshalText() ([]byte, error) { return []byte(o.String()), nil }

// ServerChannel is a channel as the server stores it (struct replconninfo in replicainternal.h),
// with unvalidated strings and C ints. It is comparable.
type ServerChannel struct {
	LocalHost           string
	LocalPort           int32
	LocalHeartbeatPort  int32
	RemoteNodeID        int32
	RemoteHost          string
	RemotePort          int32
	RemoteHeartbeatPort int32
	RemoteUwalHost      string
	RemoteUwalPort      int32
	IsCascade           bool
	IsCrossRegion       bool
	SSLMode             string // lite build only
}

// Reading is the result of parsing a value with an openGauss scanner.
type Reading struct {
	Outcome Outcome
	// Channels holds every channel that the parser stores. It is empty unless Outcome is
	// OutcomeChannels.
	Channels []ServerChannel
	// Key is the key at which the scanner rejected the value, raised an error or overran its
	// buffer.
	Key string
	// Offset is the position of the problem in the text: the start of the rejected channel for
	// OutcomeRefused, and the start of the offending host otherwise.
	Offset int
}

// Effective returns the channel that is actually used if a value contains several. The server uses
// only the first channel, whereas gs_ctl uses the last valid one.
func (r Reading) Effective() (ServerChannel, bool) {
	if len(r.Channels) == 0 {
		return ServerChannel{}, false
	}
	return r.Channels[0], true
}

// ParseServer parses a value as the server does (single-node build of openGauss-server 7.0.0-RC2,
// commit 7e1fc94a). It runs the check hook and then the assign hook's parser (check_replconninfo
// and ParseReplConnInfo in guc_storage.cpp, CheckReplChannel in guc.cpp). All differences from
// [Parse] are reproduced:
//   - A key matches at its first occurrence as a substring, anywhere.
//   - Any run of spaces and '=', even an empty one, separates key and value.
//   - Ports are converted with atoi, without a range check.
//   - A host ends only at a space or at the name of its port key.
//   - A flag is set if "true" follows, regardless of what comes after that.
//   - Unknown words, empty channels between commas and all channels but the
//     first are ignored.
//
// Text after a NUL byte is ignored. Only ASCII letters count as letters, as in the C and UTF-8
// locales.
func ParseServer(text string) Reading { return readServer(text, false) }

// ParseServerLite is [ParseServer] for the lite build, which supports sslmode.
func ParseServerLite(text string) Reading { return readServer(text, true) }

func readServer(text string, lite bool) Reading {
	s := newScanner(text)
	if s.blank() {
		return Reading{}
	}
	n := 0
	for s.next() {
		if key := s.check(); key != "" {
			return Reading{Outcome: OutcomeRefused, Key: key, Offset: s.start}
		}
		n++
	}
	if n == 0 { // commas only
		return Reading{}
	}
	r := Reading{Outcome: OutcomeChannels, Channels: make([]ServerChannel, n)}
	s.rewind()
	for i := 0; s.next(); i++ {
		if outcome := s.serverChannel(&r.Channels[i], i, n, lite); outcome != OutcomeChannels {
			return Reading{Outcome: outcome, Key: s.failedKey, Offset: s.failedAt}
		}
	}
	return r
}

// scanner traverses a value as the C code does. The buffer is NUL-terminated, and the comma after
// the current channel is replaced by a NUL.
type scanner struct {
	buf        []byte
	start, end int // bounds of the current channel
	failedKey  string
	failedAt   int
}

func newScanner(text string) *scanner {
	if i := strings.IndexByte(text, 0); i >= 0 {
		text = text[:i]
	}
	buf := make([]byte, len(text)+1)
	copy(buf, text)
	return &scanner{buf: buf, end: -1}
}

func (s *scanner) blank() bool { return len(bytes.Trim(s.buf, " \x00")) == 0 }

// rewind returns to the first channel and restores the commas.
func (s *scanner) rewind() {
	for i := range s.buf[:len(s.buf)-1] {
		if s.buf[i] == 0 {
			s.buf[i] = ','
		}
	}
	s.end = -1
}

// next advances to the next channel as strtok_r does: it skips leading commas and overwrites the
// trailing comma.
func (s *scanner) next() bool {
	last := len(s.buf) - 1
	s.start = s.end + 1
	for s.start < last && s.buf[s.start] == ',' {
		s.start++
	}
	if s.start >= last {
		return false
	}
	if n := bytes.IndexByte(s.buf[s.start:], ','); n >= 0 {
		s.end = s.start + n
		s.buf[s.end] = 0
	} else {
		s.end = last
	}
	return true
}

// find returns the position after a key and any following spaces and '=', or -1. Like strstr in the
// server, it also matches the key inside words.
func (s *scanner) find(key string) int {
	i := bytes.Index(s.buf[s.start:s.end], []byte(key))
	if i < 0 {
		return -1
	}
	return s.skip(s.start + i + len(key))
}

func (s *scanner) skip(i int) int {
	for s.buf[i] == ' ' || s.buf[i] == '=' {
		i++
	}
	return i
}

func (s *scanner) at(i int, text string) bool {
	return bytes.HasPrefix(s.buf[i:], []byte(text))
}

func hostBegins(c byte) bool { return isDigit(c) || c == ':' || isLetter(c) }

// check mirrors CheckReplChannel. It returns the key that causes the channel to be rejected, or "".
func (s *scanner) check() string {
	for _, side := range [...]struct{ host, port string }{
		{KeyLocalHost, KeyLocalPort}, {KeyRemoteHost, KeyRemotePort},
	} {
		if i := s.find(side.host); i < 0 || !hostBegins(s.buf[i]) || s.at(i, side.port) {
			return side.host
		}
		if i := s.find(side.port); i < 0 || !isDigit(s.buf[i]) {
			return side.port
		}
	}
	return ""
}

// Sizes in bytes of the server's buffers (replicainternal.h).
const (
	hostBuffer    = 64  // IP_LEN
	sslModeBuffer = 16  // SSL_MODE_LEN
	structSize    = 220 // sizeof(ReplConnInfo), single-node build
	liteSize      = structSize + sslModeBuffer
)

// uwalStop is the string at which the server stops reading the value of remoteuwalhost. The server
// searches for "remoteuwalhost" but compares only the first len("remoteport") characters.
const uwalStop = "remoteuwal"

// hostText scans a host from offset i until it finds a space or the stop string. It returns the
// text that the server copies and the length that the server counts. The text is shorter than that
// length if the scan passed a NUL, because the copy stops there. The last result is false if the
// scan overruns the buffer.
func (s *scanner) hostText(key string, i int, stop string) (text []byte, length int, ok bool) {
	s.failedKey, s.failedAt = key, i
	j := i
	for ; ; j++ {
		if j == len(s.buf) {
			return nil, 0, false
		}
		if s.buf[j] == ' ' || s.at(j, stop) {
			break
		}
	}
	text = s.buf[i:j]
	if n := bytes.IndexByte(text, 0); n >= 0 {
		text = text[:n]
	}
	return text, j - i, true
}

// atoi mirrors C's atoi: the number is clamped to the range of a long and then truncated to an int.
func (s *scanner) atoi(i int) int32 {
	var n int64
	for ; isDigit(s.buf[i]); i++ {
		d := int64(s.buf[i] - '0')
		if n > (math.MaxInt64-d)/10 {
			n = math.MaxInt64
			break
		}
		n = n*10 + d
	}
	return int32(n)
}

// number reads an optional number. It leaves *n unchanged if there is none.
func (s *scanner) number(n *int32, key string) {
	if i := s.find(key); i >= 0 && isDigit(s.buf[i]) {
		*n = s.atoi(i)
	}
}

func (s *scanner) flag(f *bool, key string) {
	if i := s.find(key); i >= 0 && s.at(i, "true") {
		*f = true
	}
}

// serverChannel runs one iteration of the loop in the server's ParseReplConnInfo, for a channel
// that the check method has accepted. The arguments number and total are the channel's index and
// the channel count.
func (s *scanner) serverChannel(c *ServerChannel, number, total int, lite bool) Outcome {
	text, length, ok := s.hostText(KeyLocalHost, s.find(KeyLocalHost), KeyLocalPort)
	if !ok {
		return OutcomeOverrun
	}
	if len(text) > MaxLocalHostLen {
		return OutcomeRaised
	}
	// The server writes the terminating NUL at the length that it counted, which can exceed the
	// length of the copied text. The write is harmless if it lands in a field that is still zero,
	// but corrupts memory if it lands past the end of the channel array.
	size := structSize
	if lite {
		size = liteSize
	}
	if number*size+length >= total*size {
		return OutcomeOverrun
	}
	c.LocalHost = string(text)
	s.number(&c.LocalPort, KeyLocalPort)
	s.number(&c.LocalHeartbeatPort, KeyLocalHeartbeatPort)
	if text, _, ok = s.hostText(KeyRemoteHost, s.find(KeyRemoteHost), KeyRemotePort); !ok {
		return OutcomeOverrun
	}
	c.RemoteHost = cut(text)
	s.number(&c.RemotePort, KeyRemotePort)
	s.number(&c.RemoteHeartbeatPort, KeyRemoteHeartbeatPort)
	s.number(&c.RemoteNodeID, KeyRemoteNodeID)
	if i := s.find(KeyRemoteUwalHost); i >= 0 && hostBegins(s.buf[i]) {
		if text, _, ok = s.hostText(KeyRemoteUwalHost, i, uwalStop); !ok {
			return OutcomeOverrun
		}
		c.RemoteUwalHost = cut(text)
	}
	s.number(&c.RemoteUwalPort, KeyRemoteUwalPort)
	s.flag(&c.IsCascade, KeyIsCascade)
	s.flag(&c.IsCrossRegion, KeyIsCrossRegion)
	if lite {
		return s.sslMode(c)
	}
	return OutcomeChannels
}

func cut(host []byte) string { return string(host[:min(len(host), hostBuffer-1)]) }

// sslMode reads the lite build's sslmode key. The server skips one extra character after the key,
// assuming that it is '='.
func (s *scanner) sslMode(c *ServerChannel) Outcome {
	i := bytes.Index(s.buf[s.start:s.end], []byte(KeySSLMode))
	if i < 0 {
		return OutcomeChannels
	}
	i += s.start + len(KeySSLMode) + 1
	s.failedKey, s.failedAt = KeySSLMode, i
	if i >= len(s.buf) {
		return OutcomeOverrun
	}
	i = s.skip(i)
	text := s.buf[i:]
	text = text[:bytes.IndexAny(text, " \x00")]
	if len(text) >= sslModeBuffer-1 {
		return OutcomeRaised
	}
	c.SSLMode = string(text)
	if _, ok := parseSSLMode(c.SSLMode); !ok {
		c.SSLMode = SSLPrefer.String()
	}
	return OutcomeChannels
}
