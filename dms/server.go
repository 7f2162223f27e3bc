// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dms

import (
	"fmt"
	"math"
	"strings"
)

// Outcome is the result of starting a server with a given URL and ss_enable_dms = on.
type Outcome uint8

// The possible results of starting a server with a URL.
const (
	OutcomeInstances Outcome = iota // the server starts and uses the instances
	OutcomeRefused                  // the setting is refused as invalid: the server does not start
	OutcomeFatal                    // the setting is accepted, but startup fails when it is used
)

var outcomeWords = words{{"instances"}, {"refused"}, {"fatal"}} // read-only

// String returns "instances", "refused" or "fatal".
func (o Outcome) String() string { return outcomeWords.name("Outcome", int(o)) }

// MarshalText implements [encoding.TextMarshaler] and returns the same text as String.
func (o Outcome) MarshalText() ([]byte, error) { return []byte(o.String()), nil }

// ServerInstance is an instance as a server stores it. It is comparable.
type ServerInstance struct {
	ID   uint32 // the instance ID; an ID above 63 causes an out-of-bounds write in the server
	IP   string // any text of up to 63 bytes; an invalid address fails when other instances connect
	Port uint16 // the port, truncated to 16 bits
}

// String returns the instance as an entry of a URL.
func (i ServerInstance) String() string { return fmt.Sprintf("%d:%s:%d", i.ID, i.IP, i.Port) }

// Reading describes how a server interprets an interconnect URL.
type Reading struct {
	Outcome   Outcome
	Instances []ServerInstance // in the order of the URL; nil unless the outcome is OutcomeInstances
	Index     int              // entry at which the text was refused; -1 for the text as a whole
	Key       string           // the part of the entry that was rejected: "id", "ip", "port"; may be empty
	Offset    int              // byte offset at which the text was rejected; 0 if unknown
}

// checksURL and takesID describe differences between releases. Before 5.1.0, the server does not
// validate the URL when it reads the setting. Before 6.0.0, it ignores the ID in each entry and
// numbers the entries by position.
func (r Release) checksURL() bool { return r.since(V510) }
func (r Release) takesID() bool   { return r.since(V600) }

// ParseServer parses an interconnect URL as the server of a release does with ss_enable_dms = on
// (check_ss_interconnect_url in guc_storage.cpp; parseInternalURL in ss_init.cpp). The server uses
// only the first character of an entry as the ID, truncates the port to 16 bits, and checks only
// that an address has four groups of digits.
//
// If ss_interconnect_url precedes ss_enable_dms in postgresql.conf, the server skips the check when
// it reads the setting. The text is then parsed as in 5.0.0, except that 6.0.0 and later still take
// the IDs from the entries.
func ParseServer(text string, r Release) Reading {
	if i := strings.IndexByte(text, 0); i >= 0 {
		text = text[:i] // a C string ends at the NUL
	}
	entries, ok := names(text, ',')
	refused := OutcomeFatal
	if r.checksURL() {
		refused = OutcomeRefused
	}
	if !ok || len(entries) == 0 || len(entries) > MaxInstances {
		return Reading{Outcome: refused, Index: -1}
	}
	if r.checksURL() {
		for i, e := range entries {
			if key, at := checkEntry(e.text); key != "" {
				return Reading{Outcome: OutcomeRefused, Index: i, Key: partOf(key), Offset: e.at + at}
			}
		}
	}
	reading := Reading{Index: -1, Instances: make([]ServerInstance, len(entries))}
	for i, e := range entries {
		instance, key, at := scanEntry(e.text)
		if key != "" {
			return Reading{Outcome: OutcomeFatal, Index: i, Key: partOf(key), Offset: e.at + at}
		}
		instance.ID = uint32(i)
		if r.takesID() {
			instance.ID = uint32(int32(int8(e.text[0])) - '0')
		}
		reading.Instances[i] = instance
	}
	return reading
}

// keyEntry is the key that refers to the entry as a whole.
const keyEntry = "entry"

func partOf(key string) string {
	if key == keyEntry {
		return ""
	}
	return key
}

// checkEntry mirrors the server's check_every_interconnect_url. The key is empty when the entry is
// accepted.
func checkEntry(text string) (key string, at int) {
	parts, ok := names(text, ':')
	if !ok || len(parts) != 3 {
		return keyEntry, 0
	}
	id := parts[0]
	ip := parts[1]
	port := parts[2]
	switch {
	case !areDigits(id.text):
		return keyID, id.at
	case !areDigits(port.text):
		return keyPort, port.at
	case !isDotted(ip.text):
		return keyIP, ip.at
	}
	return "", 0
}

// areDigits mirrors the server's check_str_is_digit, which also accepts the empty string.
func areDigits(s string) bool { return strings.Trim(s, "0123456789") == "" }

func isDotted(ip string) bool {
	groups, ok := names(ip, '.')
	if !ok || len(groups) != 4 {
		return false
	}
	for _, g := range groups {
		if !areDigits(g.text) {
			return false
		}
	}
	return true
}

// scanEntry parses an entry as the server's scanURL does, but does not read the ID.
func scanEntry(text string) (i ServerInstance, key string, at int) {
	parts, ok := names(text, ':')
	if !ok || len(parts) != 3 {
		return i, keyEntry, 0
	}
	port, ok := strtoint32(parts[2].text)
	if !ok {
		return i, keyPort, parts[2].at
	}
	return ServerInstance{IP: parts[1].text, Port: uint16(port)}, "", 0
}

// strtoint32 mirrors pg_strtoint32 (numutils.cpp), which accepts a sign and digits with optional
// surrounding blanks.
func strtoint32(s string) (int32, bool) {
	i := skipSpace(s, 0)
	negative := i < len(s) && s[i] == '-'
	if negative || i < len(s) && s[i] == '+' {
		i++
	}
	from := i
	var n int64
	for ; i < len(s) && s[i] >= '0' && s[i] <= '9'; i++ {
		if n = n*10 + int64(s[i]-'0'); n > math.MaxInt32+1 {
			return 0, false
		}
	}
	if i == from || skipSpace(s, i) != len(s) {
		return 0, false
	}
	if negative {
		return int32(-n), true
	}
	return int32(n), n <= math.MaxInt32
}
