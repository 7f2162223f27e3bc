// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package cm is a client for the agent of openGauss's cluster manager (CM). Like the CM client
// library that dssserver and gaussdb use, it sends one request at a time over the agent's socket.
package cm

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"time"
)

// Result codes of the CM client library that callers need to tell apart.
const (
	Done    = 0
	Timeout = 5
	NoOwner = 6
)

// Instance is an entry in the instance list.
type Instance struct {
	ID     uint32
	Member bool
	Status uint32 // 1 means online
}

// Client is a connection to this host's agent, which is located through $GAUSSHOME.
type Client struct {
	socket net.Conn
	List   []Instance
	list   uint64 // version of List
}

const patience = 5 * time.Second

var errNo = errors.New("cm: the agent does not know this instance")

// Dial connects to the agent and registers the program. Like the real CM client library, it first
// opens a log file. It creates the log directory if necessary, but not that directory's parents.
func Dial(resource string, id uint32) (*Client, error) {
	if err := os.Mkdir(filepath.Join(os.Getenv("GAUSSLOG"), "cm", "cm_client"), 0o700); err != nil && !errors.Is(err, os.ErrExist) {
		return nil, fmt.Errorf("open log file failed: %w", err)
	}
	socket, err := net.DialTimeout("unix", filepath.Join(os.Getenv("GAUSSHOME"), "bin", "agent.socket"), patience)
	if err != nil {
		return nil, err
	}
	c := &Client{socket: socket}
	body := binary.LittleEndian.AppendUint32(nil, id)
	err = c.send(137, append(append(body, 0, 0, 0, 0), name(resource)...))
	if err == nil {
		var answer []byte
		if answer, err = c.until(159); err == nil && answer[0] == 0 {
			err = errNo
		}
	}
	if err != nil {
		return nil, errors.Join(err, socket.Close())
	}
	return c, nil
}

// Close closes the connection.
func (c *Client) Close() error { return c.socket.Close() }

func name(text string) []byte {
	field := make([]byte, 32)
	copy(field, text)
	return field
}

func (c *Client) send(kind uint32, body []byte) error {
	head := binary.LittleEndian.AppendUint32(nil, kind)
	head = binary.LittleEndian.AppendUint32(head, 0)
	head = binary.LittleEndian.AppendUint64(head, 1)
	_, err := c.socket.Write(append(head, body...))
	return err
}

var sizes = map[uint32]int{141: 0, 142: 1328, 143: 1328, 144: 8, 159: 8, 161: 40} // read-only

// until reads messages until one of the given kind arrives. It also processes any instance lists
// that arrive first.
func (c *Client) until(kinds ...uint32) ([]byte, error) {
	if err := c.socket.SetReadDeadline(time.Now().Add(patience)); err != nil {
		return nil, err
	}
	for {
		head := make([]byte, 16)
		if _, err := io.ReadFull(c.socket, head); err != nil {
			return nil, err
		}
		kind := binary.LittleEndian.Uint32(head)
		size, ok := sizes[kind]
		if !ok || kind == 144 {
			return nil, io.ErrUnexpectedEOF
		}
		body := make([]byte, size)
		if _, err := io.ReadFull(c.socket, body); err != nil {
			return nil, err
		}
		if kind == 142 || kind == 143 {
			c.take(body)
		}
		for _, k := range kinds {
			if k == kind {
				return body, nil
			}
		}
	}
}

func (c *Client) take(body []byte) {
	c.list, c.List = binary.LittleEndian.Uint64(body), nil
	for i := range binary.LittleEndian.Uint32(body[8:]) {
		at := body[44+20*i:]
		n := func(k int) uint32 { return binary.LittleEndian.Uint32(at[4*k:]) }
		c.List = append(c.List, Instance{ID: n(2), Member: n(3) != 0, Status: n(4)})
	}
}

// Refresh sends a heartbeat. The agent responds with the instance list if it has changed.
func (c *Client) Refresh() error {
	if err := c.send(136, binary.LittleEndian.AppendUint64(nil, c.list)); err != nil {
		return err
	}
	_, err := c.until(141, 142)
	return err
}

func (c *Client) ask(op, target uint32, lock string) (owner, code uint32, err error) {
	body := binary.LittleEndian.AppendUint32(nil, op)
	body = binary.LittleEndian.AppendUint32(body, target)
	if err := c.send(160, append(body, name(lock)...)); err != nil {
		return 0, 0, err
	}
	answer, err := c.until(161)
	if err != nil {
		return 0, 0, err
	}
	return binary.LittleEndian.Uint32(answer), binary.LittleEndian.Uint32(answer[4:]), nil
}

// Owner returns the holder of a lock.
func (c *Client) Owner(lock string) (owner, code uint32, err error) { return c.ask(2, 0, lock) }

// Lock acquires a free lock.
func (c *Client) Lock(lock string) (code uint32, err error) {
	_, code, err = c.ask(0, 0, lock)
	return code, err
}

// Transfer passes a lock to another instance.
func (c *Client) Transfer(lock string, to uint32) (code uint32, err error) {
	_, code, err = c.ask(3, to, lock)
	return code, err
}
