// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hostlab

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// OutletAgent is the fence agent that operates [Outlets]. Its password is [PowerPassword].
const OutletAgent = "/usr/sbin/fence_netio"

// Outlets is one slow device for several hosts, which allows one login at a time.
type Outlets struct {
	port     string
	switches []*PowerSwitch
	loggedIn atomic.Bool
	refused  atomic.Int32
}

// NewOutlets serves the switches' hosts as outlets 1 and up, until the test ends.
func NewOutlets(t *testing.T, switches ...*PowerSwitch) *Outlets {
	t.Helper()
	for _, program := range []string{OutletAgent, "telnet"} {
		if _, err := exec.LookPath(program); err != nil {
			longtest.Missing(t, "outlets need the program %s (Debian: fence-agents, telnet)", program)
		}
	}
	listener, err := net.Listen("tcp", net.JoinHostPort(testAddress, "0"))
	testkit.Must(t, err)
	o := &Outlets{switches: switches}
	_, o.port, _ = net.SplitHostPort(listener.Addr().String())
	var sessions sync.WaitGroup
	sessions.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			sessions.Go(func() { o.serve(t.Context(), conn) })
		}
	})
	t.Cleanup(func() {
		testkit.Must(t, listener.Close())
		sessions.Wait()
	})
	return o
}

func (o *Outlets) serve(ctx context.Context, conn net.Conn) {
	defer conn.Close()
	if o.loggedIn.Swap(true) {
		o.refused.Add(1)
		return
	}
	defer o.loggedIn.Store(false)
	const delay, idle = 600 * time.Millisecond, 5 * time.Second
	lines := bufio.NewScanner(conn)
	for reply := "100 HELLO 0"; wait.For(ctx, delay); reply = o.handle(lines.Text()) {
		fmt.Fprint(conn, reply+"\r\n")
		if conn.SetReadDeadline(time.Now().Add(idle)) != nil || !scanCommand(lines) || strings.Contains(lines.Text(), "quit") {
			return
		}
	}
}

// scanCommand skips the empty lines that telnet sends.
func scanCommand(lines *bufio.Scanner) bool {
	for lines.Scan() {
		if strings.Trim(lines.Text(), "\r\x00 ") != "" {
			return true
		}
	}
	return false
}

func (o *Outlets) handle(line string) (reply string) {
	if strings.Contains(line, "login admin "+PowerPassword) { // it follows telnet's negotiation
		return "250 OK"
	}
	words := strings.Fields(strings.ReplaceAll(line, "\x00", ""))
	if len(words) < 2 || words[0] != "port" {
		return "502 UNKNOWN COMMAND"
	}
	n, err := strconv.Atoi(words[1])
	switch {
	case err != nil || n < 1 || n > len(o.switches):
		return "500 INVALID VALUE"
	case len(words) > 2:
		o.switches[n-1].handle("set power " + words[2])
		return "250 OK"
	case o.switches[n-1].IsOn():
		return "250 1"
	}
	return "250 0"
}

// Options returns the agent's options for the switch with the given index, except the password.
func (o *Outlets) Options(i int) map[string]string {
	return map[string]string{"ip": testAddress, "ipport": o.port, "username": "admin", "plug": strconv.Itoa(i + 1)}
}

// Refused returns the number of logins that were refused.
func (o *Outlets) Refused() int { return int(o.refused.Load()) }
