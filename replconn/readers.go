// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package replconn

import (
	"net/netip"
	"regexp"
	"strings"
	"sync"

	"github.com/gausskit/gausskit/internal/message/excerpt"
)

// Reader identifies a program or component that has its own way of parsing values.
type Reader uint8

// The readers that [Lint] checks.
const (
	// ReaderCareful is this package's strict parser, [Parse].
	ReaderCareful Reader = iota
	// ReaderServer is the server's parser, see [ParseServer].
	ReaderServer
	// ReaderGsCtl is gs_ctl build, see [ParseGsCtl].
	ReaderGsCtl
	// ReaderCM is the server's function read_disable_conn_file, which the
	// cluster manager calls every second; see [PollCM].
	ReaderCM
	// ReaderSDR is gs_sdr, which rewrites the intra-cluster channels when disaster recovery is set
	// up or removed; see [MatchSDR].
	ReaderSDR
	// ReaderHeartbeat is the heartbeat thread.
	ReaderHeartbeat
	// ReaderPeers stands for the server code that compares a channel's host with a connection's
	// address as strings. This happens in the pg_hba check for internal connections, in the
	// heartbeat's peer check, and when a WAL sender identifies its channel.
	ReaderPeers
	// ReaderFile covers the code that handles the line in postgresql.conf: gs_guc, and
	// configuration synchronization from the primary.
	ReaderFile
)

var readers = labels{ // read-only
	ReaderCareful:   {code: "careful"},
	ReaderServer:    {code: "server"},
	ReaderGsCtl:     {code: "gs_ctl"},
	ReaderCM:        {code: "cm"},
	ReaderSDR:       {code: "gs_sdr"},
	ReaderHeartbeat: {code: "heartbeat"},
	ReaderPeers:     {code: "peers"},
	ReaderFile:      {code: "file"},
}

// String returns the reader's name in lower case.
func (r Reader) String() string { return readers.code("Reader", uint8(r)) }

// MarshalText implements [encoding.TextMarshaler] by returning the reader's name.
func (r Reader) MarshalText() ([]byte, error) { return []byte(r.String()), nil }

// Poll holds the local host and port that the cluster manager reads from replconninfo1.
type Poll struct {
	Host string // the address without its IPv6 zone
	Port string // the port as written; it is not validated
}

// Sizes of read_disable_conn_file's buffers, in bytes.
const (
	pollWindow = 127 // DOUBLE_NAMEDATALEN - 1
	pollBuffer = 63  // NAMEDATALEN - 1, including the NUL
)

// PollCM parses replconninfo1 as the server's SQL function read_disable_conn_file does
// (postmaster.cpp). The function reads the first 127 bytes, and the first two words must be
// localhost=<v> and localport=<v>. Otherwise PollCM returns the missing key and false. In that case
// the SQL function raises an error, and the cluster manager can neither lock nor unlock the
// instance.
func PollCM(text string) (p Poll, missing string, ok bool) {
	if i := strings.IndexByte(text, 0); i >= 0 {
		text = text[:i]
	}
	next := pollWords(excerpt.Clip(text, pollWindow))
	if p.Host, ok = pollField(next(), KeyLocalHost); !ok {
		return Poll{}, KeyLocalHost, false
	}
	if i := strings.IndexByte(p.Host, '%'); i >= 0 {
		p.Host = p.Host[:i]
	}
	if p.Port, ok = pollField(next(), KeyLocalPort); !ok {
		return Poll{}, KeyLocalPort, false
	}
	return p, "", true
}

// pollWords returns a function that yields the next space-separated word of text on each call, like
// strtok.
func pollWords(text string) func() string {
	return func() (w string) {
		w, text, _ = strings.Cut(strings.TrimLeft(text, " "), " ")
		return w
	}
}

// pollField mirrors sscanf_s(word, "<key>=%s", buffer, 63). It skips leading white space, ends the
// value at the next white space, and fails if the value does not fit.
func pollField(word, key string) (string, bool) {
	value, ok := strings.CutPrefix(word, key+"=")
	if !ok {
		return "", false
	}
	const white = "\t\n\v\f\r"
	value = strings.TrimLeft(value, white)
	if i := strings.IndexAny(value, white); i >= 0 {
		value = value[:i]
	}
	return value, value != "" && len(value) < pollBuffer
}

// isPinnable mirrors isVaildIp (postmaster.cpp). It reports whether disable_conn accepts the host
// when the cluster manager pins standbys to it.
func isPinnable(h Host) bool {
	_, ok := h.Addr()
	return ok
}

// sdrPattern is the regular expression that gs_sdr uses to match an intra-cluster channel
// (streaming_base.py, __set_original_repl_info), without the leading setting name.
var sdrPattern = sync.OnceValue(func() *regexp.Regexp {
	const host = `((?:[0-9]{1,3}\.){3}[0-9]{1,3}|(?:[a-f0-9]{1,4}:){7}[a-f0-9]{1,4})`
	return regexp.MustCompile(`^localhost=` + host + ` localport=(\d{4,5}) localheartbeatport=(\d{4,5}) localservice=(\d{4,5})` +
		` remotehost=` + host + ` remoteport=(\d{4,5}) remoteheartbeatport=(\d{4,5}) remoteservice=(\d{4,5})`)
})

// SDRMatch holds the fields that gs_sdr extracts from a value, in their original spelling.
type SDRMatch struct {
	Local, Remote SDREndpoint
	// Rest is the text after the eight fields. gs_sdr either removes this text or replaces it with
	// the two flags that gs_sdr sets.
	Rest string
}

// SDREndpoint is one side of an [SDRMatch].
type SDREndpoint struct{ Host, Port, HeartbeatPort, ServicePort string }

// MatchSDR parses a replconninfo value as gs_sdr does when it sets up or removes streaming disaster
// recovery. gs_sdr requires exactly the eight fields in order, separated by single spaces. Ports
// must have four or five digits, and hosts must be IPv4 addresses or IPv6 addresses in eight
// lower-case groups. MatchSDR returns false if gs_sdr would stop with an error.
func MatchSDR(text string) (SDRMatch, bool) {
	m := sdrPattern().FindStringSubmatch(text)
	if m == nil {
		return SDRMatch{}, false
	}
	return SDRMatch{
		Local:  SDREndpoint{m[1], m[2], m[3], m[4]},
		Remote: SDREndpoint{m[5], m[6], m[7], m[8]},
		Rest:   text[len(m[0]):],
	}, true
}

// peerText formats a connection's address as the server does before comparing it with a channel's
// host. The server strips the IPv6 zone from both addresses.
func peerText(addr netip.Addr) string { return addr.WithZone("").String() }
