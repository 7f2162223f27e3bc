// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package guard

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"syscall"
	"time"
)

// variable is the environment variable that makes this program a guard. Its value is the socket's
// path.
const variable = "GAUSSKIT_GUARD"

const (
	fdListener = 3                     // the guard's inherited listener
	tick       = 50 * time.Millisecond // maximum delay in noticing the deadline
)

// The operations that a manager can request.
const (
	opArm    = "arm"
	opFeed   = "feed"
	opDisarm = "disarm"
)

type message struct {
	Op      string        `json:"op"`
	Until   time.Duration `json:"until,omitempty"` // the deadline, measured as time since boot
	DataDir string        `json:"dataDir,omitempty"`
}

type answer struct {
	Fired bool   `json:"fired,omitempty"`
	Error string `json:"error,omitempty"`
	PID   int    `json:"pid,omitempty"` // the guard's PID, if it will exit when this manager disconnects
}

// Helper returns the command with which [New] starts this program as a guard. In a guard process
// Helper does not return: it runs the guard and then exits. Call it at the beginning of main,
// before opening or starting anything.
func Helper() Command {
	// exits: this is the main function of a guard
	if os.Getenv(variable) != "" {
		if err := serve(); err != nil {
			fmt.Fprintln(os.Stderr, time.Now().Format(time.RFC3339), err)
			os.Exit(1)
		}
		os.Exit(0)
	}
	// Avoid os.Executable: the file may have been replaced by a newer version.
	return Command{path: "/proc/self/exe"}
}

// event reports that a manager has connected, sent a message or disconnected.
type event struct {
	message
	from     int         // connection number; later connections have higher numbers
	managers int         // 1 on connect, -1 on disconnect
	reply    chan answer // the response to a message, or the acknowledgement of a disconnect
}

// serve runs until the guard is disarmed and no manager is connected. It leaves the socket file in
// place, because the next guard may have re-created it.
func serve() error {
	file := os.NewFile(fdListener, "listener")
	l, err := net.FileListener(file)
	if err != nil {
		return err
	}
	_ = file.Close()
	_ = syscall.Setpriority(syscall.PRIO_PROCESS, 0, -10) // requires root; it helps on a busy machine
	events := make(chan event)
	go accept(l, events)             // runs until the process exits
	const timeout = 10 * time.Second // how long a new guard waits for its manager to connect
	began := time.Now()
	managers := 0
	met := false
	w := &watch{log: os.Stderr}
	ticker := time.NewTicker(tick)
	for w.until != 0 || managers > 0 || !met && time.Since(began) < timeout {
		select {
		case e := <-events:
			managers += e.managers
			met = met || e.managers > 0
			switch {
			case e.reply != nil && e.managers == 0:
				a := w.take(e.from, e.message)
				if w.until == 0 && managers == 1 {
					a.PID = os.Getpid()
				}
				e.reply <- a
			case e.managers < 0 && (w.until != 0 || managers > 0):
				e.reply <- answer{}
			}
		case <-ticker.C:
			w.check()
		}
	}
	return nil
}

// accept forwards the managers' messages as events.
func accept(l net.Listener, events chan<- event) {
	for from := 1; ; from++ {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		go func() {
			defer conn.Close()
			events <- event{managers: 1}
			requests := json.NewDecoder(conn)
			answers := json.NewEncoder(conn)
			reply := make(chan answer, 1)
			for {
				var m message
				if requests.Decode(&m) != nil {
					break
				}
				events <- event{message: m, from: from, reply: reply}
				if answers.Encode(<-reply) != nil {
					break
				}
			}
			// If the disconnect causes the guard to exit, this event gets no reply. The manager detects the
			// exit when the connection closes.
			events <- event{managers: -1, reply: reply}
			<-reply
		}()
	}
}
