// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package cmagent

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/gausskit/gausskit/ha"
)

// Limits of CM's protocol (cm_misc_res.h).
const (
	MaxName      = 31              // maximum length of a resource or lock name, in bytes
	MaxInstances = ha.MaxInstances // maximum number of instances per resource
	MaxClients   = 16              // maximum number of clients per agent
)

// kind is the type of a message (cm_msg.h).
type kind uint32

const (
	kindHeartbeat    kind = 136 // sent by the client; contains the version of its instance list
	kindInit         kind = 137 // sent by the client to identify itself
	kindHeartbeatAck kind = 141
	kindList         kind = 142
	kindChange       kind = 143 // like kindList, but also triggers the client's callback
	kindClose        kind = 144
	kindInitAck      kind = 159
	kindLock         kind = 160 // from the client: a lock request
	kindLockAck      kind = 161
)

const (
	headSize = 16
	nameSize = MaxName + 1
	listSize = 1328 // version, count, name, 64 instances of 20 bytes, padding

	messageVersion = 1
)

// bodySizes are the message sizes in bytes, without the header.
var bodySizes = map[kind]int{ // read-only
	kindHeartbeat: 8, kindInit: 40, kindHeartbeatAck: 0, kindList: listSize, kindChange: listSize, kindClose: 8,
	kindInitAck: 8, kindLock: 40, kindLockAck: 40,
}

// errProtocol marks a message that no CM client would send.
var errProtocol = errors.New("CM protocol violation")

// frame encodes a message as a header and a zero-padded body.
func frame(k kind, body []byte) []byte {
	out := make([]byte, headSize, headSize+bodySizes[k])
	binary.LittleEndian.PutUint32(out, uint32(k))
	binary.LittleEndian.PutUint64(out[8:], messageVersion)
	return append(out, append(body, make([]byte, bodySizes[k]-len(body))...)...)
}

// putName appends a name as a NUL-terminated 32-byte field.
func putName(out []byte, name string) []byte {
	var field [nameSize]byte
	copy(field[:MaxName], name)
	return append(out, field[:]...)
}

// getName reads a name from 32 bytes.
func getName(field []byte) (string, error) {
	end := bytes.IndexByte(field, 0)
	if end < 0 {
		return "", fmt.Errorf("%w: unterminated name", errProtocol)
	}
	return string(field[:end]), nil
}

// checkName validates the name of a resource or a lock.
func checkName(what, name string) error {
	switch {
	case name == "":
		return fmt.Errorf("cmagent: %s: empty name", what)
	case len(name) > MaxName:
		return fmt.Errorf("cmagent: %s %q has %d bytes; the maximum is %d", what, name, len(name), MaxName)
	case bytes.IndexByte([]byte(name), 0) >= 0:
		return fmt.Errorf("cmagent: %s %q contains a NUL byte", what, name)
	}
	return nil
}

// initMessage is a client's first message.
type initMessage struct {
	instance uint32
	resource string
}

func parseInit(body []byte) (initMessage, error) {
	name, err := getName(body[8:])
	return initMessage{binary.LittleEndian.Uint32(body), name}, err
}

// lockMessage is a lock request. CM's client library leaves the header fields uninitialized, and
// sets the target only for a transfer.
type lockMessage struct {
	op     lockOp
	target uint32
	name   string
}

func parseLock(body []byte) (lockMessage, error) {
	name, err := getName(body[8:])
	return lockMessage{lockOp(binary.LittleEndian.Uint32(body)), binary.LittleEndian.Uint32(body[4:]), name}, err
}

// initAck builds the response to a client's init message.
func initAck(ok bool) []byte {
	body := []byte{0}
	if ok {
		body[0] = 1
	}
	return frame(kindInitAck, body)
}

// lockAck encodes the response to a lock request. The response has no request ID: the client
// library assumes that it belongs to the most recent request.
func lockAck(owner uint32, code Code, lock string) []byte {
	body := binary.LittleEndian.AppendUint32(nil, owner)
	body = binary.LittleEndian.AppendUint32(body, uint32(code))
	return frame(kindLockAck, putName(body, lock))
}

// listMessage encodes an instance list in the memory layout that CM's client library expects.
func listMessage(k kind, resource string, s *State) []byte {
	body := binary.LittleEndian.AppendUint64(make([]byte, 0, listSize), s.Version)
	body = binary.LittleEndian.AppendUint32(body, uint32(len(s.Instances)))
	body = putName(body, resource)
	for _, x := range s.Instances {
		member := uint32(0)
		if x.Member {
			member = 1
		}
		for _, n := range []uint32{x.Node, x.CMInstance, x.ID, member, uint32(x.Status)} {
			body = binary.LittleEndian.AppendUint32(body, n)
		}
	}
	return frame(k, body)
}
