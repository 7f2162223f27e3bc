// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hostlab

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// The fence agent that operates a [PowerSwitch], and the value of its option "password".
const (
	PowerAgent    = "/usr/sbin/fence_ipmilan"
	PowerPassword = "Power_pw_1"
)

// PowerSwitch is the management controller of a host: OpenIPMI's simulator, whose chassis is that host. It listens
// on the test's own address, so it stays reachable while the host is off or cut off from its peers.
type PowerSwitch struct {
	t         *testing.T
	host      *Host
	port      string
	simulator *os.Process
	pending   sync.WaitGroup // delayed power-offs

	mu     sync.Mutex
	on     bool
	jammed bool
	delay  time.Duration
	offs   int
	boot   func()
	cuts   func() // replaces the loss of power; see CutOnlyNetwork
}

const simulatorConfig = `name "bmc"
set_working_mc 0x20
startlan 1
  addr %s %s
  priv_limit admin
  allowed_auths_callback md5
  allowed_auths_user md5
  allowed_auths_operator md5
  allowed_auths_admin md5
  guid a123456789abcdefa123456789abcdef
endlan
chassis_control "%s"
user 2 true "admin" "%s" admin 30 md5
`

const simulatorCommands = `mc_setbmc 0x20
mc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02
mc_enable 0x20
`

// chassisScript passes the simulator's calls, "get power" and "set power 0|1", to the test.
const chassisScript = `#!/bin/sh
echo "$*" >"${0%/*}/requests"
read -r reply <"${0%/*}/replies"
echo "$reply"
`

// NewPowerSwitch gives a host a management controller until the test ends. The host is on.
func (h *Host) NewPowerSwitch(t *testing.T) *PowerSwitch {
	t.Helper()
	for _, program := range []string{PowerAgent, "ipmitool", "ipmi_sim"} {
		if _, err := exec.LookPath(program); err != nil {
			longtest.Missing(t, "a power switch needs the program %s (Debian: fence-agents, ipmitool, openipmi)", program)
		}
	}
	s := &PowerSwitch{t: t, host: h, port: "623" + strings.TrimPrefix(h.link, "port"), on: true}
	dir := t.TempDir()
	for name, text := range map[string]string{
		"chassis":  chassisScript,
		"commands": simulatorCommands,
		"lan.conf": fmt.Sprintf(simulatorConfig, testAddress, s.port, filepath.Join(dir, "chassis"), PowerPassword),
	} {
		testkit.Must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o700))
	}
	s.serveChassis(dir)
	cmd := exec.Command("ipmi_sim", "--config-file=lan.conf", "--command-file=commands", "--state-dir=.", "--nostdio", "--nopersist")
	cmd.Dir = dir
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGKILL}
	testkit.Must(t, cmd.Start())
	s.simulator = cmd.Process
	t.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // together with a running script
		_ = cmd.Wait()                                      // it reports the signal
	})
	testkit.Must(t, testkit.Retry(time.Minute, 100*time.Millisecond, func() error { return s.ipmitool("status") }))
	return s
}

// serveChassis answers the script until the test ends.
func (s *PowerSwitch) serveChassis(dir string) {
	open := func(name string) *os.File {
		path := filepath.Join(dir, name)
		testkit.Must(s.t, syscall.Mkfifo(path, 0o600))
		pipe, err := os.OpenFile(path, os.O_RDWR, 0)
		testkit.Must(s.t, err)
		return pipe
	}
	requests, replies := open("requests"), open("replies")
	var server sync.WaitGroup
	server.Go(func() {
		for lines := bufio.NewScanner(requests); lines.Scan(); {
			fmt.Fprintln(replies, s.handle(lines.Text()))
		}
	})
	s.t.Cleanup(func() {
		err := requests.Close()
		server.Wait()
		s.pending.Wait()
		testkit.Must(s.t, errors.Join(err, replies.Close()))
	})
}

func (s *PowerSwitch) handle(request string) (reply string) {
	switch request {
	case "set power 0":
		s.requestOff()
	case "set power 1":
		s.PowerOn()
	}
	if s.IsOn() {
		return "power:1"
	}
	return "power:0"
}

