// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package cmagent_test

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha/cmagent"
)

// client imitates CM's client library. It identifies itself, sends frequent heartbeats, sends one
// request at a time, and treats the next response as the answer.
type client struct {
	socket net.Conn
	every  time.Duration // interval between heartbeats

	asking  sync.Mutex
	answers chan answer
	inited  chan bool
	done    chan struct{}

	mu      sync.Mutex
	version uint64
	list    []cmagent.Instance
	changes int           // number of instance lists that the agent pushed without being asked
	news    chan struct{} // closed when the next instance list arrives
}

type answer struct {
	owner uint32
	code  cmagent.Code
	lock  string
}

var (
	errClosed = errors.New("the link is closed")
	errSaidNo = errors.New("the agent does not know the instance")
)

func dial(path, resource string, id uint32, every time.Duration) (*client, error) {
	return dialWith(path, resource, id, every, func(*client) error { return nil })
}

// dialWith connects and calls the given function before anything else is sent on the connection.
func dialWith(path, resource string, id uint32, every time.Duration, first func(*client) error) (*client, error) {
	socket, err := net.Dial("unix", path)
	if err != nil {
		return nil, err
	}
	c := &client{socket: socket, every: every, answers: make(chan answer, 16), inited: make(chan bool, 1),
		done: make(chan struct{}), news: make(chan struct{})}
	go c.read()
	body := binary.LittleEndian.AppendUint32(nil, id)
	body = append(body, 0xaa, 0xbb, 0xcc, 0xdd) // uninitialized padding
	if first(c) != nil || c.send(137, append(body, name32(resource)...)) != nil {
		<-c.done // the agent had no free slot and already closed the connection
		return nil, errClosed
	}
	select {
	case ok := <-c.inited:
		if !ok {
			return nil, errors.Join(errSaidNo, socket.Close())
		}
	case <-c.done:
		return nil, errClosed
	}
	if every > 0 {
		go c.beat()
	}
	return c, nil
}

func name32(name string) []byte { return append([]byte(name), make([]byte, 32-len(name))...) }

func (c *client) send(kind uint32, body []byte) error {
	head := binary.LittleEndian.AppendUint32(nil, kind)
	head = binary.LittleEndian.AppendUint32(head, 0xdeadbeef) // uninitialized
	head = binary.LittleEndian.AppendUint64(head, 1)
	_, err := c.socket.Write(append(head, body...))
	return err
}

func (c *client) heartbeat() error {
	c.mu.Lock()
	version := c.version
	c.mu.Unlock()
	return c.send(136, binary.LittleEndian.AppendUint64(nil, version))
}

func (c *client) beat() {
	tick := time.NewTicker(c.every)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			if c.heartbeat() != nil {
				return
			}
		case <-c.done:
			return
		}
	}
}

func (c *client) read() {
	defer close(c.done)
	defer c.socket.Close()
	for {
		head := make([]byte, 16)
		if _, err := io.ReadFull(c.socket, head); err != nil {
			return
		}
		size := map[uint32]int{141: 0, 142: 1328, 143: 1328, 144: 8, 159: 8, 161: 40}
		kind := binary.LittleEndian.Uint32(head)
		n, ok := size[kind]
		if !ok {
			return
		}
		body := make([]byte, n)
		if _, err := io.ReadFull(c.socket, body); err != nil {
			return
		}
		switch kind {
		case 142, 143:
			c.take(body, kind == 143)
		case 144:
			c.answers <- answer{code: cmagent.CodeConnection}
		case 159:
			c.inited <- body[0] != 0
		case 161:
			c.answers <- answer{binary.LittleEndian.Uint32(body), cmagent.Code(binary.LittleEndian.Uint32(body[4:])), cstring(body[8:])}
		}
	}
}

func cstring(field []byte) string {
	for i, b := range field {
		if b == 0 {
			return string(field[:i])
		}
	}
	return string(field)
}

func (c *client) take(body []byte, changed bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.version, c.list = binary.LittleEndian.Uint64(body), nil
	for i := range binary.LittleEndian.Uint32(body[8:]) {
		at := body[44+20*i:]
		n := func(k int) uint32 { return binary.LittleEndian.Uint32(at[4*k:]) }
		c.list = append(c.list, cmagent.Instance{Node: n(0), CMInstance: n(1), ID: n(2), Member: n(3) != 0, Status: cmagent.Status(n(4))})
	}
	if changed {
		c.changes++
	}
	close(c.news)
	c.news = make(chan struct{})
}

// until waits until the client's instance list satisfies want.
func (c *client) until(ctx context.Context, want func(version uint64, list []cmagent.Instance) bool) error {
	for {
		c.mu.Lock()
		ok, news := want(c.version, c.list), c.news
		c.mu.Unlock()
		if ok {
			return nil
		}
		select {
		case <-news:
		case <-c.done:
			return errClosed
		case <-ctx.Done():
			c.mu.Lock()
			defer c.mu.Unlock()
			return fmt.Errorf("the list is %d %+v: %w", c.version, c.list, ctx.Err())
		}
	}
}

// ask imitates the library's lock functions. It returns the next response that arrives.
func (c *client) ask(op, target uint32, lock string) (answer, error) {
	c.asking.Lock()
	defer c.asking.Unlock()
	body := binary.LittleEndian.AppendUint32(nil, op)
	body = binary.LittleEndian.AppendUint32(body, target)
	if err := c.send(160, append(body, name32(lock)...)); err != nil {
		return answer{code: cmagent.CodeConnection}, nil
	}
	select {
	case a := <-c.answers:
		return a, nil
	case <-c.done:
		return answer{code: cmagent.CodeConnection}, nil
	case <-time.After(5 * time.Second):
		return answer{}, errors.New("no answer within 5 s: the next one would be taken for another")
	}
}

func (c *client) close() {
	_ = c.socket.Close()
	<-c.done
}
