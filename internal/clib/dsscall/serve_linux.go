// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dsscall

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"syscall"
)

// envHelper is the environment variable that marks a helper process.
const envHelper = "GAUSSKIT_DSS_HELPER"

// The file descriptors that a helper inherits.
const (
	fdControl = 3 + iota
	fdMemory
	fdLog
	fdChannels // the first channel; there is one per thread
)

// IsHelper reports whether this process was started as a helper.
func IsHelper() bool { return os.Getenv(envHelper) != "" }

// Serve runs the helper: it loads the library and answers calls. It returns when the parent process
// exits or closes the helper, or with an error when the server exits. The caller must then exit the
// process, because threads may still be inside calls.
func Serve(load func(Settings) (Library, string, error)) error {
	os.Unsetenv(envHelper)
	// A terminal or service manager that signals the whole program must not kill the helper before
	// the program has finished with it.
	signal.Ignore(syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT)
	control := os.NewFile(fdControl, "control")
	var s Settings
	in := json.NewDecoder(control)
	if err := in.Decode(&s); err != nil {
		return fmt.Errorf("dsscall: helper: settings: %w", err)
	}
	if s.LogFD >= 0 {
		s.LogFD = fdLog
	}
	for fd := fdControl; fd < fdChannels+s.Threads; fd++ {
		syscall.CloseOnExec(fd)
	}
	hello := greeting{Version: protocolVersion}
	lib, description, err := load(s)
	hello.Library = description
	var memory []byte
	if err == nil {
		memory, err = mapMemory(fdMemory, s.Threads*shareSize(s))
	}
	var server *watch
	if err == nil {
		server, err = newWatch(s.Server)
	}
	if err != nil {
		hello.Problem = err.Error()
		hello.Unsupported = errors.Is(err, errors.ErrUnsupported)
	}
	if err := json.NewEncoder(control).Encode(hello); err != nil || hello.Problem != "" {
		return err
	}
	awake := newSpinners()
	for i := range s.Threads {
		slot, boxes := share(memory, s, i)
		bell := os.NewFile(uintptr(fdChannels+i), "bell")
		go serveChannel(newMailbox(boxes, true, bell, awake), slot, lib, server)
	}
	closed := make(chan struct{})
	go func() {
		var nothing any
		_ = in.Decode(&nothing) // returns when the parent closes the socket
		close(closed)
	}()
	select {
	case <-closed:
		return nil
	case <-server.ended:
		return errServer
	}
}

// serveChannel answers the calls of one channel on a dedicated thread.
func serveChannel(mail mailbox, slot []byte, lib Library, server *watch) {
	runtime.LockOSThread()
	t := lib.Thread()
	connected := false
	s := session{t: t, slot: slot}
	for {
		if !mail.watch() && mail.sleep() != nil {
			return // Serve detects this too, and the process exits
		}
		c, err := parseRequest(mail.take())
		r := Result{Failed: true, Missing: true, Text: "understood"}
		if err == nil {
			r = s.do(c)
		}
		if !connected { // a successful call implies a connection
			server.check()
			connected = !r.Failed
		}
		if mail.send(appendAnswer(mail.room(), r)) != nil {
			return
		}
	}
}

// session is the state that a channel keeps between calls: the rest of a directory listing.
type session struct {
	t    Thread
	slot []byte
	dir  []byte
}

func (s *session) do(c Call) Result {
	room := int64(len(s.slot) - slotMargin)
	switch c.Op {
	case OpRead:
		if c.X < 0 || c.Y < 0 || c.Y > room {
			return Result{Failed: true, Missing: true, Text: "for a read of this size"}
		}
		return Read(s.t, c, s.slot)
	case OpWrite:
		if c.Y < 0 || c.Y > room {
			return Result{Failed: true, Missing: true, Text: "for a write of this size"}
		}
		c.Buf = s.slot[:c.Y]
	case opMore:
		return s.more(c.X)
	}
	r := s.t.Do(c)
	if len(r.Data) > maxInline {
		s.dir = r.Data
		return s.more(0)
	}
	return r
}

// more copies part of the directory listing into the shared data buffer, starting at the given
// offset. Result.N is the number of bytes copied. Result.Data is the whole listing, but only its
// length is sent to the parent process.
func (s *session) more(from int64) Result {
	if from < 0 || from > int64(len(s.dir)) {
		return Result{Failed: true, Missing: true, Text: "to resume a directory listing at this offset"}
	}
	n := copy(s.slot, s.dir[from:])
	r := Result{N: int64(n), Data: s.dir}
	if from+int64(n) == int64(len(s.dir)) {
		s.dir = nil
	}
	return r
}