func (s *PowerSwitch) requestOff() {
	s.mu.Lock()
	s.offs++
	jammed, delay := s.jammed, s.delay
	cuts := s.cuts
	s.mu.Unlock()
	fmt.Fprintf(s.t.Output(), "%s the power switch of %s received \"off\"\n", time.Now().Format("15:04:05.000"), s.host.Addr)
	switch {
	case jammed:
	case cuts != nil:
		cuts()
		s.set(func() { s.on = false })
	case delay == 0:
		s.CutPower()
	default:
		s.pending.Go(func() {
			select {
			case <-time.After(delay):
				s.CutPower()
			case <-s.t.Context().Done():
			}
		})
	}
}

func (s *PowerSwitch) ipmitool(action string) error {
	out, err := exec.Command("ipmitool", "-I", "lanplus", "-C", "3", "-H", testAddress, "-p", s.port, "-U", "admin", "-P", PowerPassword,
		"chassis", "power", action).CombinedOutput()
	if err != nil {
		return fmt.Errorf("ipmitool chassis power %s for %s: %w: %s", action, s.host.Addr, err, out)
	}
	return nil
}

// Options returns the agent's options, except the password. Without a cipher, ipmitool spends many seconds on a
// query that the simulator does not answer.
func (s *PowerSwitch) Options() map[string]string {
	return map[string]string{"ip": testAddress, "ipport": s.port, "username": "admin", "lanplus": "1", "cipher": "3"}
}

// CutPower kills the host, as [Host.CutPower] does. The controller then reports "off".
func (s *PowerSwitch) CutPower() {
	s.host.CutPower(s.t)
	s.set(func() { s.on = false })
}

// CutOnlyNetwork makes the controller behave like a network switch: a request to power off calls cut, and the
// host keeps running while it is reported as off.
func (s *PowerSwitch) CutOnlyNetwork(cut func()) (restore func()) {
	s.set(func() { s.cuts = cut })
	return func() { s.set(func() { s.cuts = nil }) }
}

// Suspend stops the host's processes and disconnects it. The controller reports "off" meanwhile, as hypervisors do.
func (s *PowerSwitch) Suspend() (resume func()) {
	s.host.Unplug(s.t)
	for range 2 { // a process may start another just before it is stopped
		s.host.Signal(s.t, syscall.SIGSTOP, nil)
	}
	s.set(func() { s.on = false })
	return func() {
		s.set(func() { s.on = true })
		s.host.Plug(s.t)
		s.host.Signal(s.t, syscall.SIGCONT, nil)
	}
}

// PowerOn connects a host that is off to the network, and calls the function from OnBoot.
func (s *PowerSwitch) PowerOn() {
	s.mu.Lock()
	wasOn, boot := s.on, s.boot
	s.on = true
	s.mu.Unlock()
	if wasOn {
		return
	}
	s.host.Plug(s.t)
	if boot != nil {
		boot()
	}
}

// PressOn is like PowerOn, but sends the request over IPMI, as an operator does.
func (s *PowerSwitch) PressOn() { testkit.Must(s.t, s.ipmitool("on")) }

// OnBoot sets the function that starts the host's programs. It may run in another goroutine.
func (s *PowerSwitch) OnBoot(boot func()) { s.set(func() { s.boot = boot }) }

// IsOn reports whether the host has power.
func (s *PowerSwitch) IsOn() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.on
}

// Offs returns the number of requests to power the host off. An agent sends none for a host that is off.
func (s *PowerSwitch) Offs() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.offs
}

// SetDelay sets the time between an accepted request and the loss of power.
func (s *PowerSwitch) SetDelay(d time.Duration) { s.set(func() { s.delay = d }) }

// Jam lets the controller accept requests to power the host off, and ignore them.
func (s *PowerSwitch) Jam() (restore func()) {
	s.set(func() { s.jammed = true })
	return func() { s.set(func() { s.jammed = false }) }
}

// Silence stops the controller from responding.
func (s *PowerSwitch) Silence() (restore func()) {
	testkit.Must(s.t, s.simulator.Signal(syscall.SIGSTOP))
	return func() { testkit.Must(s.t, s.simulator.Signal(syscall.SIGCONT)) }
}

func (s *PowerSwitch) set(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
}
